package dev.trivet.api.transfers;

import com.google.protobuf.MessageLite;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.blobs.ObjectStore;
import dev.trivet.api.blobs.ObjectWriter;
import dev.trivet.api.blobs.Requester;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.RequestStream;
import dev.trivet.api.s3.buckets.ImportedConfigs;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.blobs.BucketConfig;
import dev.trivet.proto.blobs.ConfigureBucket;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.blobs.UpdateObject;
import dev.trivet.proto.transfers.ImportConfigRequest;
import dev.trivet.proto.transfers.ImportConfigResponse;
import dev.trivet.proto.transfers.TransferPutRequest;
import dev.trivet.proto.transfers.TransfersGrpc;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import io.grpc.stub.StreamObserver;
import java.util.List;

/** The gRPC service Transfers. Methods block. */
public final class TransfersService extends TransfersGrpc.TransfersImplBase {
  /** Room for the list of 10,000 parts. */
  private static final int MAX_REQUEST_BYTES = 1 << 20;

  private final ObjectStore objects;
  private final ObjectWriter writer;
  private final AuthInterceptor auth;

  /**
   * @param log signs commands for the current call
   */
  public TransfersService(CommandLog log, ObjectStore objects, AuthInterceptor auth) {
    this.objects = objects;
    this.writer = objects.writer(log, auth);
    this.auth = auth;
  }

  @Override
  public void apply(TransferStep request, StreamObserver<ObjectResult> observer) {
    Calls.answer(
        observer,
        () -> {
          // A client must not name extents.
          if (request.hasPut()) {
            throw ErrorCode.INVALID_ARGUMENT.exception("a put must use the method Put");
          }
          return writer.apply(ObjectCommand.newBuilder().setTransfer(limited(request)));
        });
  }

  @Override
  public StreamObserver<TransferPutRequest> put(StreamObserver<ObjectResult> observer) {
    return RequestStream.into(new VerifiedPut(objects, writer, auth.caller()), observer);
  }

  @Override
  public void updateObject(UpdateObject request, StreamObserver<ObjectResult> observer) {
    Calls.answer(
        observer, () -> writer.apply(ObjectCommand.newBuilder().setUpdate(limited(request))));
  }

  @Override
  public void importConfig(
      ImportConfigRequest request, StreamObserver<ImportConfigResponse> observer) {
    Calls.answer(observer, () -> importConfig(limited(request)));
  }

  private ImportConfigResponse importConfig(ImportConfigRequest request) {
    if (request.getKind() == BucketConfig.Kind.UNRECOGNIZED) {
      throw ErrorCode.INVALID_ARGUMENT.exception("unknown kind of bucket configuration");
    }
    BucketConfig stored;
    try (ReadView view = objects.view()) {
      Requester requester = new Requester(auth.caller().storage(view).caller(), List.of());
      objects
          .access(view, requester)
          .requireAdminister(ObjectQueries.requireBucket(view, request.getBucket()));
      stored = ObjectQueries.config(view, request.getBucket(), request.getKind());
    }
    ImportConfigResponse.Builder response = ImportConfigResponse.newBuilder();
    BucketConfig wanted =
        request.getDocument().isEmpty()
            ? null
            : ImportedConfigs.read(
                request.getBucket(),
                request.getKind(),
                request.getDocument(),
                response::addOmissions);
    if (wanted == null) {
      response.setIsKept(stored != null);
    } else if (!wanted.equals(stored)) {
      ConfigureBucket.Builder command =
          ConfigureBucket.newBuilder()
              .setBucket(request.getBucket())
              .setKind(request.getKind())
              .setConfig(wanted);
      var _ = writer.apply(ObjectCommand.newBuilder().setConfigureBucket(command));
    }
    BucketConfig now = wanted == null ? stored : wanted;
    return response
        .setIsPublic(
            request.getKind() == BucketConfig.Kind.POLICY
                && now != null
                && ImportedConfigs.isPublic(request.getBucket(), now))
        .build();
  }

  static <T extends MessageLite> T limited(T request) {
    if (request.getSerializedSize() > MAX_REQUEST_BYTES) {
      throw ErrorCode.REQUEST_TOO_LARGE.exception();
    }
    return request;
  }
}
