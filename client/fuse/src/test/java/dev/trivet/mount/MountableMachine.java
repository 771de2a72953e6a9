package dev.trivet.mount;

import dev.trivet.mount.host.MountPrivileges;
import dev.trivet.mount.kernel.Mounts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;

/** What a test needs that mounts. */
public final class MountableMachine {
  private MountableMachine() {}

  /** Skips the test where the kernel would refuse. */
  public static void require() throws IOException {
    String obstacle = MountPrivileges.obstacle();
    Assumptions.assumeTrue(obstacle.isEmpty(), obstacle);
  }

  /** Leaves no mount behind, whatever the test did. */
  public static void detachBelow(Path folder) {
    try {
      Mounts.below(folder).forEach(Mounts::detach);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
