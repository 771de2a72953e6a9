package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import dev.trivet.chaos.environment.JournalCounters;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.session.SessionGrant;
import dev.trivet.common.ServedLevel;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.MountProcess;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.layout.MemberShare;
import dev.trivet.proto.log.ClusterSettings;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Three nodes move from a release to this version, back, and forward again, under load. */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class RollingUpgradeIT {
  private static final List<String> NAMES = List.of("n1", "n2", "n3");

  /** The store format is 3 at feature level 0, and one more for each level. */
  private static final int BASE_FORMAT = 3;

  private static final int NEWEST_FORMAT = BASE_FORMAT + FeatureLevel.HIGHEST;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @Test
  void anOlderReleaseIsUpgradedWithAStopAndOnlySo() throws Exception {
    Version released = Version.released(Release.V0_5, directory);
    Version current = Version.current();
    try (Nodes nodes = newNodes()) {
      startAll(nodes, released);
      SampleData.write(nodes.endpoints());

      nodes.stop("n1");
      nodes.start("n1", current);
      await().atMost(Nodes.LIMIT).until(() -> !nodes.get("n1").isRunning());
      assertThat(nodes.log("n1")).contains("runs a version before 0.6.0");
      nodes.start("n1", released);
      nodes.awaitReady();
      SampleData.verifyAsRoot(nodes.endpoints());

      for (String name : NAMES) {
        assertThat(nodes.get(name).stop()).isZero();
      }
      // A lost server does not hold the upgrade up.
      nodes.start("n1", current);
      nodes.start("n2", current);
      await().atMost(Nodes.LIMIT).until(nodes.get("n1")::isReady);
      nodes.start("n3", current);
      nodes.awaitReady();

      for (String endpoint : nodes.endpoints()) {
        SampleData.verifyAsRoot(List.of(endpoint));
      }
      try (TrivetClient root = connect(nodes, "n3")) {
        assertThat(Upgrades.finalizeUpgrade(root).getPreviousLevel()).isEqualTo(ServedLevel.LOWEST);
      }
    }
  }

  /** The first node of this version finalizes the earlier upgrade, and can still go back. */
  @Test
  void anUpgradeWorksAlthoughTheOneBeforeWasNeverFinalized() throws Exception {
    Version released = Version.released(Release.V0_6, directory);
    try (Nodes nodes = newNodes()) {
      nodes.bootstrapAt(Release.V0_5.featureLevel);
      startAll(nodes, released);
      SampleData.write(nodes.endpoints());
      try (Load load = new Load(nodes.endpoints());
          TrivetClient root = connect(nodes, "n2")) {
        load.awaitProgress();
        assertThatThrownBy(root.cluster()::requireSupported)
            .hasMessageContaining("at feature level 8");
        OpenSessionRequest mount =
            SessionGrant.request("other", "test", Duration.ofSeconds(3)).build();
        var _ = root.volumes().create("other", 0, false);
        assertThatThrownBy(
                () -> SessionGrant.open(root.channel(), mount, Nodes.LIMIT, System::nanoTime))
            .hasMessageContaining("at feature level 8");

        nodes.restart("n1", Version.current());
        load.awaitProgress();
        nodes.restart("n1", released);
        load.awaitProgress();
        load.stop();

        assertThat(root.cluster().status().getFeatureLevel()).isEqualTo(ServedLevel.LOWEST);
        for (String endpoint : nodes.endpoints()) {
          SampleData.verifyAsRoot(List.of(endpoint));
          load.verify(List.of(endpoint));
        }
      }
      nodes.assertAllRunning();
    }
  }

  /**
   * RocksDB encodes the index of a file differently if its keys are evenly spaced, as these are.
   */
  @ParameterizedTest
  @EnumSource(from = "V0_6")
  void aReleaseReadsTheStoreFilesOfThisVersion(Release release) throws Exception {
    Version released = Version.released(release, directory);
    ByteString prefix = ByteString.copyFromUtf8("many/");
    ByteString value = ByteString.copyFromUtf8("v".repeat(1000));
    int count = 2000;
    try (Nodes nodes = newNodes()) {
      startAll(nodes, released);
      SampleData.write(nodes.endpoints());
      nodes.restart("n1", Version.current());
      try (TrivetClient root = connect(nodes, "n1")) {
        for (int i = 0; i < count; i++) {
          var _ = root.keys().put(prefix.concat(ByteString.copyFrom(Ints.toByteArray(i))), value);
        }
      }

      nodes.restart("n1", released);

      try (TrivetClient root = connect(nodes, "n1")) {
        assertThat(root.keys().prefix(prefix, count).getKvsList())
            .hasSize(count)
            .allMatch(each -> each.getValue().equals(value));
      }
      nodes.assertAllRunning();
    }
  }

  @ParameterizedTest
  @EnumSource(from = "V0_6")
  void anUpgradeLosesNothingAndStopsNoNode(Release release) throws Exception {
    Version released = Version.released(release, directory);
    Version current = Version.current();
    try (Nodes nodes = newNodes()) {
      startAll(nodes, released);
      SampleData.write(nodes.endpoints());
      LevelTwoData.write(nodes.endpoints());
      try (Load load = new Load(nodes.endpoints());
          TrivetClient root = connect(nodes, "n1")) {
        load.awaitProgress();
        nodes.restart("n1", current);
        for (String leader : List.of("n2", "n1")) {
          makeLeader(root, leader);
          load.awaitProgress();
          Upgrades.assertRejected(() -> Upgrades.finalizeUpgrade(root), ErrorCode.MEMBER_TOO_OLD);
        }
        nodes.restart("n1", released);
        load.awaitProgress();

        restartAll(nodes, load, current);
        try (TrivetClient upgraded = connect(nodes, "n1")) {
          assertThat(Upgrades.finalizeUpgrade(upgraded).getPreviousLevel())
              .isEqualTo(release.featureLevel);
        }
        load.awaitProgress();
        checkNoDowngrade(nodes, released, "formats up to " + (BASE_FORMAT + release.featureLevel));
        load.awaitProgress();

        load.stop();
        for (String endpoint : nodes.endpoints()) {
          SampleData.verifyAsRoot(List.of(endpoint));
          LevelTwoData.verify(List.of(endpoint));
          load.verify(List.of(endpoint));
        }
      }
      nodes.assertAllRunning();
    }
  }

  @Test
  void pgbenchHasNoFailedCommitOnAnOldOrANewMountDuringAnUpgrade() throws Exception {
    Release release = Release.V0_7;
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    var _ = ForeignProgram.PSQL.require();
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    Version released = Version.released(release, directory);
    Version current = Version.current();
    try (Nodes nodes = newNodes();
        TrivetClient client =
            TrivetClient.builder(nodes.endpoints()).deadline(Nodes.LIMIT).connect();
        PgbenchDatabase onOldMount = new PgbenchDatabase("old", nodes.endpoints(), directory);
        PgbenchDatabase onNewMount = new PgbenchDatabase("new", nodes.endpoints(), directory)) {
      startAll(nodes, released);
      await()
          .atMost(Nodes.LIMIT)
          .until(() -> client.cluster().status().getFeatureLevel() == release.featureLevel);
      var _ = client.volumes().create("old", 0, false);
      onOldMount.create(released);
      var _ = client.volumes().clone("old", "new");
      onNewMount.recover(current);
      onOldMount.startPgbench();
      onNewMount.startPgbench();
      awaitProgress(onOldMount, onNewMount);

      for (String name : NAMES) {
        nodes.restart(name, current);
        awaitProgress(onOldMount, onNewMount);
        makeLeader(client, name);
        awaitProgress(onOldMount, onNewMount);
      }
      for (String endpoint : nodes.endpoints()) {

        await("appends before finalizing").until(() -> JournalCounters.at(endpoint).appends() > 0);
      }

      assertThat(client.settings().finalizeUpgrade().getFeatureLevel())
          .isEqualTo(FeatureLevel.HIGHEST);
      for (String endpoint : nodes.endpoints()) {
        await("the new mount uses the journal at " + endpoint)
            .pollInterval(Duration.ofMillis(500))
            .atMost(Duration.ofMinutes(1))
            .until(() -> JournalCounters.at(endpoint).appends() >= 100);
      }
      awaitProgress(onOldMount, onNewMount);

      long oldCommits = onOldMount.finishPgbench();
      onOldMount.crash();
      long newCommits = onNewMount.finishPgbench();
      onNewMount.crash();
      // Swapped, so that the release's mount must see what was left in a journal.
      onNewMount.recover(released);
      onOldMount.recover(current);
      onNewMount.assertHolds(newCommits);
      onOldMount.assertHolds(oldCommits);
      nodes.assertAllRunning();
    }
  }

  @Test
  void aGrownClusterHealsWithMixedVersionsAndIsFinalizedWithoutItsLostMember() throws Exception {
    Version released = Version.released(Release.V0_7, directory);
    try (Nodes nodes = newNodes();
        Nodes added = new Nodes(directory, Map.of("n4", NodeProcess.Addresses.free()));
        TrivetClient root = SampleData.root(nodes.endpoints())) {
      startAll(nodes, released);
      added.startJoining("n4", released, nodes);
      SampleData.write(nodes.endpoints());
      await()
          .ignoreException(TrivetException.class)
          .until(() -> root.cluster().addStorage("n4", "").getMembersCount() == 4);
      nodes.restart("n1", Version.current());
      makeLeader(root, "n1");
      awaitPartitions(root, 192, 192, 192, 192);

      added.get("n4").kill();
      var _ = root.settings().change(ClusterSettings.newBuilder().setHealAfterMillis(5000).build());
      awaitPartitions(root, 256, 256, 256, 0);
      var _ = root.settings().change(ClusterSettings.newBuilder().setHealAfterMillis(0).build());
      nodes.restart("n2", Version.current());
      nodes.restart("n3", Version.current());

      await()
          .ignoreException(TrivetException.class)
          .until(() -> root.settings().finalizeUpgrade().getFeatureLevel() == FeatureLevel.HIGHEST);
      SampleData.verifyAsRoot(nodes.endpoints());
      nodes.assertAllRunning();
    }
  }

  private static void awaitPartitions(TrivetClient root, Integer... expected) {
    await()
        .atMost(Nodes.LIMIT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() ->
            assertThat(root.cluster().status().getLayout().getMembersList())
                .map(MemberShare::getPartitions)
                .containsExactly(expected));
  }

  private static void awaitProgress(PgbenchDatabase... databases) throws IOException {
    for (PgbenchDatabase database : databases) {
      database.awaitProgress();
    }
  }

  private Nodes newNodes() {
    Map<String, NodeProcess.Addresses> addresses = new TreeMap<>();
    NAMES.forEach(name -> addresses.put(name, NodeProcess.Addresses.free()));
    return new Nodes(directory, addresses);
  }

  private static void startAll(Nodes nodes, Version version) throws Exception {
    for (String name : NAMES) {
      nodes.start(name, version);
    }
    nodes.awaitReady();
  }

  /** After finalizing, the release rejects the data directory and leaves it usable. */
  private static void checkNoDowngrade(Nodes nodes, Version released, String readable)
      throws Exception {
    nodes.stop("n3");
    nodes.start("n3", released);
    await().atMost(Nodes.LIMIT).until(() -> !nodes.get("n3").isRunning());
    assertThat(nodes.get("n3").awaitEnd()).isEqualTo(ErrorCode.DATA_TOO_NEW.exitCode());
    // A release looks at the tables before the format.
    assertThat(nodes.log("n3"))
        .containsAnyOf(
            "has format " + NEWEST_FORMAT + ", this version reads " + readable,
            "has tables that this version does not know");
    nodes.start("n3", Version.current());
    nodes.awaitReady();
  }

  static void makeLeader(TrivetClient root, String name) {
    await()
        .atMost(Nodes.LIMIT)
        .ignoreException(TrivetException.class)
        .until(() -> {
          if (root.cluster().status().getLeader().equals(name)) {
            return true;
          }
          var _ = root.cluster().transferLeader(name);
          return false;
        });
  }

  private static void restartAll(Nodes nodes, Load load, Version version)
      throws IOException, InterruptedException {
    for (String name : NAMES) {
      nodes.restart(name, version);
      load.awaitProgress();
    }
  }

  private static TrivetClient connect(Nodes nodes, String name) {
    return SampleData.root(List.of(nodes.get(name).endpoint()));
  }
}
