package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.chaos.environment.JournalCounters;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.CommandRun;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.api.FinalizeUpgradeResponse;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** This version opens the data directories and backups that the releases wrote. */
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
        Upgrades.assertLevelZero(root);
        FinalizeUpgradeResponse response = Upgrades.finalizeUpgrade(root);
        assertThat(response.getPreviousLevel()).isZero();
        assertThat(response.getFeatureLevel()).isEqualTo(FeatureLevel.HIGHEST);
        Upgrades.updateVolume(root);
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
        FinalizeUpgradeResponse response = Upgrades.finalizeUpgrade(root);
        assertThat(response.getPreviousLevel()).isEqualTo(FeatureLevel.EXTENDED_STORAGE);
        assertThat(response.getFeatureLevel()).isEqualTo(FeatureLevel.HIGHEST);
      }

      nodes.restart(Fixture.NODE, Version.current());
      verifyLevelTwo(nodes);
    }
  }

  @Test
  void aDataDirectoryWithAnOpenJournalKeepsEveryFsync() throws Exception {
    try (Nodes nodes = Fixture.unpack(Release.V0_3, directory)) {
      nodes.start(Fixture.NODE, Version.current());
      nodes.awaitReady();
      verifyLevelSix(nodes);
      assertThat(JournalCounters.at(Fixture.ADDRESSES.client()).replayedEntries())
          .as("entries that only the journal held")
          .isPositive();

      try (TrivetClient root = SampleData.root(nodes.endpoints())) {
        FinalizeUpgradeResponse response = Upgrades.finalizeUpgrade(root);
        assertThat(response.getPreviousLevel()).isEqualTo(FeatureLevel.LAYOUT);
        assertThat(response.getFeatureLevel()).isEqualTo(FeatureLevel.HIGHEST);
      }

      nodes.restart(Fixture.NODE, Version.current());
      verifyLevelSix(nodes);
    }
  }

  @ParameterizedTest
  @EnumSource(names = "V0_1", mode = EnumSource.Mode.EXCLUDE)
  void aBackupIsRestoredToANewCluster(Release release) throws Exception {
    try (Nodes nodes = new Nodes(directory, Map.of(Fixture.NODE, NodeProcess.Addresses.free()))) {
      nodes.start(Fixture.NODE, Version.current());
      List<String> restore = new ArrayList<>(List.of("backup", "restore"));
      restore.addAll(List.of("--endpoints", nodes.endpoints().getFirst()));
      restore.addAll(Fixture.unpackRepository(release, directory));
      nodes.awaitReady();

      CommandRun run = CommandRun.of(restore.toArray(String[]::new));

      assertThat(run.code()).as(run.toString()).isZero();
      verifyLevelTwo(nodes);
      if (release.featureLevel >= FeatureLevel.LAYOUT) {
        LevelSixData.verifyVolume(nodes.endpoints(), LevelSixData.SAVED_FILE);
      }
    }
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
