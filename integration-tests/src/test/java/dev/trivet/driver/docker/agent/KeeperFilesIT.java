package dev.trivet.driver.docker.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.common.Program;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.driver.docker.keeper.KeeperClient;
import dev.trivet.foreign.ForeignProgram;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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
    String busybox = ForeignProgram.BUSYBOX.require().toString();
    Path tar = new KeeperFiles(Path.of("../deploy/jvm/keeper.args").toRealPath()).pack("{}");
    var _ = Program.outputOf(List.of(busybox, "tar", "-xf", "" + tar, "-C", "" + directory));
    Files.delete(tar);
    Path root = directory.resolve("rootfs");
    Files.createDirectory(root.resolve("proc"));
    Files.writeString(DriverPaths.knownVolumes(root), "known\n");
    Path log = directory.resolve("log");
    String confine = "mount --rbind /proc \"$0/proc\" && exec chroot \"$0\" \"$@\"";
    List<String> command =
        new ArrayList<>(List.of("unshare", "--mount", busybox, "sh", "-c", confine, "" + root));
    command.addAll(KeeperFiles.COMMAND);
    command.addAll(List.of("--docker", "/driver", "/", "/own"));

    Process keeper = new ProcessBuilder(command).redirectError(log.toFile()).start();

    DriverPaths paths = new DriverPaths(root.resolve("driver"), root);
    try (KeeperClient client = KeeperClient.start(paths)) {
      await().until(() -> client.check() || !keeper.isAlive());
      assertThat(keeper.isAlive()).as(Files.readString(log)).isTrue();
      Json listing =
          Daemon.connectingEachTime(paths.socket(), Duration.ofMinutes(1))
              .post("/VolumeDriver.List", Json.object());
      assertThat(listing).hasToString("{\"Volumes\":[{\"Name\":\"known\"}]}");
    } finally {
      keeper.destroyForcibly().waitFor();
    }
  }
}
