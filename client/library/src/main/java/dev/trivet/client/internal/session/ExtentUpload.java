package dev.trivet.client.internal.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.client.internal.frames.FrameClient;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentRequest;
import dev.trivet.proto.api.WriteExtentResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Deadline;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One attempt to store bytes as an extent: in frames, or over gRPC through proxies. */
public final class ExtentUpload {
  private static final int MESSAGE_BYTES = 256 << 10;

  private static final Duration DEFAULT_TIMEOUT = Duration.ofHours(1);

  private ExtentUpload() {}

  /**
   * Blocks until a majority of nodes has the bytes.
   *
   * @param content is not copied, and must not change afterwards
   */
  public static WriteExtentResponse send(
      Channel channel, CallOptions options, long sessionId, List<ByteBuffer> content)
      throws StatusException, InterruptedException {
    WriteExtentResponse response = sendFrames(channel, options, sessionId, content);
    return response != null ? response : sendMessages(channel, options, sessionId, content);
  }

  /** Like {@link #send}, but returns null if gRPC is needed. */
  public static @Nullable WriteExtentResponse sendFrames(
      Channel channel, CallOptions options, long sessionId, List<ByteBuffer> content)
      throws StatusException, InterruptedException {
    FrameClient frames = FrameClient.of(channel);
    if (frames == null) {
      return null;
    }
    Deadline deadline = options.getDeadline();
    Duration timeout =
        deadline == null
            ? DEFAULT_TIMEOUT
            : Duration.ofNanos(deadline.timeRemaining(TimeUnit.NANOSECONDS));
    try {
      return frames.uploads().upload(sessionId, content, timeout);
    } catch (TrivetException e) {
      // A frame that was damaged on its way is worth a retry.
      TrivetException error =
          e.code() == ErrorCode.UNREADABLE_REQUEST
              ? ErrorCode.UNREACHABLE.exception(String.valueOf(e.getMessage()), e)
              : e;
      throw error
          .code()
          .grpcCode()
          .toStatus()
          .withDescription(error.getMessage())
          .withCause(error)
          .asException(StatusMapper.trailersOf(error));
    }
  }

  /** Like {@link #send}, over gRPC. */
  public static WriteExtentResponse sendMessages(
      Channel channel, CallOptions options, long sessionId, List<ByteBuffer> content)
      throws StatusException, InterruptedException {
    BlockingClientCall<WriteExtentRequest, WriteExtentResponse> call =
        ClientCalls.blockingClientStreamingCall(
            channel, VolumesGrpc.getWriteExtentMethod(), options);
    try {
      // Pieces are joined, as a message for each page would cost more than its bytes.
      ByteString all =
          ByteString.copyFrom(content.stream().map(UnsafeByteOperations::unsafeWrap).toList());
      WriteExtentRequest.Builder message = WriteExtentRequest.newBuilder().setSessionId(sessionId);
      int at = 0;
      boolean isOpen;
      do {
        int end = Math.min(all.size(), at + MESSAGE_BYTES);
        isOpen = call.write(message.setData(all.substring(at, end)).build());
        message.clear();
        at = end;
      } while (isOpen && at < all.size());
      call.halfClose();
      WriteExtentResponse response = call.read();
      if (response == null) {
        throw ErrorCode.INTERNAL.exception("WriteExtent ended without a response");
      }
      return response;
    } finally {
      call.cancel("done", null);
    }
  }
}
