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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a restore touches.
 *
 * @param stack its name if the target is a stack, and neither volumes nor paths narrow it; else
 *     empty
 * @param paths from the root of the one volume; empty for whole volumes
 * @param users the services of the stack, and all others that mount one of the volumes
 */
public record Selection(
    String stack, List<String> volumes, List<String> paths, List<Service> users) {
  public static final String STACK_LABEL = "com.docker.stack.namespace";

  /**
   * Resolves the names that the user gave.
   *
   * @param target a service, or else a stack, or else a volume
   * @param wanted only these volumes; empty for all of the target
   * @param existing the cluster's volumes
   */
  public static Selection of(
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
      // This form is from the volume's root, even if the container has such a path too.
      String prefix = wanted.size() == 1 ? wanted.getFirst() + ":/" : "";
      inVolume.add(
          !prefix.isEmpty() && path.startsWith(prefix)
              ? path.substring(prefix.length() - 1)
              : locate(path, named, volumes, known));
    }
    if (!paths.isEmpty() && volumes.size() != 1) {
      throw invalid("the paths must be in one volume; choose it with --volume");
    }
    boolean isStack =
        wanted.isEmpty() && paths.isEmpty() && named.equals(ofStack(services, target));
    return new Selection(isStack ? target : "", List.of(), inVolume, List.of())
        .withVolumes(services, List.copyOf(volumes), known);
  }

  /** The same target with these volumes. A stack's services count also if they mount none. */
  Selection withVolumes(List<Service> all, List<String> chosen, Set<String> existing) {
    Set<String> known = new TreeSet<>(existing);
    known.addAll(chosen);
    List<Service> services = all.stream().filter(service -> !service.spec().isJob()).toList();
    return new Selection(
        stack,
        chosen,
        paths,
        Stream.concat(
                ofStack(services, stack).stream(),
                usersOf(services, Set.copyOf(chosen), known).stream())
            .distinct()
            .sorted(Comparator.comparing(Service::name))
            .toList());
  }

  /** None if the name is empty. */
  public static List<Service> ofStack(List<Service> services, String stack) {
    return services.stream()
        .filter(each -> !stack.isEmpty() && each.spec().label(STACK_LABEL).equals(stack))
        .toList();
  }

  private static List<Service> named(List<Service> services, String name) {
    List<Service> found = services.stream().filter(each -> each.name().equals(name)).toList();
    return found.isEmpty() ? ofStack(services, name) : found;
  }

  private static List<Service> usersOf(
      List<Service> services, Set<String> volumes, Set<String> known) {
    return services.stream()
        .filter(service -> volumesOf(service.spec(), known).stream().anyMatch(volumes::contains))
        .sorted(Comparator.comparing(Service::name))
        .toList();
  }

  /** The service's Trivet volumes. A template or a mount without a driver needs a known one. */
  public static List<String> volumesOf(ServiceSpec service, Set<String> known) {
    return service.container().mounts().stream()
        .flatMap(mount -> volumesOf(service, mount, known).stream())
        .toList();
  }

  /** A mount's source, without the templates that are the same for all tasks of the service. */
  public static String sourceOf(ServiceSpec service, MountSpec mount) {
    return mount
        .source()
        .replaceAll("\\{\\{ *\\.Service\\.Name *}}", Matcher.quoteReplacement(service.name()))
        .replaceAll(
            "\\{\\{ *index +\\.Service\\.Labels +\"" + Pattern.quote(STACK_LABEL) + "\" *}}",
            Matcher.quoteReplacement(service.label(STACK_LABEL)));
  }

  /** The Trivet volumes of one mount. */
  public static List<String> volumesOf(ServiceSpec service, MountSpec mount, Set<String> known) {
    String driver = mount.driver();
    String name = sourceOf(service, mount);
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
