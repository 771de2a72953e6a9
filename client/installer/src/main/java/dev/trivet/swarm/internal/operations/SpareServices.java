package dev.trivet.swarm.internal.operations;

import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.Service;

/** Recognizes the services of which only one replica runs, while the others wait as spares. */
public final class SpareServices {
  private SpareServices() {}

  public static boolean hasSpares(Daemon manager, Service service) {
    return service.container().list("Mounts").stream()
        .filter(
            mount ->
                mount.text("Type").equals("volume") && mount.text("Source").matches("[\\w.-]+"))
        .map(mount -> manager.find("/volumes/" + mount.text("Source")))
        .anyMatch(volume -> volume != null && volume.text("Status", "spares").equals("true"));
  }
}
