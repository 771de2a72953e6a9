package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.TrivetClient;
import dev.trivet.proto.api.FinalizeUpgradeResponse;
import dev.trivet.state.cluster.FeatureLevel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** This version opens a data directory that the released version wrote. */
final class ReleasedDataIT {
  @TempDir private Path directory;

  @Test
  void everythingIsReadableBeforeAndAfterFinalizing() throws Exception {
    try (Nodes nodes = Fixture.unpack(directory)) {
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
}
