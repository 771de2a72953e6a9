package dev.trivet.installer.commands;

import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.VolumeRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the services that work only because drivers before 0.7 let the containers of one server
 * share an exclusive volume. The nodes cannot tell, because they are not upgraded yet.
 */
public final class SecondWriters {
  private static final Pattern TEMPLATE = Pattern.compile("\\{\\{.*?}}");

  private SecondWriters() {}

  /** Throws CHECK_FAILED if there are any. */
  public static void requireNone(List<Service> services, List<VolumeRecord> volumes) {
    List<String> found = find(services, volumes);
    if (!found.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(
          ("nothing was changed, because this version lets only one container write to an exclusive volume, but %s."
                  + " Give a database one replica and the order stop-first. Mount the volume read-only in other"
                  + " services, or if they must write together, run 'trivet volume update NAME --shared'")
              .formatted(String.join(", and ", found)));
    }
  }

  static List<String> find(List<Service> services, List<VolumeRecord> volumes) {
    List<String> found = new ArrayList<>();
    for (VolumeRecord volume : volumes) {
      if (volume.getShared()
          || volume.getSpares()
          || volume.getDriverMountOptions().getReadOnly()) {
        continue;
      }
      String name = volume.getName();
      List<Service> writers =
          services.stream()
              .filter(service -> service.spec().isGlobal() || service.spec().replicas() > 0)
              .filter(service -> !service.spec().isJob())
              .filter(service -> sources(service).anyMatch(source -> names(source, name)))
              .toList();
      if (writers.size() > 1) {
        found.add(
            writers.stream().map(Service::name).collect(Collectors.joining(" and "))
                + " write to "
                + name);
      }
      for (Service service : writers) {
        if (service.spec().replicas() > 1
            && sources(service).anyMatch(source -> names(source, name) && !isPerTask(source))) {
          found.add(
              "%s has %d replicas on %s"
                  .formatted(service.name(), service.spec().replicas(), name));
        }
        if (service.spec().updateStartsFirst() || service.spec().rollbackStartsFirst()) {
          found.add("%s is updated with start-first on %s".formatted(service.name(), name));
        }
      }
    }
    return found;
  }

  private static Stream<String> sources(Service service) {
    return service.container().mounts().stream()
        .filter(mount -> mount.isVolume() && !mount.isReadOnly())
        .map(MountSpec::source)
        .map(source -> source.replaceAll("\\{\\{ *\\.Service\\.Name *}}", service.name()));
  }

  private static boolean isPerTask(String source) {
    return source.contains(".Task.") || source.contains(".Node.");
  }

  private static boolean names(String source, String volume) {
    return volume.matches(
        Stream.of(TEMPLATE.split(source, -1))
            .map(Pattern::quote)
            .collect(Collectors.joining(source.contains(".Slot") ? "[0-9]+" : ".+")));
  }
}
