package dev.trivet.installer.commands;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.installer.deployment.Drivers;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.Server;
import dev.trivet.proto.api.ClusterStatusResponse;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class OldReleasesTest {
  private static final Image OLD = new Image("trivet:0.4.0", "sha256:" + "4".repeat(64));
  private static final Image NODES = new Image("trivet:0.6.0", "sha256:" + "6".repeat(64));
  private static final Image NEXT = new Image("trivet:0.7.0", "sha256:" + "7".repeat(64));
  private static final Server SERVER = new Server("10.0.0.2", null);
  private static final Map<Server, String> READY = Map.of(SERVER, Drivers.READY);

  @Test
  void anOlderNodeMustFirstBeUpgradedTo060() {
    assertThatThrownBy(() -> OldReleases.requireSupportedLevel(cluster(8, 9, 9, 8)))
        .hasMessageContainingAll("nothing was changed", "swarm upgrade --image trivet:0.6.0");
  }

  @Test
  void anUpgradeTo060MustFirstBeFinalized() {
    assertThatThrownBy(() -> OldReleases.requireSupportedLevel(cluster(8, 9, 9, 9)))
        .hasMessageContaining("finalize-upgrade");
  }

  @Test
  void aFinalizedClusterPassesAlsoIfAMemberReportsNothing() {
    assertThatCode(() -> OldReleases.requireSupportedLevel(cluster(9, 9, 10, 0)))
        .doesNotThrowAnyException();
  }

  @Test
  void driversOfAnotherImageAreFirstBroughtToThatOfTheNodes() {
    assertThatThrownBy(() -> OldReleases.requireCurrentMounts(NODES, OLD, NEXT, READY))
        .hasMessageContainingAll("trivet:0.4.0", "--image " + NODES.reference());
    assertThatCode(
            () -> {
              OldReleases.requireCurrentMounts(NODES, OLD, NODES, READY);
              OldReleases.requireCurrentMounts(NODES, NODES, NEXT, READY);
              OldReleases.requireCurrentMounts(NODES, NEXT, NEXT, READY);
            })
        .doesNotThrowAnyException();
  }

  @Test
  void aDriverThatItsAgentCouldNotReplaceIsNamed() {
    Map<Server, String> drivers = Map.of(SERVER, Drivers.OUTDATED);

    assertThatThrownBy(() -> OldReleases.requireCurrentMounts(NODES, NODES, NEXT, drivers))
        .hasMessageContainingAll("10.0.0.2", "drain");
  }

  private static ClusterStatusResponse cluster(int level, int... highestOfMembers) {
    ClusterStatusResponse.Builder status =
        ClusterStatusResponse.newBuilder().setFeatureLevel(level);
    for (int highest : highestOfMembers) {
      status.addMembersBuilder().setMaxFeatureLevel(highest);
    }
    return status.build();
  }
}
