package dev.trivet.installer.copy;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.restore.Selection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Decides what each mount of a stack becomes in its copy. It does no I/O. */
final class CopyMounts {
  /** A read-only mount does not keep a container from connecting to a socket in it. */
  private static final Pattern MAY_HAVE_SOCKETS =
      Pattern.compile(
          "/|/var|/var/lib|(/var)?/(run|tmp)(/.*)?|/(dev|proc|sys)(/.*)?|/var/(snap|lib/(docker|containerd))([/-].*)?|.*\\.(sock|socket)");

  /** These would give the copy another origin or schedule, or contradict its clones. */
  private static final Set<String> DROPPED_OPTIONS = Set.of("from", "snapshots", "backup");

  /**
   * A Trivet volume of the copy.
   *
   * @param options those of the driver that its mounts have
   */
  record Volume(String original, String name, Map<String, String> options) {}

  private final CopyNames names;
  private final Openings openings;
  private final Set<String> known;
  private final Predicate<String> isFile;
  private final List<Path> written;
  private final Consumer<String> notes;
  private final Map<String, Volume> volumes = new TreeMap<>();

  /**
   * Prepares for the mounts of these services.
   *
   * @param known the Trivet volumes that exist now or in the saved state
   * @param isFile whether a path is a regular file on this server
   */
  CopyMounts(
      CopyNames names,
      Openings openings,
      List<ServiceSpec> services,
      Set<String> known,
      Predicate<String> isFile,
      Consumer<String> notes) {
    this.names = names;
    this.openings = openings;
    this.known = known;
    this.isFile = isFile;
    this.notes = notes;
    List<MountSpec> binds =
        services.stream()
            .flatMap(service -> service.container().mounts().stream())
            .filter(MountSpec::isBind)
            .toList();
    this.written =
        binds.stream()
            .filter(mount -> !mount.isReadOnly())
            .map(mount -> Path.of(mount.source()).normalize())
            .toList();
    for (String path : openings.binds()) {
      if (binds.stream().noneMatch(mount -> mount.source().equals(path))) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "%s does not mount the path '%s'".formatted(names.stack(), path));
      }
    }
  }

  List<Volume> volumes() {
    return List.copyOf(volumes.values());
  }

  List<Json> of(ServiceSpec service) {
    List<Json> originals = service.edit().mounts(_ -> true);
    List<Json> mounts = new ArrayList<>();
    for (int i = 0; i < originals.size(); i++) {
      MountSpec mount = service.container().mounts().get(i);
      if (mount.isBind()) {
        bind(service, mount, originals.get(i)).ifPresent(mounts::add);
      } else if (mount.type().matches("tmpfs|image")) {
        mounts.add(originals.get(i));
      } else {
        mounts.add(volume(service, mount, originals.get(i)));
      }
    }
    return mounts;
  }

  private Optional<Json> bind(ServiceSpec service, MountSpec mount, Json original) {
    if (openings.binds().contains(mount.source())) {
      return Optional.of(original);
    }
    Path path = Path.of(mount.source()).normalize();
    boolean isRegular = isFile.test(mount.source());
    if (!isRegular && MAY_HAVE_SOCKETS.matcher(path.toString()).matches()) {
      notes.accept(
          "%s lacks the mount of %s; --allow-bind gives it back"
              .formatted(names.of(service.name()), mount.source()));
      return Optional.empty();
    }
    // The stack's sockets are in the directories that it writes to.
    if (!isRegular
        && written.stream()
            .anyMatch(other ->
                (other.startsWith(path) || path.startsWith(other))
                    && !isFile.test(other.toString()))) {
      return Optional.of(empty(service, mount));
    }
    if (!mount.isReadOnly()) {
      notes.accept("%s may only read %s".formatted(names.of(service.name()), mount.source()));
    }
    // Before Docker 25, the mounts below a read-only one stay writable.
    return Optional.of(
        original.put("ReadOnly", true).put("BindOptions", Map.of("NonRecursive", true)));
  }

  private Json volume(ServiceSpec service, MountSpec mount, Json original) {
    List<String> originals = Selection.volumesOf(service, mount, known);
    String source = Selection.sourceOf(service, mount);
    if (originals.isEmpty() && (source.isEmpty() || !mount.driver().equals(Deployment.DRIVER))) {
      return empty(service, mount);
    }
    Map<String, String> options = new TreeMap<>(mount.driverOptions());
    options.keySet().removeAll(DROPPED_OPTIONS);
    options.put("backup", Boolean.toString(openings.isBackedUp()));
    for (String name : originals) {
      volumes.putIfAbsent(name, new Volume(name, names.ofVolume(source, name), options));
    }
    original
        .put("Source", names.ofVolume(source, source))
        .child("VolumeOptions")
        .put("Labels", Map.of(Selection.STACK_LABEL, names.copy()))
        .put("DriverConfig", Map.of("Name", Deployment.DRIVER, "Options", options));
    return original;
  }

  /** Swarm deletes an anonymous volume with its task. */
  private Json empty(ServiceSpec service, MountSpec mount) {
    if (!mount.source().isEmpty()) {
      notes.accept(
          "%s gets an empty directory in place of %s, which is not on Trivet"
              .formatted(names.of(service.name()), mount.source()));
    }
    return Json.object().put("Type", "volume").put("Target", mount.target());
  }
}
