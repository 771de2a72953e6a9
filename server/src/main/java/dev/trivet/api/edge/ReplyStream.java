package dev.trivet.api.edge;

import dev.trivet.common.Conditions;
import dev.trivet.errors.ErrorCode;
import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A response stream, written by its own virtual thread with backpressure. At most one message
 * beyond gRPC's own threshold (32 KiB) is buffered.
 *
 * <p>gRPC signals readiness on the thread that runs the service method, so that method must not
 * wait for it.
 */
public final class ReplyStream<A> {
  /** The call fails if the client reads nothing for this long. */
  private static final long STALLED_MINUTES = 5;

  private final ServerCallStreamObserver<A> observer;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private boolean isCancelled;

  private ReplyStream(ServerCallStreamObserver<A> observer) {
    this.observer = observer;
  }

  /** Writes the replies; returning ends the stream, throwing fails it. */
  @FunctionalInterface
  public interface Writer<A> {
    void writeTo(ReplyStream<A> replies);
  }

  /**
   * Starts the stream and returns at once. Must be called from the gRPC service method, while the
   * call's handlers can still be set.
   */
  public static <A> void begin(StreamObserver<A> observer, Writer<A> writer) {
    ServerCallStreamObserver<A> call = (ServerCallStreamObserver<A>) observer;
    ReplyStream<A> replies = new ReplyStream<>(call);
    call.setOnReadyHandler(() -> Conditions.signalAll(replies.lock, replies.changed));
    call.setOnCancelHandler(replies::cancel);
    var _ =
        Thread.ofVirtual()
            .name("reply-stream")
            .start(Context.current().wrap(() -> replies.run(writer)));
  }

  /**
   * Sends one message, blocking while the client is not ready.
   *
   * @throws CancellationException if the client has disconnected; the writer need not catch it
   * @throws dev.trivet.errors.TrivetException {@code DEADLINE_EXCEEDED} if the client has read
   *     nothing for five minutes
   */
  public void send(A reply) {
    lock.lock();
    try {
      long nanos = TimeUnit.MINUTES.toNanos(STALLED_MINUTES);
      while (!isCancelled && !observer.isReady()) {
        nanos = changed.awaitNanos(nanos);
        if (nanos <= 0) {
          throw ErrorCode.DEADLINE_EXCEEDED.exception(
              "the client has read nothing for " + STALLED_MINUTES + " minutes");
        }
      }
      if (isCancelled) {
        throw new CancellationException("the client disconnected");
      }
      observer.onNext(reply);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    } finally {
      lock.unlock();
    }
  }

  private void run(Writer<A> writer) {
    try {
      writer.writeTo(this);
    } catch (CancellationException _) {
      return;
    } catch (RuntimeException e) {
      observer.onError(Statuses.of(e));
      return;
    }
    observer.onCompleted();
  }

  private void cancel() {
    lock.lock();
    try {
      isCancelled = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
