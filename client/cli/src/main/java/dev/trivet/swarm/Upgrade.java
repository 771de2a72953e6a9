package dev.trivet.swarm;

import dev.trivet.errors.TrivetException;
import dev.trivet.swarm.docker.Service;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * {@code trivet swarm upgrade}: the nodes one at a time, then the drivers, then the feature level.
 * Only the image changes, so whatever the operator has set on the services stays.
 */
public final class Upgrade {
  private Upgrade() {}

  /**
   * Upgrades the deployment, or goes back to an older image before the upgrade was finalized.
   *
   * @param imageName empty for the default
   * @return the cluster's feature level afterwards
   */
  public static int run(Session session, String imageName, boolean finalizes) {
    Progress progress = session.progress();
    Deployment deployment = Deployment.require(session);
    HelperTask.removeAbandoned(session);
    Image image = Image.resolve(session.manager(), imageName);
    Image previous = previous(deployment, image);
    try (ClusterConnection cluster =
        new ClusterConnection(session, deployment.hosts(), Credentials.read(session, deployment))) {
      Nodes nodes = new Nodes(session, cluster);
      nodes.awaitLogin();
      new Preflight(session, image).require(deployment.usableServers(), List.of());
      Consumer<Service> change = service -> service.setImage(image.name(), image.reference());
      try {
        nodes.roll("with " + image, change);
        if (deployment.agent() != null) {
          progress.change(
              "update the volume drivers", () -> session.swarm().update(Deployment.AGENT, change));
          new Drivers(session).await(_ -> true);
        }
      } catch (TrivetException e) {
        throw e.code()
            .exception(
                "the upgrade stopped: %s. Run it again to continue, or go back with 'trivet swarm upgrade --no-finalize --image %s'"
                    .formatted(e.getMessage(), previous.reference()),
                e);
      }
      if (finalizes) {
        nodes.awaitHealthy(Deployment.NUMBERS);
        progress.say("finalize the upgrade");
        return cluster.client().settings().finalizeUpgrade().getFeatureLevel();
      }
      return cluster.status().getFeatureLevel();
    }
  }

  /** After an interruption, some services have the new image already. */
  private static Image previous(Deployment deployment, Image next) {
    return Stream.concat(
            deployment.nodes().values().stream(), Stream.ofNullable(deployment.agent()))
        .map(Image::of)
        .filter(image -> !image.reference().equals(next.reference()))
        .findFirst()
        .orElse(next);
  }
}
