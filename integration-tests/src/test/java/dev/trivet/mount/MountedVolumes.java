package dev.trivet.mount;

import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.TestClients;
import dev.trivet.mount.kernel.Mounts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes that are processes of their own, and for each test a volume and a place for it. */
@Timeout(value = 240, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class MountedVolumes {
  static final Duration READY = Duration.ofMinutes(3);
  static final Duration TIME_TO_LIVE = Duration.ofSeconds(15);
  static final Duration SHORT_LIFE = Duration.ofSeconds(4);

  @TempDir static Path folder;
  static LocalCluster cluster;
  static TrivetClient client;

  String volume = "";
  Path directory = folder;

  @BeforeAll
  static void startCluster() throws IOException, InterruptedException {
    MountableMachine.require();
    cluster = LocalCluster.at(folder, 3, List.of());
    cluster.startAll();
    cluster.awaitReady(READY);
    client = TestClients.connect(cluster.endpoints());
  }

  @AfterAll
  static void stopCluster() {
    TestClients.close(client, cluster);
  }

  @BeforeEach
  void createVolume(TestInfo test) throws IOException {
    volume = test.getTestMethod().orElseThrow().getName();
    directory = Files.createDirectory(folder.resolve("at-" + volume));
    client.volumes().create(volume, 0, false);
  }

  @AfterEach
  void detach() throws IOException {
    Mounts.below(folder).forEach(Mounts::detach);
  }

  VolumeMount mount() {
    return mount(directory);
  }

  VolumeMount mount(Path at) {
    return VolumeMount.open(client, volume, at, "test", TIME_TO_LIVE);
  }

  static boolean isRefusal(Throwable thrown, ErrorCode code) {
    return thrown instanceof TrivetException refusal && refusal.code() == code;
  }

  static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static void write(Path file, String text) {
    try {
      Files.writeString(file, text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
