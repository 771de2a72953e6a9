package dev.trivet.installer.commands;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.Service;

/** Recognizes the services of which only one replica runs, while the others wait as spares. */
public final class SpareServices {
  private SpareServices() {}

  public static boolean hasSpares(Daemon manager, Service service) {
    return service.container().mounts().stream()
        .filter(mount -> mount.isVolume() && mount.source().matches("[\\w.-]+"))
        .map(mount -> new DockerApi(manager).findVolume(mount.source()))
        .anyMatch(volume -> volume != null && "true".equals(volume.status().get("spares")));
  }
}
