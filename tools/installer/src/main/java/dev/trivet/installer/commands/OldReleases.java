package dev.trivet.installer.commands;

import dev.trivet.common.ServedLevel;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Drivers;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.Server;
import dev.trivet.proto.api.ClusterStatusResponse;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Finds what a release before 0.6.0 has left in a deployment, which a rolling upgrade cannot start
 * from. Each check throws CHECK_FAILED with the next step.
 */
final class OldReleases {
  private OldReleases() {}

  static void requireSupportedLevel(ClusterStatusResponse cluster) {
    if (ServedLevel.isReachedBy(cluster.getFeatureLevel())) {
      return;
    }
    if (cluster.getMembersList().stream()
        .allMatch(member -> ServedLevel.isReachedBy(member.getMaxFeatureLevel()))) {
      throw rejection(
          "the upgrade to 0.6.0 was not finalized. First run 'trivet cluster finalize-upgrade'");
    }
    throw rejection(
        "a rolling upgrade starts from 0.6.0, and not all nodes report that version. First load its image, and run"
            + " 'TRIVET_IMAGE=trivet:0.6.0 trivet swarm upgrade --image trivet:0.6.0'");
  }

  /**
   * The nodes of 0.6.0 do not report a mount's version. But a driver runs the image of its agent,
   * unless that says otherwise.
   *
   * @param drivers as {@link Drivers#states}
   */
  static void requireCurrentMounts(
      Image nodes, Image agent, Image next, Map<Server, String> drivers) {
    if (nodes.isSame(next)) {
      return;
    }
    if (!agent.isSame(nodes) && !agent.isSame(next)) {
      throw rejection(
          ("the volume drivers run %s and not the nodes' image, so their mounts may be older than 0.6.0."
                  + " First run 'trivet swarm upgrade --no-finalize --image %s'")
              .formatted(agent, nodes.reference()));
    }
    List<Server> outdated =
        drivers.keySet().stream()
            .filter(server -> Drivers.OUTDATED.equals(drivers.get(server)))
            .toList();
    if (!outdated.isEmpty()) {
      throw rejection(
          ("an old volume driver still has mounts on %s. First drain each such server with"
                  + " 'docker node update --availability drain', and make it active again")
              .formatted(
                  outdated.stream().map(Server::toString).collect(Collectors.joining(", "))));
    }
  }

  private static TrivetException rejection(String reason) {
    return ErrorCode.CHECK_FAILED.exception("nothing was changed, because " + reason);
  }
}
