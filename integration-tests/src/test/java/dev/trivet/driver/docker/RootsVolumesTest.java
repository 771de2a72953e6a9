package dev.trivet.driver.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.Json;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.local.CommandRun;
import dev.trivet.local.TestClients;
import dev.trivet.node.InProcessCluster;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Which of root's volumes a real driver can use. Each user's password is its name. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RootsVolumesTest {
  private Path directory;
  private InProcessCluster cluster;
  private TrivetClient root;
  private VolumePlugin driver;

  @BeforeAll
  void start(@TempDir Path temporary) throws IOException {
    directory = temporary;
    cluster = new InProcessCluster(directory, 1);
    cluster.awaitStart("n1");
    try (TrivetClient anonymous = TestClients.connect(List.of(cluster.endpoint()))) {
      await()
          .ignoreExceptions()
          .until(() -> anonymous.cluster().status().getFeatureLevel() == FeatureLevel.HIGHEST);
      List.of("root", "volumes", "alice").forEach(user -> anonymous.access().addUser(user, user));
      anonymous.access().grantRole("root", "root");
      anonymous.access().addRole("volume-driver");
      anonymous.access().grantRole("alice", "volume-creator");
      anonymous.access().enable();
    }
    root = connect("root");
    driver =
        VolumePlugin.start(
            new DriverPaths(directory.resolve("p.sock"), directory.resolve("mounts")),
            connect("volumes"),
            LostServers.DEFAULT_LIMIT,
            false);
  }

  @BeforeEach
  void markTheDriver() {
    root.access().grantRole("volumes", "volume-driver");
  }

  @AfterAll
  void stop() {
    driver.close();
    root.close();
    cluster.close();
  }

  @Test
  void whatRootCreatesClonesOrRestoresIsUsable() {
    String repository = " --repo " + directory.resolve("backups");

    assertThat(run("root", "volume create shop").out()).contains("owner volumes");
    run("root", "volume snapshot create shop monday");
    run("root", "volume clone shop@monday shop-clone");
    run("root", "backup create --no-encryption" + repository);
    run("root", "backup restore --volume shop --as shop-restored" + repository);

    assertThat(List.of("shop", "shop-clone", "shop-restored")).map(this::error).containsOnly("");
  }

  @Test
  void dataThatTheDriverMayNotReadStaysClosedAndItsErrorNamesTheRemedy() {
    run("alice", "volume create diary");
    run("root", "volume clone diary diary-clone");
    run("root", "volume create vault --owner root");
    run("root", "volume create diary --if-absent --owner volumes");

    for (String volume : List.of("diary", "diary-clone", "vault")) {
      assertThat(error(volume)).contains("'trivet volume update " + volume + " --owner USER'");
    }

    run("root", "volume update diary --owner volumes");
    run("root", "volume clone vault vault-clone --owner volumes");
    assertThat(List.of("diary", "vault-clone")).map(this::error).containsOnly("");
  }

  @Test
  void withoutExactlyOneDriverRootKeepsItsVolumes() {
    root.access().grantRole("alice", "volume-driver");
    assertThat(run("root", "volume create of-two").out()).contains("owner root");

    root.access().revokeRole("alice", "volume-driver");
    root.access().revokeRole("volumes", "volume-driver");
    assertThat(run("root", "volume create of-none").out()).contains("owner root");

    markTheDriver();
    assertThat(error("of-none")).contains("permission denied", "--owner");
  }

  @Test
  void anOwnerThatCannotBeSetCreatesNothing() {
    assertThat(run("root", "volume create orphan --owner nobody").err()).contains("unknown user");
    assertThat(run("alice", "volume create orphan --owner volumes").code()).isEqualTo(6);

    assertThat(run("root", "volume ls").out()).contains("VOLUME").doesNotContain("orphan");
  }

  /** Docker calls Create before each use of a volume. It must not make one here. */
  private String error(String volume) {
    var _ = root.volumes().get(volume);
    try (Daemon plugin = new Daemon(new DaemonAddress.Unix(directory.resolve("p.sock")))) {
      return plugin
          .send("POST", "/VolumeDriver.Create", Json.object().put("Name", volume))
          .json()
          .text("Err");
    }
  }

  private TrivetClient connect(String user) {
    return TrivetClient.builder(List.of(cluster.endpoint()))
        .user(user, user)
        .deadline(Duration.ofMinutes(1))
        .connect();
  }

  private CommandRun run(String user, String command) {
    return CommandRun.of(
        "%s --timeout=60 --endpoints=%s --user=%3$s:%3$s"
            .formatted(command, cluster.endpoint(), user)
            .split(" ", -1));
  }
}
