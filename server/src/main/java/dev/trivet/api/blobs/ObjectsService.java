package dev.trivet.api.blobs;

import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.edge.Calls;
import dev.trivet.api.edge.RequestLimits;
import dev.trivet.api.edge.RequestStream;
import dev.trivet.api.s3.policy.AccessRequest;
import dev.trivet.api.s3.policy.S3Action;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.CopyPartRequest;
import dev.trivet.proto.api.ListPartsRequest;
import dev.trivet.proto.api.ObjectsGrpc;
import dev.trivet.proto.api.PartName;
import dev.trivet.proto.api.UploadPartRequest;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.CompleteUpload;
import dev.trivet.proto.blobs.Content;
import dev.trivet.proto.blobs.CopyObject;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.DeleteObjects;
import dev.trivet.proto.blobs.ListRequest;
import dev.trivet.proto.blobs.Listing;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectCommand;
import dev.trivet.proto.blobs.ObjectName;
import dev.trivet.proto.blobs.ObjectOperation;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.ObjectTransaction;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.PartListing;
import dev.trivet.proto.blobs.TransactionResult;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.proto.etcd.ResponseHeader;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.keys.KeyRequests;
import dev.trivet.state.objects.ObjectConditions;
import dev.trivet.store.ReadView;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Trivet's service Objects. Every read is linearizable. */
public final class ObjectsService extends ObjectsGrpc.ObjectsImplBase {
  private static final long MAX_COPIED_PART_BYTES = 5L << 30;

  /** Room for the list of 10,000 parts with their checksums. */
  private static final int MAX_REQUEST_BYTES = 3 << 19;

  private final ObjectStore objects;
  private final ObjectWriter writer;
  private final AuthInterceptor authInterceptor;
  private final RequestLimits limits;
  private final UnaryOperator<ResponseHeader> headers;

  /**
   * @param log signs commands for the current call
   * @param headers completes the header of a key transaction's response
   */
  public ObjectsService(
      CommandLog log,
      ObjectStore objects,
      AuthInterceptor authInterceptor,
      RequestLimits limits,
      UnaryOperator<ResponseHeader> headers) {
    this.objects = objects;
    this.writer = objects.writer(log, authInterceptor);
    this.authInterceptor = authInterceptor;
    this.limits = limits;
    this.headers = headers;
  }

  @Override
  public void updateBucket(UpdateBucket request, StreamObserver<ObjectResult> observer) {
    write(observer, ObjectCommand.newBuilder().setUpdateBucket(request));
  }

  @Override
  public void head(ObjectName request, StreamObserver<Manifest> observer) {
    Calls.answer(
        observer,
        () ->
            read(
                PolicyActions.read(request),
                reader ->
                    reader.head(request.getBucket(), request.getKey(), request.getVersionId())));
  }

  @Override
  public void listObjects(ListRequest request, StreamObserver<Listing> observer) {
    Calls.answer(
        observer,
        () ->
            read(
                PolicyActions.list(S3Action.LIST_BUCKET, request),
                reader -> reader.listObjects(request)));
  }

  @Override
  public void listVersions(ListRequest request, StreamObserver<Listing> observer) {
    Calls.answer(
        observer,
        () ->
            read(
                PolicyActions.list(S3Action.LIST_BUCKET_VERSIONS, request),
                reader -> reader.listVersions(request)));
  }

  @Override
  public void copy(CopyObject request, StreamObserver<ObjectResult> observer) {
    write(observer, ObjectCommand.newBuilder().setCopy(request.toBuilder().clearChecksum()));
  }

  @Override
  public void delete(DeleteObjects request, StreamObserver<ObjectResult> observer) {
    write(observer, ObjectCommand.newBuilder().setDelete(request));
  }

  @Override
  public void createUpload(CreateUpload request, StreamObserver<ObjectResult> observer) {
    write(observer, ObjectCommand.newBuilder().setCreateUpload(request));
  }

  @Override
  public void completeUpload(CompleteUpload request, StreamObserver<ObjectResult> observer) {
    write(observer, ObjectCommand.newBuilder().setCompleteUpload(request));
  }

  @Override
  public void abortUpload(UploadName request, StreamObserver<ObjectResult> observer) {
    write(observer, ObjectCommand.newBuilder().setAbortUpload(request));
  }

