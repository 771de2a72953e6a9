package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.PeerErrors;
import dev.trivet.proto.peer.ExtentEnd;
import dev.trivet.proto.peer.ExtentFrame;
import dev.trivet.proto.peer.ExtentWrite;
import dev.trivet.proto.peer.ExtentWritten;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.atomic.LongAdder;

/**
 * Receives one extent over gRPC, from a node that sends no frames. gRPC calls it from one thread at
 * a time, including for cancellation, and requests a further message when one has been written.
 */
final class WriteCall implements StreamObserver<ExtentWrite> {
  private final IncomingCopy copy;
  private final StreamObserver<ExtentWritten> call;
  private final LongAdder receivedBytes;
  private boolean isEnded;

  WriteCall(IncomingCopy copy, StreamObserver<ExtentWritten> call, LongAdder receivedBytes) {
    this.copy = copy;
    this.call = call;
    this.receivedBytes = receivedBytes;
  }

  @Override
  public void onNext(ExtentWrite message) {
    if (isEnded) {
      return;
    }
    try {
      switch (message.getKindCase()) {
        case HEADER -> copy.begin(message.getHeader());
        case FRAME -> append(message.getFrame());
        case END -> end(message.getEnd());
        case KIND_NOT_SET ->
            throw ErrorCode.INVALID_ARGUMENT.exception(
                "an upload has a message of an unknown kind");
      }
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  @Override
  public void onError(Throwable failure) {
    abandon();
  }

  @Override
  public void onCompleted() {
    if (!isEnded) {
      fail(ErrorCode.INVALID_ARGUMENT.exception("the stream ended before the extent did"));
    }
  }

  /** Removes an incomplete file. */
  void abandon() {
    isEnded = true;
    copy.abandon();
  }

  private void fail(RuntimeException failure) {
    abandon();
    call.onError(PeerErrors.toStatus(failure));
  }

  private void append(ExtentFrame frame) {
    receivedBytes.add(frame.getData().size());
    ExtentWriter writer = copy.requireWriter();
    writer.append(Frames.bytes(frame, writer.size()));
  }

  private void end(ExtentEnd end) {
    copy.end(end);
    isEnded = true;
    call.onNext(
        ExtentWritten.newBuilder()
            .setSizeBytes(end.getSizeBytes())
            .setCrc64(end.getCrc64())
            .build());
    call.onCompleted();
  }
}
