package dev.trivet.swarm.internal.adopt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.archive.VolumeExport;
import dev.trivet.archive.VolumeImport;
import dev.trivet.client.TrivetClient;
import dev.trivet.node.InProcessCluster;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.log.Sharing;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.swarm.internal.Steps;
import dev.trivet.swarm.internal.compose.Program;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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

      copy.copy(source, "copy");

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
  void aStaleCopyGoesToTheTrashUnlessTheStackMayHaveWrittenToIt(@TempDir Path directory)
      throws IOException {
    Path source = Files.createDirectory(directory.resolve("source"));
    Plan.Volume volume = new Plan.Volume("data", source, true, false, Set.of("app"));
    try (InProcessCluster cluster = new InProcessCluster(directory.resolve("cluster"), 1);
        TrivetClient client =
            TrivetClient.builder(List.of(cluster.endpoint()))
                .deadline(Duration.ofSeconds(30))
                .connect()) {
      client.access().addUser("volumes", "password");
      NewVolumes volumes =
          new NewVolumes(
              client, new Tar(), new Steps(System.out::println, Duration.ofMinutes(1), false));
      volumes.fill(volume, false, "volumes");
      VolumeRecord first = client.volumes().get("data");
      assertThat(first.getSharing()).isEqualTo(Sharing.SHARING_DELEGATED);
      volumes.fill(volume, true, "volumes");

      shell(source, "echo new >file");

      assertThatThrownBy(() -> volumes.fill(volume, true, "volumes"))
          .hasMessageContaining("may have written");
      assertThat(client.volumes().get("data").getId()).isEqualTo(first.getId());
      volumes.fill(volume, false, "volumes");
      assertThat(client.volumes().get("data").getUsedBytes()).isPositive();
      assertThat(client.volumes().trash()).map(VolumeRecord::getId).containsExactly(first.getId());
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
    public void importVolume(TrivetClient client, String volume, InputStream tar)
        throws IOException {
      var _ = VolumeImport.read(client, volume, tar, System.out::println);
    }

    @Override
    public long exportVolume(TrivetClient client, String volume, OutputStream tar)
        throws IOException {
      return VolumeExport.write(client, volume, tar, System.out::println).getEntries();
    }
  }
}
