package dev.trivet.chaos.environment;

import java.io.IOException;
import java.util.function.Supplier;

/**
 * Calls to the Docker daemon about one node. Its client throws unrelated exception types for a
 * rejection, a lost connection and a container that does not start; here they are all failures.
 */
final class EngineCalls {
  private static final int TRIES = 5;

  private final String name;

  /**
   * @param name of the node, for messages
   */
  EngineCalls(String name) {
    this.name = name;
  }

  /** Makes a single attempt. */
  void ask(Runnable request) throws IOException {
    var _ = response(1, done(request));
  }

  /**
   * Retries if needed. Docker on a busy machine occasionally rejects a call, and the kernel cannot
   * freeze a process at every moment.
   */
  void insist(Runnable request) throws IOException {
    var _ = response(TRIES, done(request));
  }

  /**
   * Returns the daemon's response, retrying if needed.
   *
   * @throws IllegalStateException if there is none
   */
  <T> T told(Supplier<T> request) {
    try {
      return response(TRIES, request);
    } catch (IOException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  private static Supplier<Boolean> done(Runnable request) {
    return () -> {
      request.run();
      return true;
    };
  }

  private <T> T response(int mostTries, Supplier<T> request) throws IOException {
    for (int tries = 1; ; tries++) {
      try {
        return request.get();
      } catch (RuntimeException e) {
        if (tries == mostTries) {
          throw new IOException("the engine refuses for " + name + ": " + e.getMessage(), e);
        }
      }
    }
  }
}
