package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.log.Durability;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The mount must reject what the cluster would, or a replay would lose the fsyncs that follow. */
@Tag("long")
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class DeepRenameIT {
  private static final int MAX_DEPTH = 65_536;

  @Test
  void theMountAndTheClusterAgreeOnTheDeepestRename() throws IOException {
    try (InProcessNode node = new InProcessNode();
        TestMount mount =
            TestMount.framed(
                node.client(),
                node.newVolume(0, Durability.DURABILITY_FSYNC),
                TestMount.settings(256 << 20, TestMount.NEVER))) {
      long deepest = TestMount.ROOT;
      for (int depth = 0; depth < MAX_DEPTH; depth++) {
        deepest = mount.make(deepest, "d", FileTypes.DIRECTORY);
      }
      long tooDeep = mount.make(deepest, "d", FileTypes.DIRECTORY);

      InProcessMounts.assertFails(
          ErrorCode.NAME_TOO_LONG, () -> moveNewDirectory(mount, "a", tooDeep));
      // Together these two exceed the limit of one command.
      moveNewDirectory(mount, "b", deepest);
      moveNewDirectory(mount, "c", deepest);
      mount.state.changes().drain();

      assertThat(mount.session().calls().lookup(deepest, TestMount.name("c"))).isNotNull();
    }
  }

  private static void moveNewDirectory(TestMount mount, String name, long parent) {
    var _ = mount.make(TestMount.ROOT, name, FileTypes.DIRECTORY);
    mount
        .state
        .names()
        .rename(
            Rename.newBuilder()
                .setOldParent(TestMount.ROOT)
                .setOldName(TestMount.name(name))
                .setNewParent(parent)
                .setNewName(TestMount.name(name))
                .build());
  }
}
