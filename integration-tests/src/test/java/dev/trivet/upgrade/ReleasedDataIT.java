package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.environment.JournalCounters;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.session.SessionGrant;
import dev.trivet.common.ServedLevel;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.CommandRun;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.api.FinalizeUpgradeResponse;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.upgrade.LevelSevenData.Stage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** This version opens the data directories, backups and standbys that the releases wrote. */
@Tag("system")
final class ReleasedDataIT {
  @TempDir private Path directory;

  @Test
  void aDataDirectoryOfLevelZeroIsReadableBeforeAndAfterFinalizing() throws Exception {
    try (Nodes nodes = Fixture.unpack(Release.V0_1, directory)) {
      nodes.start(Fixture.NODE, Version.current());
      nodes.awaitReady();

      SampleData.verify(nodes.endpoints());
      try (TrivetClient root = SampleData.root(nodes.endpoints())) {
        assertOldMountIsRejected(root);
        assertFinalized(root, Release.V0_1);
      }
      SampleData.verify(nodes.endpoints());
      nodes.restart(Fixture.NODE, Version.current());

      SampleData.verify(nodes.endpoints());
      try (TrivetClient root = SampleData.root(nodes.endpoints())) {
        assertThat(root.cluster().status().getFeatureLevel()).isEqualTo(FeatureLevel.HIGHEST);
      }
    }
  }

  @Test
  void aDataDirectoryOfLevelTwoIsReadableBeforeAndAfterFinalizing() throws Exception {
    try (Nodes nodes = Fixture.unpack(Release.V0_2, directory)) {
      nodes.start(Fixture.NODE, Version.current());
      nodes.awaitReady();
      verifyLevelTwo(nodes);

      try (TrivetClient root = SampleData.root(nodes.endpoints())) {
        assertFinalized(root, Release.V0_2);
      }

      nodes.restart(Fixture.NODE, Version.current());
      verifyLevelTwo(nodes);
    }
  }

  @Test
  void aDataDirectoryWithAnOpenJournalKeepsEveryFsync() throws Exception {
    try (Nodes nodes = Fixture.unpack(Release.V0_3, directory)) {
      nodes.start(Fixture.NODE, Version.current());
      List<String> repository = Fixture.unpackRepository(Release.V0_3, directory);
      nodes.awaitReady();
      verifyLevelSix(nodes);
      assertReplayed();

      try (TrivetClient root = SampleData.root(nodes.endpoints())) {
        assertFinalized(root, Release.V0_3);
      }

      nodes.restart(Fixture.NODE, Version.current());
      verifyLevelSix(nodes);
      // The new backup raises the repository from format 1, and the release's backup stays intact.
      run(nodes, repository, "backup", "create");
      run(nodes, repository, "backup", "verify");
      run(nodes, repository, "backup", "create", "--keep", "1");
      run(nodes, repository, "backup", "verify");
    }
  }

  @Test
  void aDataDirectoryKeepsItsPackedBlobsAndTheFsyncsOfEveryDelegatedMount() throws Exception {
    try (Nodes nodes = Fixture.unpack(Release.V0_4, directory)) {
      nodes.start(Fixture.NODE, Version.current());
      List<String> repository = Fixture.unpackRepository(Release.V0_4, directory);
      nodes.awaitReady();
      verifyLevelSeven(nodes, Stage.CRASH);
      LevelSevenData.verifyPack(nodes.endpoints());
      assertReplayed();

      try (TrivetClient root = SampleData.root(nodes.endpoints())) {
        assertFinalized(root, Release.V0_4);
      }

      nodes.restart(Fixture.NODE, Version.current());
      verifyLevelSeven(nodes, Stage.CRASH);
      // The new backup shares the release's packs.
      run(nodes, repository, "backup", "create", "--keep", "1");
      run(nodes, repository, "backup", "verify");
    }
  }

  @ParameterizedTest
  @EnumSource(from = "V0_5")
  void aDataDirectoryKeepsItsRecordsAndContinuesItsRepository(Release release) throws Exception {
    try (Nodes nodes = Fixture.unpack(release, directory)) {
      nodes.start(Fixture.NODE, Version.current());
      List<String> repository = Fixture.unpackRepository(release, directory);
      nodes.awaitReady();
      verifyRecords(nodes, release);
      assertReplayed();

      try (TrivetClient root = SampleData.root(nodes.endpoints())) {
        assertFinalized(root, release);
      }

      nodes.restart(Fixture.NODE, Version.current());
      verifyRecords(nodes, release);
      // The new backup shares the release's fragments.
      run(nodes, repository, "backup", "create", "--keep", "1");
      run(nodes, repository, "backup", "verify");
    }
  }

