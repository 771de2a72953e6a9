package dev.trivet.cli.coordination;

import com.google.protobuf.ByteString;
import dev.trivet.cli.output.Output;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds a lock or a leadership from the start of the wait until its release, and optionally runs a
 * command meanwhile. On a termination signal it cancels the wait, stops the command, and then
 * releases what it holds.
 *
 * <p>A single shutdown hook covers the time from {@link #begin} to {@link #close}; a signal between
 * two hooks could leave the command running without its lock, or the lock held.
 *
 * <p>Used by the waiting thread and the hook's thread. This object's lock guards the fields and is
 * held during the release, which therefore happens once.
 */
final class RunUnderLock implements AutoCloseable {
  private static final long END_SECONDS = 5;
  private static final String LOCALE = "LC_ALL";

  private final Output output;
  private final Thread owner = Thread.currentThread();
  private final Thread atEnd = Thread.ofPlatform().name("give-back").unstarted(this::stop);

  /** Released when the wait for the lock has ended, in any way. */
  private final CountDownLatch waited = new CountDownLatch(1);

  /** Releases what is held. Does nothing while nothing is held. */
  private Runnable giveBack = RunUnderLock::nothing;

  private @Nullable Process running;
  private boolean isEnding;

  private RunUnderLock(Output output) {
    this.output = output;
  }

  /** A wait for a lock or leadership, which leaves the queue if it is interrupted. */
  interface Turn<T> {
    T await() throws InterruptedException, TimeoutException;
  }

  /** To be called before the wait, by the thread that will wait. */
  static RunUnderLock begin(Output output) {
    RunUnderLock runUnderLock = new RunUnderLock(output);
    Runtime.getRuntime().addShutdownHook(runUnderLock.atEnd);
    return runUnderLock;
  }

  /**
   * Waits for the lock or leadership. Call it only once.
   *
   * @param back releases the result when this is closed
   */
  <T> T turn(Turn<T> turn, Consumer<T> back) throws InterruptedException, TimeoutException {
    Runnable then = RunUnderLock::nothing;
    try {
      T held = turn.await();
      then = () -> back.accept(held);
      return held;
    } finally {
      endWait(then);
    }
  }

  private synchronized void endWait(Runnable back) {
    giveBack = back;
    waited.countDown();
  }

  /**
   * Runs a command with this process's standard streams.
   *
   * @return the command's exit code
   * @throws TrivetException LOCK_LOST if the command was stopped because the lock was lost
   */
  int run(List<String> command, long token, ByteString key, CompletableFuture<TrivetException> lost)
      throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    builder.environment().put("TRIVET_LOCK_TOKEN", Long.toString(token));
    builder.environment().put("TRIVET_LOCK_KEY", key.toStringUtf8());
    restoreLocale(builder.environment());
    Process process = start(builder);
    var _ = lost.thenAcceptAsync(_ -> end(process));
    int code = process.waitFor();
    if (lost.isDone() && !lost.isCompletedExceptionally()) {
      throw lost(lost.join());
    }
    return code;
  }

  private synchronized Process start(ProcessBuilder builder)
      throws IOException, InterruptedException {
    if (isEnding) {
      throw new InterruptedException("this process is shutting down");
    }
    Process process = builder.start();
    running = process;
    return process;
  }

  /** The launcher may have set a different locale for this JVM, and passes the original one. */
  private static void restoreLocale(Map<String, String> environment) {
    String before = System.getProperty("trivet.lc-all");
    if (before != null) {
      environment.put(LOCALE, before);
      // Empty means the same as not there.
      environment.remove(LOCALE, "");
    }
  }

  /** Blocks until the lock is lost, and returns the exception to throw. */
  TrivetException hold(CompletableFuture<TrivetException> lost) throws InterruptedException {
    // The future fails on release. During this wait only the hook releases, and then no error
    // should be reported, because the process is exiting.
    CompletableFuture<TrivetException> event =
        lost.exceptionallyCompose(_ -> new CompletableFuture<>());
    try {
      return lost(event.get());
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  private static TrivetException lost(TrivetException reason) {
    return ErrorCode.LOCK_LOST.exception("it was lost: " + reason.getMessage(), reason);
  }

  /**
   * Releases, and only warns if that fails: the command has done its work, and the exit code must
   * not suggest otherwise.
   */
  @Override
  public void close() {
    giveBack();
    try {
      Runtime.getRuntime().removeShutdownHook(atEnd);
    } catch (IllegalStateException _) {
      // The process is exiting, and the hook is running.
      return;
    }
  }

  /** The release action while nothing is held. */
  private static void nothing() {}

  private synchronized void giveBack() {
    Runnable held = giveBack;
    giveBack = RunUnderLock::nothing;
    // The hook's interrupt may have arrived after the wait ended. It must not abort the release.
    var _ = Thread.interrupted();
    try {
      held.run();
    } catch (TrivetException e) {
      output.hint("failed to release; it is freed when the lease expires: " + e.getMessage());
    }
  }

  /** The shutdown hook. */
  private void stop() {
    interruptWait();
    try {
      // If the wait has not ended by then, the lease's expiry removes the queue entry.
      var _ = waited.await(END_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    Process command = running();
    if (command != null) {
      end(command);
    }
    giveBack();
  }

  private synchronized void interruptWait() {
    isEnding = true;
    if (waited.getCount() > 0) {
      owner.interrupt();
    }
  }

  private synchronized @Nullable Process running() {
    return running;
  }

  /** Sends SIGTERM, and SIGKILL after a timeout. */
  private static void end(Process process) {
    process.destroy();
    try {
      if (!process.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
