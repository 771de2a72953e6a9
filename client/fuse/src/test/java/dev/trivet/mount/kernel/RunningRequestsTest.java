package dev.trivet.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.Errno;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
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

  private RequestFile request(int opcode, long unique) throws Exception {
    return new RequestFile(
        directory.resolve("r" + unique), opcode, 1, ByteBuffer.allocate(40), unique);
  }
}
