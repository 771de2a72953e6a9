package dev.trivet.installer.restore;

import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Deployment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a restore touches.
 *
 * @param paths from the root of the one volume; empty for whole volumes
 * @param users all services that mount one of the volumes, also those of other stacks
 */
record Selection(List<String> volumes, List<String> paths, List<Service> users) {
  static final String STACK_LABEL = "com.docker.stack.namespace";

  /**
   * Resolves the names that the user gave.
   *
   * @param target a service, or else a stack, or else a volume
   * @param wanted only these volumes; empty for all of the target
   * @param existing the cluster's volumes
   */
  static Selection of(
      List<Service> all,
      Set<String> existing,
      String target,
      List<String> wanted,
      List<String> paths) {
    List<Service> services = all.stream().filter(service -> !service.spec().isJob()).toList();
    // A volume that was removed is known only from the user, or from an interrupted restore.
    Set<String> known = new TreeSet<>(existing);
    known.addAll(wanted);
    services.forEach(service ->
        ServiceSuspension.checkpointOf(service)
            .ifPresent(checkpoint -> known.addAll(checkpoint.fields("volumes").keySet())));
    List<Service> named = named(services, target);
    SortedSet<String> volumes = new TreeSet<>();
    named.forEach(service -> volumes.addAll(volumesOf(service.spec(), known)));
    if (named.isEmpty()) {
      named = usersOf(services, Set.of(target), known);
      volumes.add(target);
    }
    if (named.isEmpty()) {
      throw invalid(
          "there is no service or stack '%s', and no service mounts such a volume; see 'docker service ls'"
              .formatted(target));
    }
    if (volumes.isEmpty()) {
      throw invalid(target + " mounts no Trivet volume; if one was removed, name it with --volume");
    }
    for (String volume : wanted) {
      if (!volumes.contains(volume)) {
        throw invalid(
            "%s does not mount the volume '%s', but %s"
                .formatted(target, volume, String.join(", ", volumes)));
      }
    }
    if (!wanted.isEmpty()) {
      volumes.retainAll(wanted);
    }
    List<String> inVolume = new ArrayList<>();
    for (String path : paths) {
      inVolume.add(locate(path, named, volumes, known));
    }
    if (!paths.isEmpty() && volumes.size() != 1) {
      throw invalid("the paths must be in one volume; choose it with --volume");
    }
    return new Selection(List.copyOf(volumes), inVolume, usersOf(services, volumes, known));
  }

  private static List<Service> named(List<Service> services, String name) {
    List<Service> found = services.stream().filter(each -> each.name().equals(name)).toList();
    return !found.isEmpty() || name.isEmpty()
        ? found
        : services.stream().filter(each -> each.spec().label(STACK_LABEL).equals(name)).toList();
  }

  private static List<Service> usersOf(
      List<Service> services, Set<String> volumes, Set<String> known) {
    return services.stream()
        .filter(service -> volumesOf(service.spec(), known).stream().anyMatch(volumes::contains))
        .sorted(Comparator.comparing(Service::name))
        .toList();
  }

  /** The service's Trivet volumes. A template or a mount without a driver needs a known one. */
  static List<String> volumesOf(ServiceSpec service, Set<String> known) {
    return service.container().mounts().stream()
        .flatMap(mount -> volumesOf(service, mount, known).stream())
        .toList();
  }

  private static List<String> volumesOf(ServiceSpec service, MountSpec mount, Set<String> known) {
    String driver = mount.driver();
    String name = mount.source().replaceAll("\\{\\{ *\\.Service\\.Name *}}", service.name());
    if (!mount.isVolume()
        || name.isEmpty()
        || !(driver.isEmpty() || driver.equals(Deployment.DRIVER))) {
      return List.of();
    }
    if (!name.contains("{{")) {
      return !driver.isEmpty() || known.contains(name) ? List.of(name) : List.of();
    }
    String pattern =
        Stream.of(name.split("\\{\\{ *\\.Task\\.Slot *}}", -1))
            .map(part ->
                Stream.of(part.split("\\{\\{.*?}}", -1))
                    .map(Pattern::quote)
                    .collect(Collectors.joining(".+")))
            .collect(Collectors.joining("\\d+"));
    return known.stream()
        .filter(volume -> volume.matches(pattern) && !VolumeReplacement.isTemporary(volume))
        .toList();
  }

  /**
   * Returns the path from its volume's root. One that lies below a mount point in the container
   * also narrows the volumes to those of that mount.
   */
  private static String locate(
      String path, List<Service> services, Set<String> volumes, Set<String> known) {
    Path deepest = Path.of("");
    Set<String> candidates = new TreeSet<>();
    for (Service service : services) {
      for (MountSpec mount : service.container().mounts()) {
        Path target = Path.of(mount.target());
        List<String> names = volumesOf(service.spec(), mount, known);
        if (!names.isEmpty() && Path.of(path).startsWith(target) && !deepest.startsWith(target)) {
          deepest = target;
          candidates.clear();
        }
        if (target.equals(deepest)) {
          candidates.addAll(names);
        }
      }
    }
    if (candidates.isEmpty()) {
      return path;
    }
    volumes.retainAll(candidates);
    return "/" + deepest.relativize(Path.of(path));
  }

  private static TrivetException invalid(String message) {
    return ErrorCode.INVALID_ARGUMENT.exception(message);
  }
}
