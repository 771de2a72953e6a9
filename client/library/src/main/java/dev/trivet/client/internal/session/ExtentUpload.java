package dev.trivet.client.internal.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.api.WriteExtentRequest;
import dev.trivet.proto.api.WriteExtentResponse;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import java.nio.ByteBuffer;
import java.util.List;

/** One attempt to store bytes as an extent. */
public final class ExtentUpload {
  private static final int MESSAGE_BYTES = 256 << 10;

  private ExtentUpload() {}

  /**
   * Blocks until a majority of nodes has the bytes.
   *
   * @param content is not copied, and must not change afterwards
   */
  public static WriteExtentResponse send(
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
