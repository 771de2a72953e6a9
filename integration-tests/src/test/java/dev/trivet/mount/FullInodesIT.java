package dev.trivet.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.TestClients;
import dev.trivet.node.InProcessCluster;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.etcd.PutRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node on a file system with ample bytes and few inodes. */
@Tag("system")
final class FullInodesIT {
  private static final int INODES = 640;

  @TempDir Path disk;

  @Test
  void blobsAreRejectedKeysStillWorkAndMoreInodesEndIt() throws Exception {
    MountableMachine.require();
    try (Shell shell = new Shell()) {
      shell.run("mount -t tmpfs -o size=4g,nr_inodes=" + INODES + " tmpfs '" + disk + "'");
      try (InProcessCluster cluster = new InProcessCluster(disk, 1);
          TrivetClient client = TestClients.connect(List.of(cluster.endpoint()))) {
        cluster.awaitStart("n1");
        client.blobs().ensureBucket("bucket");

        assertThatThrownBy(() -> put(client, INODES))
            .isInstanceOfSatisfying(
                TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NO_SPACE));

        ClusterStatusResponse status = client.cluster().status();
        assertThat(status.getMembers(0).getDiskTotalInodes()).isEqualTo(INODES);
        assertThat(status.getMembers(0).getDiskFreeInodes()).isBetween(20L, 100L);
        assertThat(status.getVerdict().toString()).contains("is full", "running out of inodes");
        client.keys().put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build());

        shell.run("mount -o remount,nr_inodes=10000 '" + disk + "'");
        await().ignoreException(TrivetException.class).untilAsserted(() -> put(client, 1));
      } finally {
        shell.run("umount -l '" + disk + "'");
      }
    }
  }

  private static void put(TrivetClient client, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      client.blobs().put("bucket", "k" + i, () -> new ByteArrayInputStream(new byte[70_000]));
    }
  }
}
