package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestClients;
import dev.trivet.proto.etcd.PutRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes whose disks are filled through a mounted volume. */
@Timeout(value = 400, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class FullDisksIT {
  private static final long MIB = 1 << 20;

  /** With the default reserve, this leaves about 150 MiB for volumes. */
  private static final long DISK_BYTES = 620 * MIB;

  private final Path directory;
  private final List<Path> disks = new ArrayList<>();

  FullDisksIT(@TempDir Path directory) {
    this.directory = directory;
  }

  @BeforeEach
  void requireRoot() throws IOException {
    MountableMachine.require();
  }

  @AfterEach
  void unmountDisks() throws IOException {
    try (Shell shell = new Shell()) {
      disks.forEach(disk -> shell.run("umount -l '" + disk + "'"));
    }
  }

  @Test
  void writeFailsNodesStayUpAndDeletingFreesTheSpace() throws Exception {
    try (Shell shell = new Shell();
        LocalCluster cluster = LocalCluster.at(directory, 3, List.of("-XX:TieredStopAtLevel=1"))) {
      for (NodeProcess node : cluster.nodes()) {
        Path disk = Files.createDirectory(directory.resolve(node.name()));
        shell.run("mount -t tmpfs -o size=" + DISK_BYTES + " tmpfs '" + disk + "'");
        disks.add(disk);
      }
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(3));
      try (TrivetClient client = TestClients.connect(cluster.endpoints())) {
        client.volumes().create("v", 0, false);
        Path at = Files.createDirectory(directory.resolve("at"));
        try (VolumeMount _ = VolumeMount.open(client, "v", at, "test", Duration.ofSeconds(15))) {
          assertThat(at.toFile().getUsableSpace()).isBetween(50 * MIB, DISK_BYTES);

          long accepted = fill(at.resolve("big"));

          assertThat(accepted).isGreaterThan(50 * MIB);
          assertThat(client.volumes().get("v").getUsedBytes()).isEqualTo(accepted);
          assertThat(cluster.nodes()).allMatch(NodeProcess::isRunning);
          client.keys().put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());

          Files.delete(at.resolve("big"));
          await()
              .atMost(Duration.ofMinutes(3))
              .pollInterval(Duration.ofSeconds(1))
              .until(() -> at.toFile().getUsableSpace() > 50 * MIB);
          Files.write(at.resolve("next"), new byte[1 << 20]);
        }
      }
    }
  }

  /** Writes until that fails, then syncs, which must succeed. Returns the accepted bytes. */
  private static long fill(Path file) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      assertThatThrownBy(
              () -> {
                while (channel.position() < DISK_BYTES) {
                  channel.write(ByteBuffer.allocate(1 << 20));
                }
              })
          .hasMessageContaining("No space left on device");
      channel.force(true);
      return channel.position();
    }
  }
}
