package dev.trivet.api.etcd;

import com.google.common.util.concurrent.MoreExecutors;
import dev.trivet.api.edge.Calls;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/**
 * Limits the total memory of read responses that are being built or sent. The size is not known in
 * advance, so a read starts with a small reservation and restarts with four times as much if that
 * is not enough. A waiting read holds nothing, so there is no deadlock.
 *
 * <p>Thread-safe; may block.
 */
final class ResponseMemoryBudget {
  /** Responses up to this size need no reservation; the number of calls bounds their memory. */
  static final long SMALL_BYTES = 1 << 20;

  private static final int GROWTH = 4;

  /**
   * After this time the reservation is released for other reads, and a slow client's response
   * counts as an unread one.
   */
  private static final long LONGEST_SENDING_SECONDS = 2;

  private final long allBytes;
  private final Semaphore free;

  /**
   * @param allBytes the budget, which is also the largest response size; at most 2^31 - 1
   */
  ResponseMemoryBudget(long allBytes) {
    this.allBytes = allBytes;
    this.free = new Semaphore(Math.toIntExact(allBytes), true);
  }

  /** A response is in memory about three times: as rows, as messages and serialized. */
  static ResponseMemoryBudget ofHeap() {
    return new ResponseMemoryBudget(
        Math.clamp(Runtime.getRuntime().maxMemory() / 8, 16 << 20, 512 << 20));
  }

  /**
   * Builds and sends a response.
   *
   * @param call ends when the response has been sent or the caller has cancelled
   * @param work builds a response of at most the given number of bytes, or throws {@code
   *     RESPONSE_TOO_LARGE} and is then called again with a larger limit
   * @throws TrivetException what the work throws, or {@code TOO_MANY_REQUESTS} if other reads hold
   *     the budget for too long
   */
  <A> void respond(StreamObserver<A> observer, Context call, LongFunction<A> work) {
    if (hasResponse(observer, SMALL_BYTES, work)) {
      return;
    }
    long bytes = SMALL_BYTES;
    boolean hasResponse = false;
    while (!hasResponse && !call.isCancelled()) {
      bytes = Math.min(bytes * GROWTH, allBytes);
      int taken = Math.toIntExact(bytes);
      Calls.acquire(free, taken);
      try {
        hasResponse = hasResponse(observer, bytes, work);
        if (hasResponse) {
          awaitEnd(call);
        }
      } finally {
        free.release(taken);
      }
    }
  }

  private <A> boolean hasResponse(StreamObserver<A> observer, long bytes, LongFunction<A> work) {
    A response;
    try {
      response = work.apply(bytes);
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.RESPONSE_TOO_LARGE && bytes < allBytes) {
        return false;
      }
      throw e;
    }
    observer.onNext(response);
    observer.onCompleted();
    return true;
  }

  private static void awaitEnd(Context call) {
    CountDownLatch end = new CountDownLatch(1);
    call.addListener(_ -> end.countDown(), MoreExecutors.directExecutor());
    try {
      var _ = end.await(LONGEST_SENDING_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
