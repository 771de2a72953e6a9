package dev.trivet.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestClients;
import dev.trivet.nio.TrivetFileSystems;
import dev.trivet.proto.api.CreateVolumeRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Packages {@code client/examples/spring-boot} outside the checkout, and runs two replicas. */
@Tag("long")
@Tag("exclusive")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
final class SpringBootExampleIT {
  private static final Duration FREEZE = Duration.ofMinutes(1);
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @TempDir private Path directory;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<Replica> replicas = new ArrayList<>();
  private final AtomicInteger uploads = new AtomicInteger();

  @AfterEach
  void stop() throws InterruptedException {
    for (Replica replica : replicas) {
      replica.process.destroyForcibly().waitFor();
    }
    http.shutdownNow();
  }

  @Test
  void noAcknowledgedUploadIsLostThroughAKilledLeaderAFreezeAndSigterm() throws Exception {
    Path project =
        OutsideMaven.copy(Path.of("../client/examples/spring-boot"), directory.resolve("app"));
    new OutsideMaven(directory).run(project, "package");
    TestCertificates pem = new TestCertificates(directory, "ca").sign("node");
    try (LocalCluster cluster = clusterWithTls(pem);
        TrivetClient client =
            TestClients.builder(cluster.endpoints())
                .deadline(LIMIT)
                .trust(pem.authority())
                .connect()) {
      cluster.startAll();
      var _ =
          client
              .volumes()
              .create(CreateVolumeRequest.newBuilder().setName("uploads").setShared(true).build());
      Replica first = new Replica(project, cluster, pem);
      Replica second = new Replica(project, cluster, pem);
      first.startUploads();
      second.startUploads();
      awaitUploads(first, second);

      String leader = client.cluster().status().getLeader();
      cluster.nodes().stream()
          .filter(node -> node.name().equals(leader))
          .findAny()
          .orElseThrow()
          .kill();
      awaitUploads(first, second);

      first.signal("STOP");
      Thread.sleep(FREEZE);
      awaitUploads(second);
      first.signal("CONT");
      awaitUploads(first, second);
      await().until(() -> first.get("/actuator/health").statusCode() == 200);
      assertThat(first.health()).containsPattern("\"reopenings\":[1-9]");
      first.assertServes(second);

      first.terminate();
      awaitUploads(second);
      second.assertServes(first);
      assertThat(second.get("/files/missing").statusCode()).isEqualTo(404);
      second.terminate();

      try (FileSystem volume = TrivetFileSystems.open(client, "uploads")) {
        for (Replica replica : replicas) {
          for (int number : replica.acknowledged) {
            assertThat(volume.getPath("/files/" + number + ".bin"))
                .hasBinaryContent(content(number));
          }
        }
      }
    }
  }

  private LocalCluster clusterWithTls(TestCertificates pem) {
    List<String> environment =
        List.of(
            "env",
            "TRIVET_SERVE_CERT=" + pem.certificate("node"),
            "TRIVET_SERVE_KEY=" + pem.key("node"));
    List<NodeProcess> nodes = new ArrayList<>();
    for (String name : List.of("n1", "n2", "n3")) {
      nodes.add(
          new NodeProcess(
              name, directory.resolve(name), NodeProcess.Addresses.free(), environment));
    }
    return LocalCluster.of(nodes, List.of("-XX:TieredStopAtLevel=1"));
  }

  private static void awaitUploads(Replica... writers) throws IOException {
    for (Replica writer : writers) {
      int wanted = writer.acknowledged.size() + 10;
      await()
          .atMost(LIMIT)
          .until(() -> !writer.process.isAlive() || writer.acknowledged.size() >= wanted);
      assertThat(writer.process.isAlive()).as(Files.readString(writer.log)).isTrue();
    }
  }

  /** Every eighth is too large for the log. */
  private static byte[] content(int number) {
    byte[] bytes = new byte[number % 8 == 0 ? 300_000 : 3_000];
    new Random(number).nextBytes(bytes);
    return bytes;
  }

  private final class Replica {
    final String address = NodeProcess.Addresses.free().client();
    final Queue<Integer> acknowledged = new ConcurrentLinkedQueue<>();
    final Path log = directory.resolve("replica-" + replicas.size() + ".log");
    final Process process;

    private final List<Thread> uploaders = new ArrayList<>();

    Replica(Path project, LocalCluster cluster, TestCertificates pem) throws IOException {
      process =
          new ProcessBuilder(
                  OutsideMaven.java(
                      "-jar",
                      project.resolve("target/uploads.jar").toString(),
                      "--server.address=" + uri("/").getHost(),
                      "--server.port=" + uri("/").getPort(),
                      "--trivet.endpoints=" + String.join(",", cluster.endpoints()),
                      "--trivet.cacert=" + pem.authority()))
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start();
      replicas.add(this);
    }

    private URI uri(String path) {
      return URI.create("http://" + address + path);
    }

    void startUploads() {
      for (int i = 0; i < 2; i++) {
        uploaders.add(Thread.ofPlatform().daemon().start(this::uploadWhileAlive));
      }
    }

    private void uploadWhileAlive() {
      try {
        while (process.isAlive()) {
          int number = uploads.incrementAndGet();
          if (upload(number)) {
            acknowledged.add(number);
          }
          // Limits the data that the minute of the freeze adds.
          Thread.sleep(100);
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }

    private boolean upload(int number) throws InterruptedException {
      HttpRequest request =
          HttpRequest.newBuilder(uri("/uploads/" + number + ".bin"))
              .PUT(HttpRequest.BodyPublishers.ofByteArray(content(number)))
              .build();
      try {
        return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 201;
      } catch (IOException _) {
        return false;
      }
    }

    HttpResponse<byte[]> get(String path) throws IOException, InterruptedException {
      return http.send(
          HttpRequest.newBuilder(uri(path)).build(), HttpResponse.BodyHandlers.ofByteArray());
    }

    String health() throws IOException, InterruptedException {
      return new String(get("/actuator/health").body(), UTF_8);
    }

    void assertServes(Replica writer) throws IOException, InterruptedException {
      for (int number : List.copyOf(writer.acknowledged).reversed().subList(0, 20)) {
        HttpResponse<byte[]> file = get("/files/" + number + ".bin");
        assertThat(file.statusCode()).as("%d.bin", number).isEqualTo(200);
        assertThat(file.body()).isEqualTo(content(number));
      }
    }

    void signal(String name) throws IOException, InterruptedException {
      assertThat(
              new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                  .start()
                  .waitFor())
          .isZero();
    }

    void terminate() throws IOException, InterruptedException {
      process.destroy();
      assertThat(process.waitFor()).as(Files.readString(log)).isEqualTo(143);
      for (Thread uploader : uploaders) {
        uploader.join();
      }
    }
  }
}
