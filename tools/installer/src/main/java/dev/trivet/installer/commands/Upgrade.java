package dev.trivet.installer.commands;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Drivers;
import dev.trivet.installer.deployment.HelperTask;
import dev.trivet.installer.deployment.HostPrograms;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.Nodes;
import dev.trivet.installer.deployment.Preflight;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.proto.api.ClusterStatusResponse;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * {@code trivet swarm upgrade}: the swarm's heartbeat, the nodes one at a time, then the drivers
 * and the backup and standby services, then the servers' scripts and the feature level. Whatever
 * the operator has set on the services stays.
 */
public final class Upgrade {
  /** The highest feature level of 0.7, whose drivers admit one writer to an exclusive volume. */
  private static final int ONE_WRITER_LEVEL = 10;

  private Upgrade() {}

  /**
   * Upgrades the deployment, or goes back to an older image before the upgrade was finalized.
   *
   * @param imageName empty for the default
   * @return the cluster's feature level afterwards
   */
  public static int run(SwarmSession session, String imageName, boolean finalizes) {
    Steps progress = session.progress();
    Deployment deployment = Deployment.require(session);
    HelperTask.removeAbandoned(session);
    Image next =
        Image.resolve(
            session.manager(),
            imageName.isBlank() && Image.isWrapped() ? deployedName(deployment) : imageName);
    Image previous = previous(deployment, next);

    try (ClusterConnection cluster = new ClusterConnection(session, deployment)) {
      Nodes nodes = new Nodes(session, cluster);
      nodes.awaitLogin();
      ClusterStatusResponse status = cluster.status();
      OldReleases.requireSupportedLevel(status);
      // Once a node is upgraded, the command must be able to continue or to go back.
      Service agent = deployment.agent();
      if (agent != null
          && status.getMembersList().stream()
              .allMatch(member -> member.getMaxFeatureLevel() < ONE_WRITER_LEVEL)) {
        OldReleases.requireCurrentMounts(
            Image.of(deployment.anyNode()), Image.of(agent), next, new Drivers(session).states());
        SecondWriters.requireNone(session.swarm().services(), cluster.client().volumes().list());
      }
      Preflight preflight = new Preflight(session, next);
      preflight.require(deployment.usableServers(), List.of());
      Image image = preflight.retain(deployment.usableServers());
      Heartbeat.raise(session);
      Consumer<ServiceEditor> change = service -> service.setImage(image.name(), image.reference());
      try {
        nodes.roll("with " + image, change.andThen(Deployment::keepInsecure));
        if (agent != null) {
          progress.change(
              "update the volume drivers", () -> session.swarm().update(Deployment.AGENT, change));
          new Drivers(session).await(_ -> true);
        }
        session.repositoryServices().update(change);
      } catch (TrivetException e) {
        throw e.code()
            .exception(
                "the upgrade stopped: %s. Run it again to continue, or go back with 'trivet swarm upgrade --no-finalize --image %s'"
                    .formatted(e.getMessage(), previous.reference()),
                e);
      }
      HostPrograms programs = new HostPrograms(session, image);
      programs.installWrapper();
      programs.updateFirewalls(deployment.usableServers());
      if (finalizes) {
        nodes.awaitHealthy(deployment.numbers());
        progress.say("finalize the upgrade");
        return cluster.client().settings().finalizeUpgrade().getFeatureLevel();
      }
      return cluster.status().getFeatureLevel();
    }
  }

  /**
   * The wrapper's own image is the deployed one, so its default is a newer build under the same
   * name.
   */
  private static String deployedName(Deployment deployment) {
    if (deployment.nodes().values().stream().map(Service::imageName).distinct().count() > 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the nodes run different images; name the one to use with --image");
    }
    return deployment.anyNode().imageName();
  }

  /** After an interruption, some services have the new image already. */
  private static Image previous(Deployment deployment, Image next) {
    return Stream.concat(
            deployment.nodes().values().stream(), Stream.ofNullable(deployment.agent()))
        .map(Image::of)
        .filter(image -> !image.isSame(next))
        .findFirst()
        .orElse(next);
  }
}
