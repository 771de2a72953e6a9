package dev.trivet.launch;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.duties.Failures;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.logs.LogOptions;
import java.io.PrintStream;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a node's process after a fatal error, which includes an {@link Error} that no thread
 * catches.
 *
 * <p>A process without memory halts at once, because closing needs memory too. That is as safe as a
 * crash. For the heap, node.args has the JVM do it, also if a library swallows the error.
 *
 * <p>Thread-safe.
 */
final class NodeExit {
  /** That of {@code -XX:+ExitOnOutOfMemoryError}. */
  static final int OUT_OF_MEMORY_EXIT_CODE = 3;

  private final Duration closeLimit;
  private final CompletableFuture<Throwable> cause = new CompletableFuture<>();

  // Resolved early, because even that needs memory.
  private final Logger log = LoggerFactory.getLogger(ServeCommand.class);
  private final Runtime runtime = Runtime.getRuntime();
  private final PrintStream err = System.err;
  private final byte[] lastResortLine;

  /** Released to make room for a log line. */
  @SuppressWarnings("unused") // Only its size matters.
  private volatile byte @Nullable [] reserve = new byte[1 << 20];

  @GuardedBy("this") private boolean isAnnounced;

  private NodeExit(Duration closeLimit, LogOptions.Format format) {
    this.closeLimit = closeLimit;
    String text = "the node stops, because it is out of memory";
    String line =
        format == LogOptions.Format.json
            ? "{\"level\":\"ERROR\",\"event\":\"NodeExit.out-of-memory\",\"message\":\""
                + text
                + "\"}"
            : text;
    this.lastResortLine = (line + "\n").getBytes(UTF_8);
  }

  /**
   * Becomes the process's handler of uncaught exceptions.
   *
   * @param closeLimit how long the node may take to close after a fatal error
   */
  static NodeExit install(Duration closeLimit, LogOptions.Format format) {
    NodeExit exit = new NodeExit(closeLimit, format);
    // Loads the classes of the checks while there is memory.
    var _ = Failures.isOverload(Failures.unwrap(new ExecutionException(new OutOfMemoryError())));
    Thread.setDefaultUncaughtExceptionHandler(exit::onUncaught);
    return exit;
  }

  /** Ends the node. May be called more than once, and from any thread. */
  void fail(Throwable failure) {
    if (failure instanceof OutOfMemoryError) {
      haltWithoutMemory(failure);
    }
    cause.complete(failure);
    if (failure instanceof Error) {
      // The node may still be starting, so that nothing waits for the cause yet.
      announce();
    }
  }

  /** Blocks until the node has failed, logs that, and returns the exit code. */
  int await() throws InterruptedException, ExecutionException {
    Throwable failure = cause.get();
    announce();
    return failure instanceof TrivetException known ? known.code().exitCode() : 1;
  }

  private void onUncaught(Thread thread, Throwable thrown) {
    Throwable failure = Failures.unwrap(thrown);
    try {
      if (!(failure instanceof Error)) {
        err.print("Exception in thread \"" + thread.getName() + "\" ");
        thrown.printStackTrace(err);
      } else if (Failures.isOverload(failure)) {
        log.error("thread {} failed, and the node continues", thread.getName(), failure);
      } else {
        fail(failure);
      }
    } catch (OutOfMemoryError e) {
      haltWithoutMemory(e);
    }
  }

  private synchronized void announce() {
    if (isAnnounced) {
      return;
    }
    isAnnounced = true;
    Throwable failure = cause.resultNow();
    try {
      // First, because the failed part may hang while it closes, and so may the log.
      Thread.ofPlatform().daemon().name("last-resort").start(this::haltLater);
      if (failure instanceof TrivetException removal && removal.code() == ErrorCode.NOT_A_MEMBER) {
        log.warn("the node stops: {}", removal.getMessage());
      } else {
        log.error("the node stops after a fatal error", failure);
      }
    } catch (OutOfMemoryError e) {
      haltWithoutMemory(e);
    }
  }

  private void haltLater() {
    try {
      Thread.sleep(closeLimit);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    runtime.halt(1);
  }

  private void haltWithoutMemory(Throwable failure) {
    reserve = null;
    try {
      log.error(
          "the node stops after a fatal error: thread {} is out of memory",
          Thread.currentThread().getName(),
          failure);
    } catch (RuntimeException | Error _) {
      err.write(lastResortLine, 0, lastResortLine.length);
      err.flush();
    } finally {
      runtime.halt(OUT_OF_MEMORY_EXIT_CODE);
    }
  }
}