  @Override
  public void listUploads(ListRequest request, StreamObserver<Listing> observer) {
    Calls.answer(
        observer,
        () ->
            read(
                PolicyActions.list(S3Action.LIST_BUCKET_MULTIPART_UPLOADS, request),
                reader -> reader.listUploads(request)));
  }

  @Override
  public void listParts(ListPartsRequest request, StreamObserver<PartListing> observer) {
    Calls.answer(
        observer,
        () ->
            read(
                AccessRequest.of(
                    S3Action.LIST_MULTIPART_UPLOAD_PARTS,
                    request.getUpload().getBucket(),
                    request.getUpload().getKey()),
                reader -> reader.listParts(request.getUpload(), request.getAfter(), 0)));
  }

  @Override
  public StreamObserver<UploadPartRequest> uploadPart(StreamObserver<Part> observer) {
    return RequestStream.into(new PartUpload(objects, writer, authInterceptor.caller()), observer);
  }

  @Override
  public void copyPart(CopyPartRequest request, StreamObserver<Part> observer) {
    Calls.answer(observer, () -> copyPart(request));
  }

  private Part copyPart(CopyPartRequest request) {
    PartName part = request.getPart();
    ObjectName from = request.getSource();
    ObjectRange range;
    Checksum kind;
    try (ReadView view = objects.view()) {
      ObjectReader reader =
          objects.reader(view, authInterceptor.caller(), PolicyActions.read(from));
      Manifest source = reader.head(from.getBucket(), from.getKey(), from.getVersionId());
      ObjectConditions.check(request.getSourceConditions(), source);
      long rest = source.getSizeBytes() - request.getOffset();
      long length = request.getLength() == 0 ? rest : request.getLength();
      if (length > MAX_COPIED_PART_BYTES) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "a copied part has at most 5 GiB, got " + length + " bytes");
      }
      range = reader.range(request.getSource().getBucket(), source, request.getOffset(), length);
      kind = reader.checkPart(part.getUpload(), part.getNumber(), length).getChecksum();
    }
    return writer.copyPart(part.getUpload(), part.getNumber(), range, kind.getAlgorithm());
  }

  @Override
  public void transact(ObjectTransaction request, StreamObserver<TransactionResult> observer) {
    Calls.answer(observer, () -> transact(request));
  }

  private TransactionResult transact(ObjectTransaction request) {
    if (request.getSerializedSize() > limits.requestBytes()) {
      throw ErrorCode.REQUEST_TOO_LARGE.exception();
    }
    KeyRequests.checkOperations(request.getKeys(), limits.operations());
    KeyRequests.check(request.getKeys());
    KeyRequests.checkKeys(request.getKeys(), limits.keyBytes());
    ObjectTransaction.Builder command = request.toBuilder().clearOperations();
    request.getOperationsList().forEach(operation -> command.addOperations(trusted(operation)));
    TransactionResult.Builder result =
        writer
            .apply(ObjectCommand.newBuilder().setTransaction(command))
            .getTransaction()
            .toBuilder();
    result.getKeysBuilder().setHeader(headers.apply(result.getKeys().getHeader()));
    return result.build();
  }

  /** Replaces what only a node may set: a client must not name extents or claim digests. */
  private static ObjectOperation trusted(ObjectOperation operation) {
    ObjectOperation.Builder checked = operation.toBuilder();
    if (operation.hasCopy()) {
      checked.getCopyBuilder().clearChecksum();
    } else if (operation.hasPut()) {
      Content given = operation.getPut().getContent();
      if (given.getPiecesCount() > 0) {
        throw ErrorCode.INVALID_ARGUMENT.exception("a put in a transaction must be inline");
      }
      ContentDigests digests = new ContentDigests(true, true, Checksum.Algorithm.NONE);
      digests.update(given.getInline());
      checked.getPutBuilder().setContent(digests.finish().toBuilder().setInline(given.getInline()));
    }
    return checked.build();
  }

  private void write(StreamObserver<ObjectResult> observer, ObjectCommand.Builder command) {
    Calls.answer(
        observer,
        () -> {
          if (command.build().getSerializedSize() > MAX_REQUEST_BYTES) {
            throw ErrorCode.REQUEST_TOO_LARGE.exception();
          }
          return writer.apply(command);
        });
  }

  private <T> T read(AccessRequest action, Function<ObjectReader, T> query) {
    try (ReadView view = objects.view()) {
      return query.apply(objects.reader(view, authInterceptor.caller(), action));
    }
  }
}
