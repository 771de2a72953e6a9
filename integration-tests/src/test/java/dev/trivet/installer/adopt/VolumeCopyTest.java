package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.archive.DirectoryMirror;
import dev.trivet.archive.VolumeArchives;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.Program;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.node.InProcessCluster;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("system")
final class VolumeCopyTest {
  private static final String FILES =
      """
      mkdir dir empty
      echo one >dir/file
      touch -d @1000000000.5 dir/file
      ln dir/file hard
      ln -s nowhere link
      mkfifo pipe
      truncate -s 3M sparse && echo end >>sparse
      touch "$(printf 'odd \\377\\nname')"
      """;

  /** Each is followed by a pass. They change one file each, or a few together. */
  private static final List<String> CHANGES =
      List.of(
          "head -c 9M /dev/urandom >large",
          "echo two >dir/file; touch -d @1000000000.5 dir/file",
          "truncate -s 5000001 large",
          "truncate -s 20M large; echo end >>large",
          "fallocate -p -o 8192 -l 1M large",
          "head -c 9M /dev/urandom | dd of=large conv=notrunc status=none",
          "mv large swapped; mv sparse large; mv swapped sparse",
          "mv dir moved",
          "rm hard; echo own >hard",
          "ln -f hard moved/file; ln hard empty/third",
          "cp -p --remove-destination empty/third hard; echo more >>hard",
          "rm -r moved; echo file >moved; rm link; mkdir -p link/deep; touch link/deep/x",
          "mv link other; mv empty link; mv other empty",
          "rm -r empty pipe; ln -s hard pipe; chmod 600 hard; chmod 711 link",
          "truncate -s 0 large sparse");

  /**
   * A clock at which no change is recent, so that a pass reads only what it knows to have changed.
   */
  private static final InstantSource LATER =
      InstantSource.offset(InstantSource.system(), Duration.ofDays(1));

  @Test
  void aCopyEqualsItsDirectoryUntilThatChanges(@TempDir Path directory) throws IOException {
    Path source = Files.createDirectory(directory.resolve("source"));
    shell(source, FILES);
    try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1);
        TrivetClient client =
            TrivetClient.builder(List.of(cluster.endpoint()))
                .deadline(Duration.ofSeconds(30))
                .connect();
        ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      socket.bind(UnixDomainSocketAddress.of(source.resolve("socket")));
      VolumeCopy copy =
          new VolumeCopy(
              client, new Tar(), new Steps(System.out::println, Duration.ofMinutes(1), false));

      var _ = client.volumes().create("copy", 0, false);
      try (Archives.Mirror mirror = new Tar().mirror(client, "copy", source)) {
        var _ = copy.copy(mirror, source, true);
      }

