package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.local.Python;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.resume.RequestObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** {@code LOCK_NB} on one shared mount, after the lock's holder on another has closed the file. */
@Tag("system")
final class FlockAfterCloseIT extends KernelMounts {
  /** The most requests that one mount handles at a time. */
  private static final int THREADS = 24;

  private static final String LOCK_METHOD = "RequestLocks";

  // These get the opcode of each request of the holder's mount, on the thread that handles it.
  private volatile IntConsumer beforeRequest = _ -> {};
  private volatile IntConsumer afterResponse = _ -> {};

  private volatile long lockedHandle;

  private Mounted holding;
  private Mounted contending;
  private Process contender;

  @BeforeEach
  void mountTwice() throws IOException {
    String volume = node.newSharedVolume(0);
    contending = mount(volume);
    holding =
        mount(
            volume,
            new RequestObserver() {
              @Override
              public void begin(Request request) {
                report(request, beforeRequest);
              }

              @Override
              public void end(Request request) {
                report(request, afterResponse);
              }
            });
    contender = startReady(contending, Python.file("python/flock_after_close/contender.py"));
  }

  @Test
  void theLockIsFreeAlthoughAnOutageDelaysItsRelease() throws Exception {
    Process holder = startHolder("os.close(fd); print('closed')");
    beforeRequest =
        opcode -> {
          if (opcode == Opcode.RELEASE) {
            holding.cutOff(LOCK_METHOD);
          }
        };

    closeAndContend(holder);
    awaitLockCalls(350);
    assertThat(contender.isAlive()).as("the caller still waits").isTrue();
    beforeRequest = _ -> {};
    holding.cutOff();

    assertThat(contender.inputReader().readLine()).isEqualTo("free");
  }

  @Test
  void theLockIsFreeAlthoughItsReleaseWaitsInTheKernel() throws Exception {
    Process holder = startHolder("os.close(fd); print('closed')");
    CompletableFuture<Void> unblocked = new CompletableFuture<>();
    AtomicInteger blocked = new AtomicInteger();
    afterResponse =
        opcode -> {
          if (opcode == Opcode.STATFS || opcode == Opcode.FLUSH) {
            blocked.incrementAndGet();
            unblocked.join();
          }
        };
    try {
      var _ = run(holding, "for _ in range(%d): os.statvfs('.')".formatted(THREADS - 1));
      closeAndContend(holder);
      await().until(() -> blocked.get() == THREADS);
      awaitLockCalls(140);
    } finally {
      unblocked.complete(null);
    }

    assertThat(contender.inputReader().readLine()).isEqualTo("free");
  }

  @Test
  void aHolderThatKeepsClosingDuplicatesDoesNotKeepTheCallerWaiting() throws Exception {
    Process holder = startHolder(Python.file("python/flock_after_close/close_duplicates.py"));

    closeAndContend(holder);

    assertThat(contender.inputReader().readLine()).isEqualTo("taken");
    assertThat(lockCalls()).as("of the 3,000 calls after which a mount gives up").isLessThan(1000);
  }

  /** Leaves out the closes of other handles: the mount itself opens the file to drop its pages. */
  private void report(Request request, IntConsumer listener) {
    int opcode = request.opcode();
    if (opcode == Opcode.SETLKW) {
      lockedHandle = request.body().getLong(0);
    }
    boolean isClose = opcode == Opcode.FLUSH || opcode == Opcode.RELEASE;
    if (!isClose || request.body().getLong(0) == lockedHandle) {
      listener.accept(opcode);
    }
  }

  private Process startHolder(String closing) throws IOException {
    String locking = Python.file("python/flock_after_close/holder.py");
    return startReady(holding, locking + closing);
  }

  private void closeAndContend(Process holder) throws IOException {
    proceed(holder);
    assertThat(holder.inputReader().readLine()).isEqualTo("closed");
    contending.channel().forgetCalls();
    proceed(contender);
  }

  /** The contending mount makes two calls for each check, and pauses 20 ms between checks. */
  private void awaitLockCalls(int count) {
    await().atMost(Duration.ofMinutes(2)).until(() -> lockCalls() >= count || !contender.isAlive());
  }

  private int lockCalls() {
    return Collections.frequency(contending.channel().calls(), LOCK_METHOD);
  }
}
