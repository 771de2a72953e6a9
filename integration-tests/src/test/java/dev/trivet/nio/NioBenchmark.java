package dev.trivet.nio;

import static com.google.common.base.Preconditions.checkState;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.TestClients;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the same Java calls through the provider and through a FUSE mount, on three local nodes.
 * It needs root, and runs only when it is named: see {@code docs/design/benchmarking.md}.
 *
 * <p>The program has a heap of 64 MiB. It reads in a new session or mount, so from the cluster.
 */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class NioBenchmark {
  private static final int ROUNDS = Integer.getInteger("trivet.rounds", 3);
  private static final int MEBIBYTES = 256;
  private static final int FILES = 5000;

  @TempDir private Path directory;

  @Test
  void measure() throws Exception {
    try (LocalCluster cluster = LocalCluster.at(directory.resolve("nodes"), 3, List.of());
        TrivetClient client = TestClients.connect(cluster.endpoints())) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(2));
      Files.deleteIfExists(Path.of("target/nio-benchmark.txt"));
      for (int round = 0; round < ROUNDS; round++) {
        for (String way : round % 2 == 0 ? List.of("nio", "fuse") : List.of("fuse", "nio")) {
          var _ = client.volumes().create(way + round, 0, false);
          run(cluster, way + round, "write");
          run(cluster, way + round, "read");
        }
      }
    }
  }

  private void run(LocalCluster cluster, String volume, String phase) throws Exception {
    if (volume.startsWith("nio")) {
      runProgram(
          volume,
          phase,
          URI.create("trivet://" + String.join(",", cluster.endpoints()) + "/" + volume));
      return;
    }
    Path mountpoint = directory.resolve(volume);
    try (MountProcess mount =
        MountProcess.start(cluster, volume, mountpoint, directory.resolve("mount.log"))) {
      mount.awaitMounted();
      runProgram(volume, phase, mountpoint.toUri());
      var _ = mount.stop();
    }
  }

  private static void runProgram(String label, String phase, URI root) throws Exception {
    Process program =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-Xmx64m",
                "-cp",
                System.getProperty("java.class.path"),
                Program.class.getName(),
                label,
                phase,
                root.toString())
            .redirectErrorStream(true)
            .start();
    String printed = new String(program.getInputStream().readAllBytes(), UTF_8);
    assertThat(program.waitFor()).as(printed).isZero();
    Files.write(
        Path.of("target/nio-benchmark.txt"),
        printed.lines().filter(line -> line.startsWith(label)).toList(),
        CREATE,
        APPEND);
  }

  private interface Operation {
    void run(int index) throws IOException;
  }

  record Program(String label, Path root) {
    static void main(String[] arguments) throws IOException {
      URI uri = URI.create(arguments[2]);
      try (FileSystem _ =
          "file".equals(uri.getScheme()) ? null : FileSystems.newFileSystem(uri, Map.of())) {
        Program program = new Program(arguments[0], Path.of(uri));
        if (arguments[1].equals("write")) {
          program.write();
        } else {
          program.read();
        }
      }
    }

    private void write() throws IOException {
      byte[] large = new byte[1 << 20];
      new Random(1).nextBytes(large);
      byte[] small = Arrays.copyOf(large, 4096);
      try (FileChannel out = FileChannel.open(root.resolve("large"), CREATE, WRITE)) {
        row(
            "sequential write, MiB",
            MEBIBYTES,
            _ -> checkState(out.write(ByteBuffer.wrap(large)) == large.length));
      }
      row("create 4 KiB", FILES, i -> Files.write(file(i), small));
      row(
          "create 4 KiB and force",
          FILES / 5,
          i -> Files.write(file(FILES + i), small, CREATE, SYNC));
    }

    private void read() throws IOException {
      ByteBuffer buffer = ByteBuffer.allocate(1 << 20);
      try (FileChannel in = FileChannel.open(root.resolve("large"))) {
        row(
            "sequential read, MiB",
            MEBIBYTES,
            _ -> checkState(in.read(buffer.clear()) == buffer.capacity()));
      }
      row("read 4 KiB", FILES, i -> checkState(Files.readAllBytes(file(i)).length == 4096));
      row(
          "read 4 KiB, cached",
          4 * FILES,
          i -> checkState(Files.readAllBytes(file(i % 100)).length == 4096));
      row("stat, cached", 10 * FILES, i -> checkState(Files.size(file(i % 100)) == 4096));
      row("delete", FILES, i -> Files.delete(file(i)));
    }

    private Path file(int index) {
      return root.resolve("file-" + index);
    }

    /** The time includes making everything durable. */
    private void row(String name, int count, Operation operation) throws IOException {
      long began = System.nanoTime();
      for (int i = 0; i < count; i++) {
        operation.run(i);
      }
      try (FileChannel all = FileChannel.open(root)) {
        all.force(true);
      }
      System.out.printf(
          Locale.ROOT,
          "%-6s %-24s %9.0f per second%n",
          label,
          name,
          count * 1e9 / (System.nanoTime() - began));
    }
  }
}
