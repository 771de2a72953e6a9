package dev.trivet.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.Cluster;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.api.PutBlobHeader;
import dev.trivet.proto.layout.MemberShare;
import dev.trivet.proto.log.ClusterSettings;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The membership rules of a cluster with a layout, and its backups. */
@Tag("long")
final class StorageMembersIT {
  private static final List<String> FLAGS =
      List.of("-XX:TieredStopAtLevel=1", "-Dtrivet.layout.fenceGraceMillis=500");
  private static final int BLOBS = 30;

  /** Enough for two extents. */
  private static final int FILES = 100;

  @Test
  void membersAreAddedDrainedReplacedAndHealed(@TempDir Path directory) throws Exception {
    try (LocalCluster all = LocalCluster.at(directory, 4, FLAGS);
        LocalCluster initial = LocalCluster.of(all.nodes().subList(0, 3), FLAGS);
        TrivetClient client = TestClients.connect(initial.endpoints());
        TrivetClient atFourth = TestClients.connect(all.endpoints().subList(3, 4))) {
      initial.startAll();
      initial.awaitReady(Duration.ofMinutes(1));
      initial.start(all.nodes().get(3));
      write(client);
      assertThatThrownBy(() -> client.cluster().drain("n1"))
          .hasMessageContaining("add a storage member");
      assertThat(client.cluster().status().hasLayout()).isFalse();

      add(client.cluster(), "n4");
      Cluster cluster = atFourth.cluster();
      importVolume(initial.endpoints().getFirst(), directory);
      awaitRest(cluster, "n1 n2 n3", 192, 192, 192, 192);
      assertThatThrownBy(() -> cluster.promote("n4")).hasMessageContaining("stays a learner");
      assertThatThrownBy(() -> cluster.remove("n4")).hasMessageContaining("cluster drain n4");
      assertThat(putOverHttp(all.endpoints().get(3))).isEqualTo(200);

      run(
          all.endpoints().get(3),
          "backup create --no-encryption --repo " + directory.resolve("repo"));
      drainTheLeaderAndCancel(cluster);
      replaceUnderALeaderThatItDoesNotList(cluster, initial);
      healAndReturn(atFourth, initial);

      restoreAndExport(all.endpoints().get(3), directory);
      for (String bucket : List.of("data", "restored")) {
        for (int i = 0; i < BLOBS; i++) {
          ByteArrayOutputStream read = new ByteArrayOutputStream();
          var _ = atFourth.blobs().get(bucket, "k" + i, read);
          assertThat(read.toByteArray()).isEqualTo(content(i));
        }
      }
      assertThat(all.nodes()).allMatch(NodeProcess::isRunning);
    }
  }

  private static void drainTheLeaderAndCancel(Cluster cluster) {
    var _ = cluster.transferLeader("n1");
    var _ = cluster.drain("n1");
    awaitRest(cluster, "n2 n3 n4", 0, 256, 256, 256);
    assertThatThrownBy(() -> cluster.drain("n2"))
        .hasMessageContaining("three other active members");
    add(cluster, "n1");
    awaitRest(cluster, "n2 n3 n4", 192, 192, 192, 192);
  }

  private static void replaceUnderALeaderThatItDoesNotList(Cluster cluster, LocalCluster initial)
      throws Exception {
    NodeProcess node = initial.nodes().getFirst();
    var _ = cluster.transferLeader("n4");
    node.kill();
    assertThatThrownBy(() -> cluster.addStorage("n1", ""))
        .hasMessageContaining("no node is waiting");
    Files.move(node.directory(), node.directory().resolveSibling("lost"));
    initial.start(node);
    add(cluster, "n1");
    awaitRest(cluster, "n2 n3 n4", 192, 192, 192, 192);
  }

  private static void healAndReturn(TrivetClient client, LocalCluster initial) throws Exception {
    NodeProcess node = initial.nodes().get(1);
    var _ = client.settings().change(ClusterSettings.newBuilder().setHealAfterMillis(5000).build());
    node.kill();
    awaitRest(client.cluster(), "n1 n3 n4", 256, 0, 256, 256);
    initial.start(node);
    awaitRest(client.cluster(), "n1 n3 n4", 192, 192, 192, 192);
  }

  private static void importVolume(String endpoint, Path directory) throws IOException {
    Path archive = directory.resolve("imported.tar");
    try (TarArchiveOutputStream out = new TarArchiveOutputStream(Files.newOutputStream(archive))) {
      for (int i = 0; i < FILES; i++) {
        byte[] bytes = content(i);
        TarArchiveEntry entry = new TarArchiveEntry(Integer.toString(i));
        entry.setSize(bytes.length);
        out.putArchiveEntry(entry);
        out.write(bytes);
        out.closeArchiveEntry();
      }
    }
    run(endpoint, "volume import files " + archive);
  }

  private static void restoreAndExport(String endpoint, Path directory) throws IOException {
    String restore = "backup restore --as restored --repo " + directory.resolve("repo");
    run(endpoint, restore + " --bucket data");
    run(endpoint, restore + " --volume files");
    for (String volume : List.of("files", "restored")) {
      Path archive = directory.resolve(volume + ".tar");
      run(endpoint, "volume export --force " + volume + " " + archive);
      int files = 0;
      try (TarArchiveInputStream in = new TarArchiveInputStream(Files.newInputStream(archive))) {
        for (TarArchiveEntry entry; (entry = in.getNextEntry()) != null; ) {
          if (!entry.isDirectory()) {
            int seed = Integer.parseInt(entry.getName().substring("./".length()));
            assertThat(in.readAllBytes()).isEqualTo(content(seed));
            files++;
          }
        }
      }
      assertThat(files).isEqualTo(FILES);
    }
  }

  private static void run(String endpoint, String command) {
    CommandRun run = CommandRun.of((command + " --endpoints " + endpoint).split(" ", -1));
    assertThat(run.code()).as("%s: %s", command, run.err()).isZero();
  }

  private static void add(Cluster cluster, String name) {
    await()
        .ignoreException(TrivetException.class)
        .until(() -> cluster.addStorage(name, "").getMembersCount() == 4);
  }

  private static void awaitRest(Cluster cluster, String voters, Integer... partitions) {
    await()
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> {
          ClusterStatusResponse status = cluster.status();
          assertThat(status.getLayout().getMembersList())
              .as("%s", status)
              .extracting(MemberShare::getPartitions)
              .containsExactly(partitions);
          assertThat(status.getMembersList())
              .allMatch(member -> member.getMissingExtents() == 0)
              .filteredOn(member -> member.getRole().equals("VOTER"))
              .extracting(MemberStatus::getName)
              .containsExactly(voters.split(" ", -1));
        });
  }

  /** Unlike the Java client, this cannot turn to the leader. */
  private static int putOverHttp(String endpoint) throws Exception {
    HttpRequest put =
        HttpRequest.newBuilder(URI.create("http://" + endpoint + "/v3/kv/put"))
            .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"aw==\"}"))
            .build();
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(put, HttpResponse.BodyHandlers.discarding()).statusCode();
    }
  }

  private static void write(TrivetClient client) throws IOException {
    client.blobs().createBucket("data");
    for (int i = 0; i < BLOBS; i++) {
      var _ =
          client
              .blobs()
              .put(
                  PutBlobHeader.newBuilder().setBucket("data").setKey("k" + i).build(),
                  new ByteArrayInputStream(content(i)));
    }
  }

  private static byte[] content(int seed) {
    byte[] bytes = new byte[100_000];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }
}
