package dev.trivet.extents;

import com.google.protobuf.ByteString;
import dev.trivet.common.Conditions;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.PeerErrors;
import dev.trivet.proto.peer.ExtentFrame;
import dev.trivet.proto.peer.ExtentReadRequest;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** Serves another node's read of one range. A frame is sent only when the connection is ready. */
final class ReadCall implements Runnable {
  /** The read fails if the reader accepts nothing for this long. It may retry. */
  private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final LocalExtents local;
  private final ExtentReadRequest request;
  private final ServerCallStreamObserver<ExtentFrame> call;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  /** Must be created before the service method returns, because handlers cannot be set later. */
  ReadCall(
      LocalExtents local, ExtentReadRequest request, ServerCallStreamObserver<ExtentFrame> call) {
    this.local = local;
    this.request = request;
    this.call = call;
    Runnable wake = () -> Conditions.signalAll(lock, changed);
    call.setOnReadyHandler(wake);
    call.setOnCancelHandler(wake);
  }

  @Override
  public void run() {
    try {
      boolean isWhole = local.read(IncomingCopy.parseId(request.getId()), this::send);
      if (isWhole) {
        call.onCompleted();
      }
    } catch (RuntimeException e) {
      // Report every kind of failure to the other node.
      if (!call.isCancelled()) {
        call.onError(PeerErrors.toStatus(e));
      }
    }
  }

  /** Returns false if the caller has disconnected. */
  private boolean send(ExtentReader reader) {
    long length =
        request.getLength() == 0 ? reader.size() - request.getOffset() : request.getLength();
    Outlet outlet = new Outlet(reader, request.getOffset());
    reader.read(request.getOffset(), length, outlet);
    if (reader.size() == 0) {
      outlet.accept(ByteString.EMPTY);
    }
    return !call.isCancelled();
  }

  private void awaitReady() {
    long left = STALL_NANOS;
    lock.lock();
    try {
      while (!call.isReady() && !call.isCancelled()) {
        if (left <= 0) {
          throw ErrorCode.DEADLINE_EXCEEDED.exception(
              "the reader took nothing for " + TimeUnit.NANOSECONDS.toSeconds(STALL_NANOS) + " s");
        }
        left = changed.awaitNanos(left);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception();
    } finally {
      lock.unlock();
    }
    if (call.isCancelled()) {
      throw ErrorCode.STOPPING.exception();
    }
  }

  private final class Outlet implements ExtentStorage.Sink {
    private final ExtentReader reader;
    private long offset;

    Outlet(ExtentReader reader, long offset) {
      this.reader = reader;
      this.offset = offset;
    }

    @Override
    public void accept(ByteString bytes) {
      awaitReady();
      ExtentFrame.Builder frame = Frames.frame(offset, bytes);
      offset += bytes.size();
      if (offset == reader.size()) {
        frame.setExtentCrc64(reader.crc64());
      }
      call.onNext(frame.build());
    }
  }
}
