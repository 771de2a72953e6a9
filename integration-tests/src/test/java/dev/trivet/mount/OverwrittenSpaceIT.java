package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.TestClients;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A file with a rewritten hot part and a growing tail, which pins one page in every extent. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
final class OverwrittenSpaceIT {
  private static final int HOT_BYTES = 1 << 20;
  private static final int PAGE_BYTES = 8 << 10;
  private static final int ROUNDS = 40;
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @Test
  void extentsShrinkToTwiceTheFileWhichStaysTheSame(@TempDir Path directory) throws Exception {
    Assumptions.assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    try (LocalCluster cluster = LocalCluster.at(directory, 1, List.of("-XX:TieredStopAtLevel=1"))) {
      cluster.startAll();
      cluster.awaitReady(LIMIT);
      Path extents = directory.resolve("n1/extents");
      Path at = Files.createDirectory(directory.resolve("at"));
      try (TrivetClient client = TestClients.connect(cluster.endpoints())) {
        client.volumes().create("v", 0, false);
        byte[] content;
        try (VolumeMount _ = VolumeMount.openInProcess(client, "v", at, "host7, process 1")) {
          content = rewrite(at.resolve("file"));
          assertThat(bytesIn(extents)).isGreaterThan(10L * content.length);

          await()
              .atMost(LIMIT)
              .pollInterval(Duration.ofSeconds(1))
              .ignoreException(UncheckedIOException.class)
              .until(() -> bytesIn(extents) <= 2L * content.length);

          assertThat(trivet(cluster, "volume", "ls"))
              .containsPattern("v +" + ByteSize.format(content.length) + " .* host7\n");
          assertThat(trivet(cluster, "volume", "inspect", "v"))
              .contains(content.length + " live, ", "mounted:  host7, process 1");
        }

        assertThat(client.volumes().get("v").getMountedBy()).isEmpty();
        try (VolumeMount _ = VolumeMount.openInProcess(client, "v", at, "test")) {
          assertThat(Files.readAllBytes(at.resolve("file"))).isEqualTo(content);
        }
      }
    }
  }

  /** Returns the file's final content. */
  private static byte[] rewrite(Path file) throws IOException {
    Random random = new Random(1);
    byte[] hot = new byte[HOT_BYTES];
    byte[] content = new byte[HOT_BYTES + ROUNDS * PAGE_BYTES];
    random.nextBytes(content);
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      for (int tail = HOT_BYTES; tail < content.length; tail += PAGE_BYTES) {
        random.nextBytes(hot);
        open.seek(0);
        open.write(hot);
        open.seek(tail);
        open.write(content, tail, PAGE_BYTES);
        open.getFD().sync();
      }
    }
    System.arraycopy(hot, 0, content, 0, HOT_BYTES);
    return content;
  }

  private static long bytesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private static String trivet(LocalCluster cluster, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(cluster.java());
    command.addAll(List.of(arguments));
    command.addAll(List.of("--endpoints", String.join(",", cluster.endpoints())));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
