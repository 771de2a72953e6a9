package dev.trivet.duties;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Classifies what background work throws. */
public final class Failures {
  private Failures() {}

  /**
   * Passes an {@link Error} that a future has caught to the current thread's handler for uncaught
   * exceptions, which ends a node's process. Ignores anything else.
   */
  public static void escalateError(@Nullable Throwable failure) {
    if (failure != null && unwrap(failure) instanceof Error error) {
      Thread thread = Thread.currentThread();
      thread.getUncaughtExceptionHandler().uncaughtException(thread, error);
    }
  }

  /**
   * Whether this is an overflowed stack or a lack of network buffers. Clients can cause both, on
   * all nodes at once, and both pass when the work that met them fails. So neither ends a node.
   */
  public static boolean isOverload(Throwable error) {
    String message = error.getMessage();
    return error instanceof StackOverflowError
        || (error instanceof OutOfMemoryError && message != null && message.contains(" direct "));
  }

  /** Removes the wrappers of futures. */
  public static Throwable unwrap(Throwable thrown) {
    Throwable inner = thrown;
    while ((inner instanceof ExecutionException || inner instanceof CompletionException)
        && inner.getCause() != null) {
      inner = inner.getCause();
    }
    return inner;
  }

  /** Whether the log or another member did not respond. */
  static boolean isUnavailability(Throwable failure) {
    return failure instanceof TimeoutException
        || failure instanceof CancellationException
        || failure instanceof StatusRuntimeException
        || (failure instanceof TrivetException known && known.code().isTransient());
  }

  /** Whether a healthy node can meet this failure, as during an election or in a full cluster. */
  static boolean isExpected(Throwable failure) {
    return isUnavailability(failure)
        || (failure instanceof TrivetException known && known.code() != ErrorCode.INTERNAL);
  }

  /** Leaves out the message, which may name a volume or a file. */
  static String name(Throwable failure) {
    return switch (failure) {
      case TrivetException known -> known.code().name();
      case StatusRuntimeException remote -> remote.getStatus().getCode().name();
      default -> failure.getClass().getSimpleName();
    };
  }
}
