package dev.trivet.driver.docker.spares;

import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the service to which a volume with spares belongs. Another one that mounts it, such as a
 * backup tool, would otherwise wait as a spare too, and win the volume at some update.
 */
final class VolumeOwner {
  private VolumeOwner() {}

  /**
   * Prefers a service that writes, then the one with the most replicas, then the oldest. Jobs and
   * stopped services own nothing.
   */
  static Optional<Service> of(String volume, List<Service> services) {
    return services.stream()
        .filter(
            service -> replicasOf(service) > 0 && mountsOf(service, volume).findAny().isPresent())
        .max(
            Comparator.comparing((Service service) ->
                    mountsOf(service, volume).anyMatch(mount -> !mount.isReadOnly()))
                .thenComparingLong(VolumeOwner::replicasOf)
                .thenComparing(Service::createdAt, Comparator.reverseOrder()));
  }

  private static long replicasOf(Service service) {
    return service.spec().isGlobal() ? 2 : service.spec().replicas();
  }

  private static Stream<MountSpec> mountsOf(Service service, String volume) {
    return service.container().mounts().stream()
        .filter(mount -> mount.isVolume() && mount.source().equals(volume));
  }
}