  @ParameterizedTest
  @EnumSource(names = "V0_1", mode = EnumSource.Mode.EXCLUDE)
  void aBackupIsRestoredToANewCluster(Release release) throws Exception {
    try (Nodes nodes = new Nodes(directory, Map.of(Fixture.NODE, NodeProcess.Addresses.free()))) {
      nodes.start(Fixture.NODE, Version.current());
      List<String> restore = new ArrayList<>(List.of("backup", "restore"));
      restore.addAll(List.of("--endpoints", nodes.endpoints().getFirst()));
      List<String> repository = Fixture.unpackRepository(release, directory);
      restore.addAll(repository);
      nodes.awaitReady();

      CommandRun run = CommandRun.of(restore.toArray(String[]::new));

      assertThat(run.code()).as(run.toString()).isZero();
      verifyLevelTwo(nodes);
      switch (release) {
        case V0_1, V0_2 -> {}
        case V0_3 -> LevelSixData.verifyVolume(nodes.endpoints(), LevelSixData.SAVED_FILE);
        case V0_4 -> LevelSevenData.verify(nodes.endpoints(), Stage.LAST_BACKUP);
        case V0_5, V0_6, V0_7 -> {
          LevelSevenData.verify(nodes.endpoints(), Stage.LAST_BACKUP);
          LevelEightData.verifyVolume(nodes.endpoints());
          SampleStack.verify(run(nodes, repository, "backup", "definitions", "-o", "json"));
          run(nodes, repository, "backup", "definitions", "--restore-webhooks");
          LevelEightData.verifyWebhook(nodes.endpoints());
        }
      }
      if (release.compareTo(Release.V0_7) >= 0) {
        LevelTenData.verifyRestored(nodes.endpoints());
      }
    }
  }

  @ParameterizedTest
  @EnumSource(from = "V0_4")
  void aStandbyFollowsTheNextBackupAndIsPromoted(Release release) throws Exception {
    try (Nodes nodes = Fixture.unpackStandby(release, directory)) {
      nodes.start(Fixture.STANDBY, Version.current());
      List<String> repository = Fixture.unpackRepository(release, directory);
      nodes.awaitReady();
      verifyLevelSeven(nodes, Stage.FIRST_BACKUP);

      run(nodes, repository, "standby", "follow", "--once");
      verifyLevelSeven(nodes, Stage.LAST_BACKUP);

      try (TrivetClient root = SampleData.root(nodes.endpoints())) {
        ByteString key = ByteString.copyFromUtf8("promoted");
        assertThatThrownBy(() -> root.keys().put(key, key))
            .isInstanceOfSatisfying(
                TrivetException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.STANDBY));
        assertFinalized(root, release);
        run(nodes, List.of(), "standby", "promote");
        var _ = root.keys().put(key, key);
      }
      verifyLevelSeven(nodes, Stage.LAST_BACKUP);
      if (release != Release.V0_4) {
        LevelEightData.verifyVolume(nodes.endpoints());
      }
    }
  }

  /** A node raises a level below that of 0.6.0 before it serves. */
  private static void assertFinalized(TrivetClient root, Release release) {
    FinalizeUpgradeResponse response = Upgrades.finalizeUpgrade(root);
    assertThat(response.getPreviousLevel())
        .isEqualTo(Math.max(release.featureLevel, ServedLevel.LOWEST));
    assertThat(response.getFeatureLevel()).isEqualTo(FeatureLevel.HIGHEST);
  }

  /** Sends what the mounts of 0.2.0 to 0.4.0 send. */
  private static void assertOldMountIsRejected(TrivetClient root) {
    OpenSessionRequest request =
        SessionGrant.request(SampleData.VOLUME, "old", Duration.ofMinutes(1))
            .setCanShare(true)
            .build();
    assertThatThrownBy(
            () -> SessionGrant.open(root.channel(), request, Duration.ZERO, System::nanoTime))
        .hasMessageContaining("this mount is too old");
  }

  /** The journals of a crashed release are replayed at the level that the node has raised. */
  private static void assertReplayed() throws IOException {
    assertThat(JournalCounters.at(Fixture.ADDRESSES.client()).replayedEntries())
        .as("entries that only the journals held")
        .isPositive();
  }

  /** Returns the output of a command, which must succeed. */
  private static String run(Nodes nodes, List<String> options, String... command) {
    CommandRun run =
        CommandRun.of(Fixture.asRoot(nodes.endpoints(), options, command).toArray(String[]::new));
    assertThat(run.code()).as(run.toString()).isZero();
    return run.out();
  }

  private static void verifyRecords(Nodes nodes, Release release) throws IOException {
    verifyLevelSeven(nodes, Stage.CRASH);
    LevelEightData.verifyVolume(nodes.endpoints());
    LevelEightData.verifyWebhook(nodes.endpoints());
    LevelEightData.verifyRecords(nodes.endpoints());
    if (release.compareTo(Release.V0_7) >= 0) {
      LevelTenData.verify(nodes.endpoints());
    }
  }

  private static void verifyLevelSeven(Nodes nodes, Stage stage) throws IOException {
    verifyLevelTwo(nodes);
    LevelSevenData.verify(nodes.endpoints(), stage);
  }

  private static void verifyLevelTwo(Nodes nodes) throws IOException {
    SampleData.verifyAsRoot(nodes.endpoints());
    LevelTwoData.verify(nodes.endpoints());
  }

  private static void verifyLevelSix(Nodes nodes) throws IOException {
    verifyLevelTwo(nodes);
    LevelSixData.verifySettings(nodes.endpoints());
    LevelSixData.verifyVolume(nodes.endpoints(), LevelSixData.SAVED_FILE, LevelSixData.OPEN_FILE);
  }
}
