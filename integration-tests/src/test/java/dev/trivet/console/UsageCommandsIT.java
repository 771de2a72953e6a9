package dev.trivet.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.CommandRun;
import dev.trivet.proto.cli.SpaceReport;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The commands that show what fills a cluster and what keeps it busy. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class UsageCommandsIT {
  private static final int MIB = 1 << 20;

  private final Path directory;
  private final SecureCluster cluster;
  private final TrivetClient root;
  private final Random random = new Random(1);

  UsageCommandsIT(@TempDir Path directory) throws Exception {
    this.directory = directory;
    cluster = new SecureCluster(directory, 1);
    root = cluster.enableAuthentication();
  }

  @AfterAll
  void stop() {
    root.close();
    cluster.close();
  }

  @Test
  void theRowsOfDfExplainTheDataDirectory() throws IOException {
    for (String volume : new String[] {"db", "old"}) {
      run("volume create " + volume + " --quota 1g");
      run("volume files cp " + file("table", 12 * MIB) + " " + volume + ":");
      run("volume snapshot create " + volume + " monday");
      run("volume files cp " + file("table", 8 * MIB) + " " + volume + ":");
    }
    run("volume rm old");
    run("bucket create site --versioning enabled --quota 30m");
    for (int version = 0; version < 3; version++) {
      run("blob cp " + file("dump", 10 * MIB) + " trivet:site/dump");
    }
    run("blob rm site/dump");

    await()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofSeconds(2))
        .untilAsserted(() -> {
          assertThat(run("df"))
              .containsPattern("bucket +site +30 MiB +- +- +30 MiB +- +- +30 MiB\n(?s).*volume")
              .containsPattern("volume +db +20 MiB +8 MiB +12 MiB .* 1 GiB")
              .containsPattern("trash +old +20 MiB +8 MiB +12 MiB");
          SpaceReport.Builder report = SpaceReport.newBuilder();
          JsonFormat.parser().merge(run("df -o json"), report);
          assertThat(report.getUsedBytes())
              .isCloseTo(bytesIn(cluster.dataDirectory("n1")), withinPercentage(10));
        });
    assertThat(run("bucket ls")).containsPattern("site +0 +30 MiB +30 MiB");
  }

  @Test
  void topNamesTheBusyVolumeAndItsService() {
    run("volume create busy");
    run("volume create idle");
    try (MountedFiles files = new MountedFiles(root, "busy")) {
      files.usedBy("shop_db", "shop_db.1.x7k2");
      long inode = files.file(MountedFiles.ROOT, "log");

      await()
          .pollInSameThread()
          .untilAsserted(() -> {
            for (int i = 0; i < 20; i++) {
              files.write(inode, "line");
            }
            assertThat(run("top")).containsPattern("USED BY\nvolume +busy .* shop_db\n");
          });
    }
  }

  @Test
  void duFindsTheLargeDirectoriesAndCountsNoHoles() throws IOException {
    Path deep = Files.createDirectories(directory.resolve("tree/var/cache"));
    Files.writeString(deep.resolve("large"), "x".repeat(3 << 10));
    Files.writeString(Files.createDirectories(directory.resolve("tree/etc")).resolve("a"), "small");
    run("volume create deep");
    run("volume files cp -r " + directory.resolve("tree") + " deep:");
    try (MountedFiles files = new MountedFiles(root, "deep")) {
      files.write(files.file(MountedFiles.ROOT, "sparse"), 1L << 30, "x".repeat(1019));
    }

    assertThat(
            run("volume files du deep --limit 4").lines().map(line -> line.replaceAll(" +", " ")))
        .containsExactly(
            "SIZE FILES DIRECTORY",
            "4 KiB 3 /",
            "3 KiB 2 /tree",
            "3 KiB 1 /tree/var",
            "3 KiB 1 /tree/var/cache");
    assertThat(run("volume files du deep:tree/etc -o value")).isEqualTo("5\n");
  }

  @Test
  void purgeDestroysSeveralVolumesOfOneNameOnlyIfAskedTo() {
    for (int i = 0; i < 3; i++) {
      run("volume create twin");
      run("volume rm twin");
    }
    long first =
        root.volumes().trash().stream()
            .filter(volume -> volume.getName().equals("twin"))
            .findFirst()
            .orElseThrow()
            .getId();

    assertThat(cluster.run("volume", "purge", "twin").err()).contains("holds 3 volumes", "--id");
    assertThat(cluster.run("volume", "rm", "--purge", "twin").code()).isEqualTo(2);
    assertThat(run("volume purge twin -o value --id " + first)).isEqualTo("1\n");
    assertThat(root.volumes().trash()).noneMatch(volume -> volume.getId() == first);
    assertThat(run("volume purge twin --all -o value")).isEqualTo("2\n");
  }

  private Path file(String name, int bytes) throws IOException {
    byte[] content = new byte[bytes];
    random.nextBytes(content);
    return Files.write(directory.resolve(name), content);
  }

  private static long bytesIn(Path tree) {
    long bytes = 0;
    for (File file : com.google.common.io.Files.fileTraverser().breadthFirst(tree.toFile())) {
      bytes += file.length();
    }
    return bytes;
  }

  @CanIgnoreReturnValue
  private String run(String command) {
    CommandRun run = cluster.run(command.split(" "));
    assertThat(run.code()).as(run.err()).isZero();
    return run.out();
  }
}
