package dev.trivet.docker.moves;

import dev.trivet.docker.model.DockerVolume;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.swarm.HostPaths;
import dev.trivet.docker.swarm.LocalMarks;
import dev.trivet.proto.services.Footprint;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the data that a task would not have on another server. */
public final class LocalData {
  private static final Pattern OF_TASK_OR_SERVER =
      Pattern.compile("\\{\\{[^}]*\\.(Node\\.|Task\\.(ID|Name))");

  /**
   * A mount whose data would stay behind.
   *
   * @param source empty for an anonymous volume
   */
  public record Entry(String source, String target, boolean isReadOnly) {}

  private LocalData() {}

  /** With the anonymous volumes that the image declares. */
  public static List<Entry> of(Service service, Footprint footprint) {
    List<MountSpec> declared = service.container().mounts();
    Stream<Entry> ofImage =
        footprint.getAnonymousTargetsList().stream()
            .filter(target ->
                declared.stream()
                    .noneMatch(mount -> Path.of(mount.target()).equals(Path.of(target))))
            .map(target -> new Entry("", target, /* isReadOnly= */ false));
    return Stream.concat(
            declared.stream()
                .filter(mount -> isLocal(mount, footprint))
                .map(mount -> new Entry(mount.source(), mount.target(), mount.isReadOnly())),
            ofImage)
        .toList();
  }

  /** Data that its service has marked may be lost. */
  static Optional<String> obstacle(Service service, Footprint footprint) {
    if (service.spec().task().needs().hasGenericResources()) {
      return Optional.of("it reserves a device or another generic resource of its server");
    }
    LocalMarks marks = LocalMarks.of(service.spec());
    return of(service, footprint).stream()
        .filter(mount -> !marks.covers(service.name(), mount.source(), mount.target()))
        .findFirst()
        .map(mount ->
            "another server may not have its files at %s; if they may differ, add that path to its label %s"
                .formatted(mount.target(), LocalMarks.LABEL));
  }

  private static boolean isLocal(MountSpec mount, Footprint footprint) {
    if (mount.isBind()) {
      Path source = Path.of(mount.source());
      return !HostPaths.isSystem(source) || (!mount.isReadOnly() && HostPaths.mayHoldData(source));
    }
    if (!mount.isVolume()) {
      // Only swarm knows which servers can reach a cluster volume.
      return mount.type().equals("cluster");
    }
    if (DockerVolume.isOffDisk(mount.driverOptions())) {
      return false;
    }
    return mount.source().isEmpty()
        || OF_TASK_OR_SERVER.matcher(mount.source()).find()
        || (mount.driver().matches("|local")
            && !footprint.getPortableVolumesList().contains(mount.source()));
  }
}
