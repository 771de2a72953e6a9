package dev.trivet.nio;

import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.TestClients;
import dev.trivet.proto.api.CreateVolumeRequest;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.lucene.index.CheckIndex;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.Term;
import org.apache.lucene.store.NIOFSDirectory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Libraries that take a {@code Path}, in an unprivileged process, through crashes. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class LuceneIT {
  private static final String QUICK_START = "-XX:TieredStopAtLevel=1";
  private static final String JARS =
      "{grpc,netty,protobuf,proto,guava,failureaccess,gson,perfmark,slf4j}-*.jar";

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyCommitSurvivesTheLeaderAndTheProgram(boolean isShared) throws Exception {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    install();
    try (LocalCluster cluster =
            LocalCluster.at(directory.resolve("nodes"), 3, List.of(QUICK_START));
        TrivetClient client = TestClients.connect(cluster.endpoints())) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(2));
      var _ =
          client
              .volumes()
              .create(
                  CreateVolumeRequest.newBuilder().setName("search").setShared(isShared).build());
      // With a second mount, the program has to follow the protocol of shared volumes.
      try (FileSystem _ = isShared ? TrivetFileSystems.open(client, "search") : null) {
        indexUntilKilled(cluster, client);
      }

      try (FileSystem volume = TrivetFileSystems.open(client, "search", Map.of("wait", "2m"))) {
        // On a shared volume, the program's lock lasts until its lease has lapsed.
        try (FileChannel lock = FileChannel.open(volume.getPath("/index/write.lock"), WRITE)) {
          lock.lock().release();
        }
        verify(volume.getPath("/"));
      }
      Path mountpoint = directory.resolve("mounted");
      try (MountProcess mount =
          MountProcess.start(cluster, "search", mountpoint, directory.resolve("mount.log"))) {
        mount.awaitMounted();
        verify(mountpoint);
      }
    }
  }

  @Test
  void aPausedProgramIsFenced() throws Exception {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    install();
    try (LocalCluster cluster =
            LocalCluster.at(directory.resolve("nodes"), 1, List.of(QUICK_START));
        TrivetClient client = TestClients.connect(cluster.endpoints())) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(2));
      var _ = client.volumes().create("search", 0, false);
      Process program = startProgram(cluster);
      try {
        awaitCommits(program, 2);
        signal(program, "STOP");
        try (FileSystem next = TrivetFileSystems.open(client, "search", Map.of("wait", "2m"))) {
          signal(program, "CONT");

          assertThat(program.waitFor()).isEqualTo(1);
          assertThat(log()).contains("the session has ended");
          verify(next.getPath("/"));
        }
      } finally {
        program.destroyForcibly().waitFor();
      }
    }
  }

  private static void signal(Process program, String name) throws Exception {
    assertThat(
            new ProcessBuilder("sh", "-c", "kill -" + name + " " + program.pid()).start().waitFor())
        .isZero();
  }

  /** Copies the program to where any user can read it. */
  private void install() throws Exception {
    for (String module : List.of("proto", "client/library", "client/files", "client/nio")) {
      Process copy =
          new ProcessBuilder("cp", "-r", "../" + module + "/target/classes", directory.toString())
              .start();
      assertThat(copy.waitFor()).as(module).isZero();
    }
    Path lib = Files.createDirectory(directory.resolve("lib"));
    try (DirectoryStream<Path> jars =
        Files.newDirectoryStream(Path.of("../deploy/target/trivet/lib"), JARS)) {
      for (Path jar : jars) {
        Files.copy(jar, lib.resolve(jar.getFileName()));
      }
    }
    Files.copy(
        Path.of(Term.class.getProtectionDomain().getCodeSource().getLocation().toURI()),
        lib.resolve("lucene.jar"));
    Files.copy(Path.of("src/test/resources/nio/Indexer.java"), directory.resolve("Indexer.java"));
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path each : all.toList()) {
        Files.setAttribute(each, "unix:mode", 0755);
      }
    }
  }

  private Process startProgram(LocalCluster cluster) throws IOException {
    return new ProcessBuilder(
            "setpriv",
            "--reuid=65534",
            "--regid=65534",
            "--clear-groups",
            System.getProperty("java.home") + "/bin/java",
            QUICK_START,
            "-Xmx64m",
            "-Djdk.virtualThreadScheduler.maxPoolSize=1",
            "-cp",
            "classes:lib/*",
            "Indexer.java",
            "trivet://" + String.join(",", cluster.endpoints()) + "/search")
        .directory(directory.toFile())
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("program.log").toFile())
        .start();
  }

  private void indexUntilKilled(LocalCluster cluster, TrivetClient client) throws Exception {
    Process program = startProgram(cluster);
    try {
      awaitCommits(program, 5);
      String leader = client.cluster().status().getLeader();
      cluster.nodes().stream()
          .filter(node -> node.name().equals(leader))
          .findAny()
          .orElseThrow()
          .kill();
      awaitCommits(program, commits() + 15);
      assertThat(log()).contains("Java 25 as nobody");
    } finally {
      program.destroyForcibly().waitFor();
    }
  }

  private void awaitCommits(Process program, long count) throws IOException {
    await().atMost(Duration.ofMinutes(3)).until(() -> !program.isAlive() || commits() >= count);
    assertThat(program.isAlive()).as(log()).isTrue();
  }

  private String log() throws IOException {
    return Files.readString(directory.resolve("program.log"));
  }

  private long commits() throws IOException {
    return log().lines().filter(line -> line.startsWith("committed")).count();
  }

  private void verify(Path root) throws IOException {
    try (NIOFSDirectory index = new NIOFSDirectory(root.resolve("index"));
        CheckIndex check = new CheckIndex(index);
        DirectoryReader reader = DirectoryReader.open(index)) {
      assertThat(check.checkIndex().clean).isTrue();
      for (int batch = 0; batch < commits(); batch++) {
        assertThat(reader.docFreq(new Term("batch", Integer.toString(batch))))
            .as("batch %d", batch)
            .isEqualTo(200);
        try (FileSystem zip = FileSystems.newFileSystem(root.resolve(batch + ".zip"))) {
          assertThat(Files.readString(zip.getPath("batch"))).isEqualTo("batch " + batch);
        }
      }
    }
  }
}
