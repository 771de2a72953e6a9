package dev.trivet.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.client.internal.retry.RetryPolicy;
import dev.trivet.client.internal.rpc.ByteCall;
import dev.trivet.common.Digests;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.BlobsGrpc;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.api.PutBlobRequest;
import dev.trivet.proto.api.PutBlobResponse;
import dev.trivet.proto.blobs.Manifest;
import io.grpc.Channel;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.time.Duration;

/**
 * Uploads one blob, over as many attempts as it takes. The node commits only after the end of the
 * stream, so an earlier failure has certainly applied nothing. Not thread-safe.
 */
final class BlobUpload {
  private static final int MESSAGE_BYTES = 256 << 10;

  /** The timeout without progress. The response waits for the disks of a majority. */
  private static final Duration STALL_LIMIT = Duration.ofSeconds(30);

  /** The number of retries allowed although no attempt got further than an earlier one. */
  private static final int FRUITLESS_ATTEMPTS = 5;

  private final Channel channel;
  private final PutBlobHeader header;
  private final RetryPolicy retryPolicy;

  /**
   * The most bytes that an attempt has sent. Only bytes beyond this count as progress; otherwise a
   * cluster without a quorum would be sent the same bytes forever.
   */
  private long furthestBytes;

  private long sentBytes;
  private int fruitless;

  BlobUpload(Channel channel, PutBlobHeader header) {
    this(channel, header, new RetryPolicy(Blobs.TRANSFER_PATIENCE, true));
  }

  BlobUpload(Channel channel, PutBlobHeader header, RetryPolicy retryPolicy) {
    this.channel = channel;
    this.header = header;
    this.retryPolicy = retryPolicy;
  }

  /**
   * Backs off before the next attempt. An attempt that sent bytes renews the retry budget, because
   * it may have run for a long time before it hit the next restarting node.
   *
   * @throws TrivetException the error itself, if it must not be retried
   */
  void pauseOrThrow(TrivetException error) {
    if (sentBytes > 0 && fruitless < FRUITLESS_ATTEMPTS) {
      fruitless++;
      retryPolicy.renew();
    }
    retryPolicy.pauseOrThrow(error);
  }

  /** One attempt, from the content's first byte. */
  Manifest send(InputStream content) throws IOException {
    sentBytes = 0;
    MessageDigest digest = Digests.sha256();
    try (ByteCall<PutBlobRequest, PutBlobResponse> call =
        new ByteCall<>(channel, BlobsGrpc.getPutBlobMethod(), STALL_LIMIT)) {
      call.start();
      boolean wasTaken = call.send(PutBlobRequest.newBuilder().setHeader(header).build());
      while (wasTaken) {
        byte[] bytes = content.readNBytes(MESSAGE_BYTES);
        if (bytes.length == 0) {
          break;
        }
        digest.update(bytes);
        ByteString data = UnsafeByteOperations.unsafeWrap(bytes);
        wasTaken = call.send(PutBlobRequest.newBuilder().setData(data).build());
        sentBytes += bytes.length;
        if (wasTaken && sentBytes > furthestBytes) {
          furthestBytes = sentBytes;
          fruitless = 0;
          retryPolicy.renew();
        }
      }
      if (wasTaken) {
        call.halfClose();
      }
      PutBlobResponse response = call.receive(wasTaken);
      if (response == null) {
        throw ErrorCode.OUTCOME_UNKNOWN.exception("the node closed the upload without a response");
      }
      if (!wasTaken) {
        throw ErrorCode.INTERNAL.exception("the node responded before the upload was complete");
      }
      String name = header.getBucket() + "/" + header.getKey();
      Digests.require(digest, response.getManifest().getSha256(), "what was sent as " + name);
      return response.getManifest();
    }
  }
}
