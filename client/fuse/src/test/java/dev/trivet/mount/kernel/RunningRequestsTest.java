package dev.trivet.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.Errno;
import dev.trivet.files.callers.Caller;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Callers in another PID namespace, of which only the interrupt is known. */
@Timeout(60)
final class RunningRequestsTest {
  @TempDir private Path directory;

  @Test
  void anInterruptedChangeIsAbandonedAndLaterRequestsWaitForItsEnd() throws Exception {
    RunningRequests running = new RunningRequests(() -> true);
    Thread watcher = Thread.ofPlatform().start(running::watch);
    try (RequestFile change = request(Opcode.SETATTR, 2);
        RequestFile later = request(Opcode.WRITE, 4)) {
      running.interrupt(2);
      assertThat(running.begin(change.request())).isTrue();
      await().ignoreExceptions().until(() -> change.errno() == Errno.EINTR);

      FutureTask<Boolean> turn = new FutureTask<>(() -> running.begin(later.request()));
      Thread worker = Thread.ofPlatform().start(turn);
      await().until(() -> worker.getState() == Thread.State.WAITING);
      running.end(change.request());

      assertThat(turn.get()).isTrue();
    } finally {
      watcher.interrupt();
    }
  }

  @Test
  void anInterruptedRequestIsAbandonedOnceItsRecallIsOverdue() throws Exception {
    RunningRequests running = new RunningRequests(() -> false);
    Thread watcher = Thread.ofPlatform().start(running::watch);
    try (RequestFile lookup = request(Opcode.LOOKUP, 2)) {
      running.interrupt(2);
      assertThat(running.begin(lookup.request())).isTrue();
      Caller caller = lookup.request().caller();

      assertThatThrownBy(() -> caller.call(() -> Caller.await(() -> waitUntilInterrupted(caller))))
          .hasMessage("stopped waiting for another mount");

      assertThat(Thread.interrupted()).isFalse();
      await().ignoreExceptions().until(() -> lookup.errno() == Errno.EINTR);
    } finally {
      watcher.interrupt();
    }
  }

  private static boolean waitUntilInterrupted(Caller caller) throws InterruptedException {
    while (!caller.isOverdue()) {
      Caller.recallContinues();
    }
    return new CountDownLatch(1).await(1, TimeUnit.MINUTES);
  }

  private RequestFile request(int opcode, long unique) throws Exception {
    return new RequestFile(
        directory.resolve("r" + unique), opcode, 1, ByteBuffer.allocate(40), unique);
  }
}
