package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Daemon;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.deployment.SwarmSession;
import java.util.List;
import java.util.Map;

/** Gets a stack's images to the servers, so that a failover need not wait for them. */
final class Images {
  private Images() {}

  /**
   * Copies the images that only this server has.
   *
   * @param images their ids, by their new names
   */
  static void copy(SwarmSession session, List<Server> servers, Map<String, String> images) {
    images.forEach((name, id) -> {
      int colon = name.lastIndexOf(':');
      String query =
          "repo=%s&tag=%s".formatted(name.substring(0, colon), name.substring(colon + 1));
      session.manager().require("POST", "/images/" + id + "/tag?" + query, null);
      for (Server server : servers) {
        Daemon daemon = session.daemonOf(server);
        if (!daemon.hasImage(name)) {
          session
              .progress()
              .change(
                  "copy %s to %s".formatted(name, server),
                  () -> session.manager().transferImage(name, daemon));
        }
      }
    });
  }

  /** Swarm can also pull an image when it is needed, so a failure is only a warning. */
  static void pull(SwarmSession session, List<Server> servers, List<String> images) {
    for (Server server : servers) {
      for (String image : images) {
        try {
          Daemon daemon = session.daemonOf(server);
          if (!daemon.hasImage(image)) {
            session
                .progress()
                .change("pull %s on %s".formatted(image, server), () -> daemon.pull(image));
          }
        } catch (TrivetException e) {
          session
              .progress()
              .say(
                  "warning: a failover to %s must first pull %s: %s"
                      .formatted(server, image, e.getMessage()));
        }
      }
    }
  }
}
