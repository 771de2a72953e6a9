package dev.trivet.replicate.propose;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;

/** Unwraps the failures of composed futures, because callers expect the exception itself. */
public final class RaftFailures {
  private RaftFailures() {}

  public static <T> CompletableFuture<T> unwrapped(CompletableFuture<T> steps) {
    CompletableFuture<T> result = new CompletableFuture<>();
    var _ =
        steps.whenComplete((value, failure) -> {
          if (failure == null) {
            result.complete(value);
          } else {
            result.completeExceptionally(cause(failure));
          }
        });
    return result;
  }

  public static Throwable cause(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : null;
    return cause == null ? failure : cause;
  }

  /** The error for an entry's proposers when Raft has failed the entry. */
  public static TrivetException graded(Throwable cause, PendingProposals pendingProposals) {
    if (pendingProposals.isReached()) {
      return ErrorCode.OUTCOME_UNKNOWN.exception("the log said: " + cause.getMessage(), cause);
    }
    ErrorCode code =
        switch (cause) {
          case NotLeaderException _ -> ErrorCode.NOT_LEADER;
          case LeaderNotReadyException _ -> ErrorCode.NO_LEADER;
          case LeaderSteppingDownException _ -> ErrorCode.NO_LEADER;
          case ResourceUnavailableException _ -> ErrorCode.TOO_MANY_REQUESTS;
          default -> ErrorCode.STOPPING;
        };
    return code.exception(code.text(), cause);
  }
}
