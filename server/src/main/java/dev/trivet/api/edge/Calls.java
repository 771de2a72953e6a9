package dev.trivet.api.edge;

import dev.trivet.duties.DutyRunner;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.Outcome;
import dev.trivet.replicate.Committed;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;

/** Helpers with which any call waits for the log and sends its response. */
public final class Calls {
  /** The longest wait for the log. As in etcd: five seconds plus twice the election timeout. */
  public static final Duration LONGEST_WAIT = Duration.ofSeconds(7);

  /**
   * Runs blocking work for threads that must not block. Bounded by the limit on concurrent calls.
   */
  public static final Executor ASIDE = work -> Thread.ofVirtual().name("aside").start(work);

  private static final TimeLimit LIMIT = new TimeLimit(LONGEST_WAIT);

  private Calls() {}

  /**
   * Blocks a virtual thread until the future completes, the call's deadline passes or {@link
   * #LONGEST_WAIT} has elapsed.
   *
   * @throws TrivetException the future's failure; {@code DEADLINE_EXCEEDED} or {@code
   *     OUTCOME_UNKNOWN} on a timeout
   */
  public static <T> T await(CompletableFuture<T> future) {
    return await(future, LONGEST_WAIT);
  }

  /** Waits with a different timeout, for operations that take longer than one log entry. */
  public static <T> T await(CompletableFuture<T> future, Duration limit) {
    Deadline deadline = Context.current().getDeadline();
    long nanos = limit.toNanos();
    if (deadline != null) {
      nanos = Math.min(nanos, deadline.timeRemaining(TimeUnit.NANOSECONDS));
    }
    try {
      return future.get(nanos, TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      ErrorCode code =
          deadline != null && deadline.isExpired()
              ? ErrorCode.DEADLINE_EXCEEDED
              : ErrorCode.OUTCOME_UNKNOWN;
      throw code.exception(code.text(), e);
    } catch (ExecutionException e) {
      throw Statuses.classify(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.OUTCOME_UNKNOWN.exception(ErrorCode.OUTCOME_UNKNOWN.text(), e);
    }
  }

  /**
   * Waits for a read barrier before anything is proposed.
   *
   * @throws TrivetException also {@code UNREACHABLE} on a timeout, as on a node with a large apply
   *     backlog; unlike for a command, the outcome is known
   */
  public static void awaitBarrier(CompletableFuture<Long> barrier) {
    try {
      var _ = await(barrier);
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.OUTCOME_UNKNOWN
          ? ErrorCode.UNREACHABLE.exception(
              "this node is lagging behind the log; use another node", e)
          : e;
    }
  }

  /**
   * A command's outcome.
   *
   * @throws io.grpc.StatusRuntimeException if the state machine rejected the command
   */
  public static Outcome accepted(Committed committed) {
    Outcome outcome = committed.outcome();
    if (outcome.hasRefusal()) {
      throw Statuses.ofRejection(outcome.getRefusal());
    }
    return outcome;
  }

  /**
   * Acquires permits that are normally held only briefly.
   *
   * @throws TrivetException TOO_MANY_REQUESTS if they do not become available in time
   */
  public static void acquire(Semaphore semaphore, int permits) {
    try {
      if (!semaphore.tryAcquire(permits, LONGEST_WAIT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw ErrorCode.TOO_MANY_REQUESTS.exception();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), e);
    }
  }

  /** Runs the work on the calling thread, and responds with its result or its exception. */
  public static <A> void answer(StreamObserver<A> observer, Supplier<? extends A> work) {
    A answer;
    try {
      answer = work.get();
    } catch (RuntimeException e) {
      observer.onError(Statuses.of(e));
      return;
    }
    observer.onNext(answer);
    observer.onCompleted();
  }

  /** Starts the duty that makes {@link #limited} cheap, and returns what ends it. */
  public static Runnable startTimeouts(DutyRunner runner) {
    return LIMIT.start(runner);
  }

  /** Fails the future with a {@link TimeoutException} when {@link #LONGEST_WAIT} is over. */
  public static <T> CompletableFuture<T> limited(CompletableFuture<T> future) {
    return LIMIT.limit(future);
  }

  /**
   * Responds with a future's result on the thread that completes it, without blocking. The function
   * must be short, because that may be the apply thread.
   */
  public static <T, A> void answer(
      StreamObserver<A> observer, CompletableFuture<T> future, Function<? super T, A> answer) {
    respondWhenDone(observer, limited(future), answer);
  }

  /** Responds without a timeout, for work that ends by itself when the caller disconnects. */
  public static <T, A> void respondWhenDone(
      StreamObserver<A> observer, CompletableFuture<T> future, Function<? super T, A> answer) {
    var _ =
        future.whenComplete((value, failure) ->
            answer(
                observer,
                () -> {
                  if (failure != null) {
                    throw Statuses.classify(failure);
                  }
                  return answer.apply(value);
                }));
  }
}
