package dev.trivet.mount;

import dev.trivet.local.MountProcess;
import dev.trivet.proto.log.Sharing;
import dev.trivet.upgrade.Release;
import dev.trivet.upgrade.Version;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Repeats every test of {@link SharedVolumeIT} on a delegated volume. */
@Tag("long")
final class DelegatedVolumeIT extends SharedVolumeIT {
  /** These can follow each other on one volume. */
  private static final List<String> BASIC_CASES =
      List.of("close_to_open", "names", "appends", "counters", "locks", "fsyncs");

  @Override
  Sharing sharing() {
    return Sharing.SHARING_DELEGATED;
  }

  /** The release may have to be built first. */
  @ParameterizedTest
  @EnumSource(from = "V0_6")
  @Timeout(value = 30, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aReleasedMountJoinsAnOwnerAndKeepsTheGuarantees(Release release, @TempDir Path build)
      throws Exception {
    List<String> command = Version.released(release, build).command();
    Path owner = mount("a");
    Path idle = mount("c");
    Path old = place("released");
    Process program = python("shared.py", "late_joiner", owner, old);
    expect(program, "mount");

    try (MountProcess process =
        MountProcess.start(command, node.endpoints(), volume, old, build.resolve("mount.log"))) {
      process.awaitMounted();
      KernelMounts.proceed(program);

      finish(program);
      for (String name : BASIC_CASES) {
        finish(python("shared.py", name, owner, old, idle));
      }
    }
  }
}
