package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.proto.log.Durability;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Files that are closed by the end of their program while their data cannot be uploaded. */
@Tag("system")
final class ClosedFilesIT extends KernelMounts {
  private static final int BYTES = 1 << 20;

  /** Longer than a killed process waits. */
  private static final Duration WHILE = Duration.ofSeconds(2);

  private static String write(String name) {
    return "os.write(os.open('%s', os.O_CREAT | os.O_WRONLY), bytes(%d))\n".formatted(name, BYTES);
  }

  private static void assertAllWait(List<Process> programs) {
    await().during(WHILE).until(() -> programs.stream().allMatch(Process::isAlive));
  }

  @Test
  void aNormalExitWaitsForItsClosesWhicheverThreadEndsLast() throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_CLOSE);
    Mounted mounted = mount(volume);
    mounted.cutOff("WriteExtent");
    String threads =
        "for _ in range(8): threading.Thread(target=time.sleep, args=(999,)).start()\n";
    List<Process> programs =
        List.of(
            startReady(mounted, write("one") + "print('ready'); os._exit(0)"),
            startReady(mounted, threads + write("many") + "print('ready'); os._exit(0)"));

    assertAllWait(programs);
    mounted.cutOff();

    for (Process program : programs) {
      assertThat(program.waitFor()).isZero();
    }
    assertThat(node.client().volumes().get(volume).getUsedBytes()).isEqualTo(2 * BYTES);
  }

  @Test
  void namesAndDirectorySyncsWaitForTheFilesOfKilledPrograms() throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_FSYNC);
    Mounted mounted = mount(volume);
    // The kernel locks the directory of each change, so each has its own.
    var _ = run(mounted, "for d in ['a', 'b', 'c', 'd', 'd/sub']: os.mkdir(d)");
    mounted.cutOff("WriteExtent");
    List<Process> writers =
        List.of(
            writer(mounted, "a/f"),
            writer(mounted, "b/f"),
            writer(mounted, "c/f"),
            writer(mounted, "d/sub/f"));
    writers.subList(0, 2).forEach(each -> each.toHandle().destroyForcibly());
    writers.subList(2, 4).forEach(each -> each.toHandle().destroy());
    await().until(() -> writers.stream().noneMatch(Process::isAlive));

    List<Process> changes =
        List.of(
            startReady(mounted, "print('ready'); os.rename('a/f', 'a/new')"),
            startReady(mounted, "print('ready'); os.link('b/f', 'b/new')"),
            startReady(mounted, "print('ready'); os.fsync(os.open('c', os.O_RDONLY))"),
            startReady(mounted, "print('ready'); os.rename('d/sub', 'd/new')"));
    assertAllWait(changes);
    mounted.cutOff();

    for (Process change : changes) {
      assertThat(change.waitFor()).isZero();
    }
    assertThat(node.client().volumes().get(volume).getUsedBytes()).isEqualTo(4 * BYTES);
  }

  private Process writer(Mounted mounted, String name) throws IOException {
    return startReady(mounted, write(name) + "print('ready'); input()");
  }
}
