package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.errors.ErrorCode;
import dev.trivet.local.Python;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.resume.RequestObserver;
import dev.trivet.proto.log.Durability;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests that do not end: because the cluster is away, or because the mount is stuck. */
@Tag("system")
final class WaitingMountIT extends KernelMounts {
  private static String newVolume() {
    return node.newVolume(0, Durability.DURABILITY_FSYNC);
  }

  @Test
  void aStuckMountGivesErrorsAndEnds() throws Exception {
    CompletableFuture<Void> deadlock = new CompletableFuture<>();
    RequestObserver blocking =
        new RequestObserver() {
          @Override
          public void begin(Request request) {
            if (request.opcode() == Opcode.MKDIR) {
              deadlock.join();
            }
          }
        };
    Mounted mounted = mount(newVolume(), blocking);
    mounted.mount().local().fileSystem().setStuckLimit(Duration.ofSeconds(1));
    try {
      String script = Python.file("python/waiting_mount/stuck_calls.py");

      assertThat(run(mounted, script)).isEqualTo("True\nTrue");

      assertThat(mounted.mount().isServed()).isFalse();
      assertThat(mounted.mount().isFenced()).isTrue();
      mounted.mount().awaitEnd();
    } finally {
      deadlock.complete(null);
    }
  }

  @Test
  void aMountThatWaitsForTheClusterIsNotStuck() throws Exception {
    Mounted mounted = mount(newVolume());
    mounted.cutOff("Mutate");
    Process program =
        startReady(mounted, "print('ready'); os.mkdir('d'); os.fsync(os.open('d', 0))");
    await().until(() -> mounted.channel().calls().contains("Mutate"));
    mounted.mount().local().fileSystem().setStuckLimit(Duration.ofMillis(500));

    await().during(Duration.ofSeconds(2)).until(program::isAlive);
    mounted.mount().local().fileSystem().setStuckLimit(Duration.ofMinutes(2));
    mounted.cutOff();

    assertThat(program.waitFor()).isZero();
    assertThat(mounted.mount().isServed()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLapsedMountServesNoCachedPageAlthoughAnotherIsHeldOrDirty(boolean isShared)
      throws Exception {
    Mounted mounted = mountWithShortLease(isShared ? node.newSharedVolume(0) : newVolume());
    String script = Python.file("python/waiting_mount/cached_pages.py");
    Process program = startReady(mounted, script);

    mounted.channel().rejection = _ -> ErrorCode.NO_LEADER;
    proceed(program);

    assertThat(program.inputReader().readLine()).isEqualTo("dropped True");
    mounted.cutOff();
    assertThat(program.inputReader().readLine()).isEqualTo("1 b'x'");
  }

  @Test
  void stalledVolumesShareTheThreadsOfTheProcessAndDoNotHoldUpAnother() throws Exception {
    String burst = Python.file("python/waiting_mount/burst.py");
    List<Mounted> stalled = new ArrayList<>();
    List<Process> programs = new ArrayList<>();
    long before = readerThreads();
    for (int i = 0; i < 6; i++) {
      stalled.add(mount(newVolume()));
      programs.add(startReady(stalled.getLast(), burst));
    }
    stalled.forEach(each -> each.cutOff("Mutate"));
    for (Process program : programs) {
      proceed(program);
    }
    await().until(() -> readerThreads() > 60);

    String write = "fd = os.open('f', os.O_CREAT | os.O_RDWR); os.write(fd, bytes(4 << 20))\n";
    assertThat(run(mount(newVolume()), write + "os.fsync(fd); print('synced')"))
        .isEqualTo("synced");
    assertThat(readerThreads() - before).isLessThanOrEqualTo(64 + 7 * 3);

    stalled.forEach(Mounted::cutOff);
    for (Process program : programs) {
      assertThat(program.waitFor()).isZero();
    }
    await().until(() -> readerThreads() <= before + 7);
  }

  private static long readerThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("fuse-reader"))
        .count();
  }

  @ParameterizedTest
  @ValueSource(strings = {"flock", "lockf"})
  void aProcessThatWaitsForALockInAnOutageCanBeKilledAndLeavesNoLock(String call) throws Exception {
    String volume = node.newSharedVolume(0);
    Mounted first = mount(volume);
    Mounted second = mount(volume);
    String open = "fd = os.open('lock', os.O_CREAT | os.O_RDWR)\n";
    String lock = "fcntl.%s(fd, fcntl.LOCK_EX)\n".formatted(call);
    await().until(() -> !first.mount().local().isAlone());
    Process waiter = startReady(first, open + "print('ready'); input()\n" + lock);
    first.cutOff("RequestLocks");
    first.channel().forgetCalls();
    proceed(waiter);
    await().until(() -> Collections.frequency(first.channel().calls(), "RequestLocks") > 3);

    waiter.toHandle().destroyForcibly();

    await().until(() -> !waiter.isAlive());
    first.cutOff();
    await().until(() -> first.mount().local().fileSystem().isCommitted());
    assertThat(run(second, open + lock + "print('locked')")).isEqualTo("locked");
  }
}
