package dev.trivet.cli.options;

import dev.trivet.errors.TrivetException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Waits until a long-running command is terminated. */
public final class Termination {
  private Termination() {}

  /**
   * Waits until a lease or lock is lost.
   *
   * @param seconds the timeout; 0 for none
   * @return why it was lost; null on a timeout
   */
  public static @Nullable TrivetException of(CompletableFuture<TrivetException> lost, long seconds)
      throws InterruptedException {
    try {
      return seconds == 0 ? lost.get() : lost.get(seconds, TimeUnit.SECONDS);
    } catch (TimeoutException _) {
      return null;
    } catch (ExecutionException e) {
      throw new IllegalStateException("closed while it was held", e);
    }
  }

  /**
   * Waits until either completes.
   *
   * @throws TrivetException if that one failed
   */
  public static void ofEither(CompletableFuture<?> one, CompletableFuture<?> other)
      throws InterruptedException {
    try {
      var _ = CompletableFuture.anyOf(one, other).get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof TrivetException error) {
        throw error;
      }
      throw new IllegalStateException(e.getCause());
    }
  }

  /**
   * Wraps a printer that runs on a watch's thread, where an error would go unnoticed. An error
   * fails the given future instead.
   *
   * @param end what the command waits for
   */
  public static <T> Consumer<T> orFail(CompletableFuture<Void> end, Consumer<T> print) {
    return news -> {
      try {
        print.accept(news);
      } catch (TrivetException e) {
        end.completeExceptionally(e);
      }
    };
  }
}
