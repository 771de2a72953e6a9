package dev.trivet.driver.docker.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.common.Program;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.driver.docker.keeper.KeeperClient;
import dev.trivet.foreign.ForeignProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
final class KeeperFilesIT {
  @TempDir private Path directory;

  @Test
  void theKeeperServesWithOnlyTheFilesOfItsPlugin() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "chroot needs root");
    var _ = ForeignProgram.PERL.require();
    String busybox = ForeignProgram.BUSYBOX.require().toString();
    Path tar = new KeeperFiles(Path.of("../deploy/image/keeper").toRealPath()).pack("{}");
    var _ = Program.outputOf(List.of(busybox, "tar", "-xf", tar.toString(), "-C", "" + directory));
    Files.delete(tar);
    Path root = directory.resolve("rootfs");
    Path log = directory.resolve("log");

    Process keeper =
        new ProcessBuilder(
                busybox, "chroot", root.toString(), KeeperFiles.PERL, KeeperFiles.SCRIPT, "/state")
            .redirectError(log.toFile())
            .start();

    try (KeeperClient client =
        KeeperClient.start(new DriverPaths(root.resolve("state/control"), root))) {
      await().until(() -> client.check() || !keeper.isAlive());
      assertThat(keeper.isAlive()).as(Files.readString(log)).isTrue();
    } finally {
      keeper.destroyForcibly().waitFor();
    }
  }
}
