package dev.trivet.manual;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.client.Compares;
import dev.trivet.client.Keys;
import dev.trivet.client.Operations;
import dev.trivet.client.Query;
import dev.trivet.client.TrivetClient;
import dev.trivet.examples.BlobRoundTrip;
import dev.trivet.examples.CompareAndSwap;
import dev.trivet.examples.FencedLock;
import dev.trivet.examples.LeaderElection;
import dev.trivet.examples.LeasedKey;
import dev.trivet.examples.PutAndGet;
import dev.trivet.examples.WatchPrefix;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.MountProcess;
import dev.trivet.local.TestClients;
import dev.trivet.mount.VolumeMount;
import dev.trivet.proto.etcd.TxnResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs each example as its own process, against a real node. */
final class ExamplesIT {
  @TempDir private static Path directory;
  private static LocalCluster cluster;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    cluster = LocalCluster.at(directory, 1, List.of("-XX:TieredStopAtLevel=1"));
    cluster.startAll();
    cluster.awaitReady(Duration.ofMinutes(2));
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void putAndGet() throws Exception {
    assertThat(run(PutAndGet.class))
        .containsExactly(
            "color is blue", "examples/config/color = blue", "examples/config/size = large");
  }

  @Test
  void compareAndSwap() throws Exception {
    assertThat(run(CompareAndSwap.class)).containsExactly("counter is 10");
  }

  @Test
  void watch() throws Exception {
    assertThat(run(WatchPrefix.class))
        .containsExactly("PUT examples/jobs/1", "DELETE examples/jobs/1");
  }

  @Test
  void lease() throws Exception {
    assertThat(run(LeasedKey.class)).containsExactly("registered: true", "registered: false");
  }

  @Test
  void lock() throws Exception {
    assertThat(run(FencedLock.class))
        .containsExactly("written under the lock: true", "written after releasing it: false");
  }

  @Test
  void election() throws Exception {
    assertThat(run(LeaderElection.class)).containsExactly("the leader is 10.0.0.7:5432");
  }

  @Test
  void blob() throws Exception {
    assertThat(run(BlobRoundTrip.class)).containsExactly("hello, blob");
  }

  @Test
  void stringOverloadsAddressTheSameKeysAsTheirUtf8Bytes() {
    try (TrivetClient client = TrivetClient.connect(String.join(",", cluster.endpoints()))) {
      Keys keys = client.keys();
      keys.async().put("größe", "weiß").join();

      TxnResponse response =
          keys.txn()
              .when(
                  Compares.value("größe").equalTo("weiß"),
                  Compares.exists("größe"),
                  Compares.absent("grosse"),
                  Compares.version("größe").equalTo(1L))
              .then(Operations.put("größe/2", "ä"), Operations.delete("größe"))
              .commit();

      assertThat(response.getSucceeded()).isTrue();
      assertThat(keys.async().get("größe").join()).isEmpty();
      assertThat(keys.get(ByteString.copyFromUtf8("größe/2")).orElseThrow().getValue())
          .isEqualTo(ByteString.copyFromUtf8("ä"));
      assertThat(keys.range(Query.range("größe", "größf")).getKvsList())
          .isEqualTo(keys.prefix("grö", 5).getKvsList())
          .hasSize(1);
    }
  }

  @Test
  void aVolumeIsMountedFromJava() throws IOException {
    Assumptions.assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    Path mountpoint = Files.createDirectory(directory.resolve("mount"));
    try (TrivetClient client = TestClients.connect(cluster.endpoints())) {
      MountFromJava.writeGreeting(client, mountpoint);

      assertThat(mountpoint).isEmptyDirectory();
      try (VolumeMount again = VolumeMount.openInProcess(client, "data", mountpoint, "test")) {
        assertThat(again.mountpoint().resolve("greeting")).hasContent("hello");
      }
    }
  }

  private static List<String> run(Class<?> example) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(LocalCluster.java(List.of("-XX:TieredStopAtLevel=1")));
    command.add(example.getName());
    command.addAll(cluster.endpoints());
    Path out = directory.resolve("example.out");
    Path err = directory.resolve("example.err");
    Process process =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("exited").isTrue();
      assertThat(process.exitValue()).as(Files.readString(err)).isZero();
      return Files.readAllLines(out);
    } finally {
      process.destroyForcibly();
    }
  }
}
