package dev.trivet.plugin.agent;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.plugin.keeper.DriverPaths;
import dev.trivet.plugin.keeper.Keeper;
import dev.trivet.plugin.keeper.KeeperClient;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KeeperFilesIT {
  @TempDir private Path directory;

  @Test
  void theKeeperServesWithOnlyTheJarsOfItsPlugin() throws Exception {
    DriverPaths paths = new DriverPaths(directory.resolve("driver.sock"), directory);
    Path log = directory.resolve("log");

    Process keeper =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "--enable-native-access=ALL-UNNAMED",
                "-cp",
                KeeperFiles.jars().stream().map(Path::toString).collect(joining(":")),
                Keeper.class.getName(),
                paths.socket().toString(),
                paths.mounts().toString(),
                directory.resolve("keeper.sock").toString())
            .redirectError(log.toFile())
            .start();

    try (KeeperClient client = KeeperClient.start(paths)) {
      await().until(() -> client.check() || !keeper.isAlive());
      assertThat(keeper.isAlive()).as(Files.readString(log)).isTrue();
    } finally {
      keeper.destroyForcibly().waitFor();
    }
  }
}
