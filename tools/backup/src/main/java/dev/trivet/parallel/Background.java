package dev.trivet.parallel;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Throwables;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/** A request that runs on its own virtual thread. */
public record Background<T>(CompletableFuture<T> result) {
  public static <T> Background<T> start(Supplier<T> request) {
    return new Background<>(CompletableFuture.supplyAsync(request, Thread::startVirtualThread));
  }

  /** Waits for the result, or throws what the request has thrown. */
  public T await() {
    try {
      return result.join();
    } catch (CompletionException e) {
      Throwables.throwIfUnchecked(requireNonNull(e.getCause()));
      throw e;
    }
  }
}
