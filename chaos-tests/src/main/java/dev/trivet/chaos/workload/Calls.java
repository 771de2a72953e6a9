package dev.trivet.chaos.workload;

import dev.trivet.chaos.check.Finding;
import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.Outcome;
import dev.trivet.chaos.check.Vacuity;
import dev.trivet.chaos.history.History;
import dev.trivet.chaos.history.Operation;
import dev.trivet.chaos.history.Result;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Records the history of a workload. Thread-safe.
 *
 * @param <C> the type of calls
 * @param <R> the type of responses
 */
final class Calls<C, R> {
  private static final String WHOLE = "what is read and stored is what was written";

  private final History<C, R> history = new History<>();
  private final Queue<Finding> damages = new ConcurrentLinkedQueue<>();

  /** A call of our client; throws {@link TrivetException} as it does. */
  @FunctionalInterface
  interface Question<R> {
    Result<R> ask() throws InterruptedException;
  }

  /** Makes a call and notes it. */
  Result<R> make(WorkloadClients.Client by, C call, Question<R> request)
      throws InterruptedException {
    long begin = System.nanoTime();
    Result<R> result;
    String damage = "";
    try {
      result = request.ask();
    } catch (TrivetException e) {
      result = graded(e.code());
      // A node that rejects a read of damaged bytes is correct, and its error is the cause. Without
      // a cause, the client received bytes that differ from what the node declared.
      if (e.code() == ErrorCode.DATA_CORRUPT && e.getCause() == null) {
        damage = String.valueOf(e.getMessage());
      }
    }
    Operation<C, R> operation =
        new Operation<>(by.number(), by.endpoint(), call, begin, System.nanoTime(), result);
    history.note(operation);
    if (!damage.isEmpty()) {
      damages.add(new Finding(WHOLE, damage, List.of(operation)));
    }
    return result;
  }

  /** Checks that all received bytes matched what the responses declared. */
  Judgement wholeness() {
    List<Finding> found = List.copyOf(damages);
    return new Judgement(
        "wholeness",
        found.isEmpty() ? Outcome.KEPT : Outcome.BROKEN,
        found,
        history.size() + " calls");
  }

  /**
   * Only an error that a node returns before it does anything is a rejection. No leader, no
   * reachable node and a timeout all leave the outcome unknown.
   */
  static <R> Result<R> graded(ErrorCode code) {
    return switch (code) {
      case INVALID_ARGUMENT, TOO_MANY_REQUESTS, TOO_MANY_OPERATIONS, DUPLICATE_KEY ->
          new Result.Refused<>(code.name());
      default -> new Result.Unknown<>(code.name());
    };
  }

  List<Operation<C, R>> operations() {
    return history.operations();
  }

  /**
   * @param least how many calls must get a response for the run to prove anything
   */
  Vacuity.Effort effort(String workload, long least, double leastShare) {
    long answered = 0;
    long rejected = 0;
    long unknown = 0;
    for (Operation<C, R> operation : operations()) {
      switch (operation.result()) {
        case Result.Answered<R> _ -> answered++;
        case Result.Refused<R> _ -> rejected++;
        case Result.Unknown<R> _ -> unknown++;
      }
    }
    return new Vacuity.Effort(workload, answered, rejected, unknown, least, leastShare);
  }
}