      assertThat(copy.compare(source, "copy")).isEmpty();
      for (String change :
          List.of(
              "echo two >dir/file; touch -d @1000000000.5 dir/file",
              "touch dir/new",
              "rm pipe; touch other",
              "chmod 711 empty",
              "ln -sf elsewhere link",
              "cp -p --remove-destination dir/file hard")) {
        shell(directory, "rm -rf changed; cp -a source changed");
        assertThat(copy.compare(directory.resolve("changed"), "copy")).isEmpty();
        shell(directory.resolve("changed"), change);
        assertThat(copy.compare(directory.resolve("changed"), "copy")).as(change).isPresent();
      }
    }
  }

  @Test
  void eachPassSendsOnlyTheBlocksThatHaveChanged(@TempDir Path directory) throws IOException {
    Path source = Files.createDirectory(directory.resolve("source"));
    shell(source, FILES);
    try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1);
        TrivetClient client =
            TrivetClient.builder(List.of(cluster.endpoint()))
                .deadline(Duration.ofSeconds(30))
                .connect()) {
      VolumeCopy copy =
          new VolumeCopy(client, new Tar(), new Steps(_ -> {}, Duration.ofMinutes(1), false));
      var _ = client.volumes().create("copy", 0, false);
      try (Archives.Mirror mirror = new Tar().mirror(client, "copy", source)) {
        for (String change : CHANGES) {
          // The change time has the resolution of the kernel's tick.
          shell(source, "sleep 0.02; " + change);
          var _ = mirror.copy(true);
          assertThat(copy.compare(source, "copy")).as(change).isEmpty();
        }
        shell(source, "head -c 9M /dev/urandom >large; sleep 0.02");
        assertThat(mirror.copy(false)).isEqualTo(9 << 20);

        shell(
            source,
            "for at in 1 5000000; do printf 1234567890 | dd of=large bs=1 seek=$at conv=notrunc status=none; done");
        assertThat(mirror.copy(false)).isEqualTo(8192);
        shell(source, "mv large large.1; : >large");
        assertThat(mirror.copy(true)).isZero();
      }
      shell(source, "echo more >>large.1; rm hard");
      try (Archives.Mirror resumed = new Tar().mirror(client, "copy", source)) {
        assertThat(resumed.copy(true)).isEqualTo(5);
      }
      assertThat(copy.compare(source, "copy")).isEmpty();
    }
  }

  @Test
  void aDirectoryIsCopiedWhileItChangesButNotInTheLastPass(@TempDir Path directory)
      throws IOException {
    Path source = Files.createDirectory(directory.resolve("source"));
    String churn =
        "while [ ! -e ../stop ]; do mkdir -p d/e; head -c 300000 /dev/urandom >d/e/f; ln d/e/f d/g; echo >>log; rm -rf old; mv d old; done";
    try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1);
        TrivetClient client =
            TrivetClient.builder(List.of(cluster.endpoint()))
                .deadline(Duration.ofSeconds(30))
                .connect();
        Program writer = Program.start(List.of("sh", "-c", churn), source, Map.of())) {
      var _ = client.volumes().create("copy", 0, false);
      try (DirectoryMirror mirror =
          new DirectoryMirror(client, "copy", source, InstantSource.system())) {
        for (int pass = 0; pass < 10; pass++) {
          var _ = mirror.copy(false);
        }
        await()
            .untilAsserted(() ->
                assertThatThrownBy(() -> mirror.copy(true))
                    .hasMessageContaining("stop whatever writes"));

        Files.createFile(directory.resolve("stop"));
        var _ = writer.awaitExit();
        var _ = mirror.copy(true);
      }
      assertThat(
              new VolumeCopy(client, new Tar(), new Steps(_ -> {}, Duration.ofMinutes(1), false))
                  .compare(source, "copy"))
          .isEmpty();
    }
  }

  /** Each is mounted inside the directory. A sync does not make tmpfs notice a store. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "mount -t tmpfs tmpfs source/db",
        "truncate -s 16M disk; mkfs.ext4 -q disk; mount -o loop disk source/db"
      })
  void storesIntoAMappedFileAreCopiedFromEveryFileSystem(String mount, @TempDir Path directory)
      throws IOException {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    Path source = directory.resolve("source");
    shell(directory, "mkdir -p source/db; " + mount);
    try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1);
        TrivetClient client =
            TrivetClient.builder(List.of(cluster.endpoint()))
                .deadline(Duration.ofSeconds(30))
                .connect();
        Arena arena = Arena.ofConfined();
        FileChannel file =
            FileChannel.open(
                source.resolve("db/count"),
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE)) {
      var _ = client.volumes().create("copy", 0, false);
      MemorySegment page = file.map(FileChannel.MapMode.READ_WRITE, 0, 4096, arena);
      try (Archives.Mirror mirror = new Tar().mirror(client, "copy", source)) {
        page.fill((byte) 1);
        var _ = mirror.copy(false);
        page.fill((byte) 2);

        assertThat(mirror.copy(true)).isEqualTo(4096);
      }
    } finally {
      shell(directory, "umount source/db");
    }
  }

  @Test
  void aFileThatWasAHardLinkKeepsItsOwnContent(@TempDir Path directory) throws IOException {
    Path source = Files.createDirectory(directory.resolve("source"));
    shell(source, "echo monday >report; ln report report.monday");

    try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1);
        TrivetClient client =
            TrivetClient.builder(List.of(cluster.endpoint()))
                .deadline(Duration.ofSeconds(30))
                .connect()) {
      var _ = client.volumes().create("copy", 0, false);
      try (DirectoryMirror mirror = new DirectoryMirror(client, "copy", source, LATER)) {
        var _ = mirror.copy(false);
        shell(source, "sleep 0.02; rm report; echo tuesday >report");
        var _ = mirror.copy(false, () -> shell(source, "rm report"));
        shell(source, "echo wednesday >report");
        var _ = mirror.copy(true);
      }

      assertThat(
              new VolumeCopy(client, new Tar(), new Steps(_ -> {}, Duration.ofMinutes(1), false))
                  .compare(source, "copy"))
          .isEmpty();
    }
  }

  @Test
  void aFileThatWasHiddenWhileItWasDueIsReadLater(@TempDir Path directory) throws IOException {
    Path source = Files.createDirectory(directory.resolve("source"));
    shell(source, "mkdir dir; echo old >dir/file");
    try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1);
        TrivetClient client =
            TrivetClient.builder(List.of(cluster.endpoint()))
                .deadline(Duration.ofSeconds(30))
                .connect()) {
      var _ = client.volumes().create("copy", 0, false);
      try (DirectoryMirror mirror = new DirectoryMirror(client, "copy", source, LATER)) {
        var _ = mirror.copy(false);
        shell(source, "sleep 0.02; echo new >dir/file");
        var _ = mirror.copy(false, () -> shell(source, "mv dir hidden"));
        shell(source, "mv hidden dir");

        assertThat(mirror.copy(true)).isEqualTo(4);
      }
    }
  }

  @Test
  void aStaleCopyIsUpdatedUnlessTheStackMayHaveWrittenToIt(@TempDir Path directory)
      throws IOException {
    Path source = Files.createDirectory(directory.resolve("source"));
    Plan.Volume volume = new Plan.Volume("data", source, true, false, Set.of("app"));
    try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1);
        TrivetClient client =
            TrivetClient.builder(List.of(cluster.endpoint()))
                .deadline(Duration.ofSeconds(30))
                .connect();
        NewVolumes volumes =
            new NewVolumes(client, new Tar(), new Steps(_ -> {}, Duration.ofMinutes(1), false))) {
      client.access().addUser("volumes", "password");
      volumes.copy(volume);
      volumes.finish(volume, "volumes");
      assertThat(client.volumes().get("data").getSharing()).isEqualTo(Sharing.SHARING_DELEGATED);
      volumes.requireUnused(volume);

      shell(source, "echo new >file");

      assertThatThrownBy(() -> volumes.requireUnused(volume))
          .hasMessageContaining("may have written");
      volumes.copy(volume);
      volumes.finish(volume, "volumes");
      volumes.requireUnused(volume);
      assertThat(client.volumes().get("data").getSharing()).isEqualTo(Sharing.SHARING_DELEGATED);
    }
  }

  @Test
  void dataThatDoesNotFitIsRejectedButHolesNeedNoRoom(@TempDir Path directory) throws IOException {
    Path source = Files.createDirectory(directory.resolve("source"));
    Plan.Volume volume = new Plan.Volume("data", source, false, false, Set.of("app"));
    try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1);
        TrivetClient client =
            TrivetClient.builder(List.of(cluster.endpoint()))
                .deadline(Duration.ofSeconds(30))
                .connect()) {
      NewVolumes volumes =
          new NewVolumes(
              client, new Tar(), new Steps(System.out::println, Duration.ofMinutes(1), false));
      ClusterSpace space =
          ClusterSpace.newBuilder().setTotalBytes(9 << 20).setAvailableBytes(1 << 20).build();
      shell(source, "truncate -s 5M sparse");
      volumes.requireRoom(List.of(volume), space);

      shell(source, "head -c 2M /dev/urandom >full; sync full");

      assertThatThrownBy(() -> volumes.requireRoom(List.of(volume), space))
          .hasMessageContaining("needs 2.0 MiB, and the cluster has room for 1.0 MiB");
    }
  }

  private static void shell(Path directory, String script) {
    Program.Result result = Program.run(List.of("sh", "-ec", script), directory, Map.of());
    assertThat(result.isOk()).as(result.errors()).isTrue();
  }

  private static final class Tar implements Archives {
    @Override
    public Mirror mirror(TrivetClient client, String volume, Path directory) {
      DirectoryMirror mirror = new DirectoryMirror(client, volume, directory, LATER);
      return new Mirror() {
        @Override
        public long copy(boolean isLast) throws IOException {
          return mirror.copy(isLast);
        }

        @Override
        public long readBytes() {
          return mirror.readBytes();
        }

        @Override
        public void close() {
          mirror.close();
        }
      };
    }

    @Override
    public boolean skipsUnchangedFiles(Path directory) throws IOException {
      return DirectoryMirror.skipsUnchangedFiles(directory);
    }

    @Override
    public long exportVolume(TrivetClient client, String volume, OutputStream tar)
        throws IOException {
      return VolumeArchives.write(client, volume, _ -> false, tar, System.out::println)
          .getEntries();
    }
  }
}
