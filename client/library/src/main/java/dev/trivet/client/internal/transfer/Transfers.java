package dev.trivet.client.internal.transfer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.client.internal.retry.Attempts;
import dev.trivet.client.internal.retry.RetryPolicy;
import dev.trivet.client.internal.rpc.ByteCall;
import dev.trivet.client.internal.rpc.ClientContext;
import dev.trivet.client.objects.MultipartUploads;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.ObjectResult;
import dev.trivet.proto.blobs.TransferStep;
import dev.trivet.proto.blobs.UpdateObject;
import dev.trivet.proto.console.BucketDocument;
import dev.trivet.proto.console.BucketSettingsGrpc;
import dev.trivet.proto.transfers.ImportConfigRequest;
import dev.trivet.proto.transfers.ImportConfigResponse;
import dev.trivet.proto.transfers.TransferPutRequest;
import dev.trivet.proto.transfers.TransfersGrpc;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;

/**
 * The service Transfers, and the documents of buckets. All methods block, are thread-safe, and
 * throw {@link TrivetException}.
 */
public final class Transfers {
  private static final int MESSAGE_BYTES = 256 << 10;
  private static final Duration STALL_LIMIT = Duration.ofSeconds(30);

  private final ClientContext context;
  private final Attempts attempts;
  private final Duration retryLimit;

  public Transfers(ClientContext context, Duration limit, Duration retryLimit) {
    this.context = context;
    this.attempts = new Attempts(context, limit);
    this.retryLimit = retryLimit;
  }

  /** Applies any step but a put. */
  public ObjectResult apply(TransferStep step) {
    return attempts.writeOnce(TransfersGrpc.getApplyMethod(), step);
  }

  public void update(UpdateObject request) {
    attempts.writeIdempotent(TransfersGrpc.getUpdateObjectMethod(), request);
  }

  /** The bucket's document of the request's kind. */
  public BucketDocument document(BucketDocument request) {
    return attempts.read(BucketSettingsGrpc.getGetDocumentMethod(), request);
  }

  public void setDocument(BucketDocument document) {
    attempts.writeIdempotent(BucketSettingsGrpc.getSetDocumentMethod(), document);
  }

  public ImportConfigResponse importConfig(ImportConfigRequest request) {
    return attempts.writeIdempotent(TransfersGrpc.getImportConfigMethod(), request);
  }

  /**
   * Applies the put of an import. That is idempotent, so it is retried like a read.
   *
   * @throws IOException if the content cannot be read
   */
  public Manifest put(TransferStep step, MultipartUploads.PartSource content) throws IOException {
    RetryPolicy retries = null;
    boolean hasNewToken = false;
    while (true) {
      try (InputStream bytes = content.open()) {
        return send(step, bytes);
      } catch (TrivetException error) {
        if (hasNewToken || !context.tokens().areRejectedBy(error.code())) {
          retries = retries == null ? new RetryPolicy(retryLimit, false) : retries;
          retries.pauseOrThrow(error);
        } else {
          hasNewToken = true;
        }
      }
    }
  }

  private Manifest send(TransferStep step, InputStream content) throws IOException {
    try (ByteCall<TransferPutRequest, ObjectResult> call =
        new ByteCall<>(context.channel(), TransfersGrpc.getPutMethod(), STALL_LIMIT)) {
      call.start();
      boolean isOpen = call.send(TransferPutRequest.newBuilder().setHeader(step).build());
      while (isOpen) {
        ByteString data = UnsafeByteOperations.unsafeWrap(content.readNBytes(MESSAGE_BYTES));
        if (data.isEmpty()) {
          call.halfClose();
          break;
        }
        isOpen = call.send(TransferPutRequest.newBuilder().setData(data).build());
      }
      ObjectResult result = call.receive(isOpen);
      if (result == null) {
        throw ErrorCode.OUTCOME_UNKNOWN.exception("the node closed the upload without a response");
      }
      return result.getManifest();
    }
  }
}
