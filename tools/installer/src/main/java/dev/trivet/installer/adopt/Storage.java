package dev.trivet.installer.adopt;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerVolume;
import dev.trivet.docker.model.MountPoint;
import dev.trivet.docker.swarm.HostPaths;
import dev.trivet.installer.compose.ComposeProject;
import dev.trivet.installer.deployment.Deployment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Decides what becomes of each mount, and writes the stack's {@code volumes}. */
final class Storage {
  private final ComposeProject project;
  private final Inventory inventory;
  private final Planner.Choices choices;
  private final Findings findings;
  private final MountedFiles files;
  private final Json definitions = Json.object();
  private final Set<String> usedChoices = new HashSet<>();

  /** By the directory that is copied, or by the label if there is none. */
  private final Map<String, NewVolume> volumes = new LinkedHashMap<>();

  /** The services that write each volume that is Trivet's already, by its name. */
  private final Map<String, Set<Draft>> writers = new LinkedHashMap<>();

  /** The data of a mount. Its label is what the plan shows, and what --keep-local takes. */
  private record Data(String label, String key, @Nullable Path directory) {}

  private static final class NewVolume {
    final String key;
    final String name;
    final Data data;
    final Set<Draft> users = new LinkedHashSet<>();
    boolean isWritten;

    NewVolume(String key, String name, Data data) {
      this.key = key;
      this.name = name;
      this.data = data;
    }

    boolean isShared() {
      return areSeveralContainers(users);
    }

    Set<String> services() {
      return users.stream().map(user -> user.name).collect(Collectors.toCollection(TreeSet::new));
    }
  }

  Storage(
      ComposeProject project,
      Inventory inventory,
      Planner.Choices choices,
      Findings findings,
      MountedFiles files) {
    this.project = project;
    this.inventory = inventory;
    this.choices = choices;
    this.findings = findings;
    this.files = files;
  }

  void convert(Draft service) {
    for (Mount mount : mountsOf(service)) {
      if (!mount.target().startsWith("/")) {
        findings.obstacle(
            "%s: the mount's target %s is not absolute", service.name, mount.target());
      } else if (mount.options().has("volume", "subpath")) {
        findings.obstacle("%s: a stack cannot mount a subpath at %s", service.name, mount.target());
      } else {
        switch (mount.type()) {
          case "tmpfs" ->
              service.append(
                  Mount.tmpfs(mount.target(), mount.options().text("tmpfs", "size")), "volumes");
          case "bind" -> bind(service, mount);
          case "volume" -> {
            if (mount.source().isEmpty()) {
              anonymous(service, mount);
            } else {
              named(service, mount);
            }
          }
          default ->
              findings.obstacle(
                  "%s: a stack cannot have the mount of type %s at %s",
                  service.name, mount.type(), mount.target());
        }
      }
    }
  }

  /** Those of the file, and the anonymous volumes of the image and the containers. */
  private static List<Mount> mountsOf(Draft service) {
    List<Mount> mounts = new ArrayList<>();
    service.source.list("volumes").forEach(item -> mounts.add(Mount.parse(item)));
    Set<String> implied = new TreeSet<>();
    service.imageVolumes().forEach(p -> implied.add(Mount.normalize(p)));
    service.containers.stream()
        .flatMap(container -> container.mounts().stream())
        .filter(MountPoint::isAnonymous)
        .forEach(mount -> implied.add(Mount.normalize(mount.destination())));
    mounts.forEach(mount -> implied.remove(mount.target()));
    // The settings tmpfs and shm_size have become mounts already.
    service.target.list("volumes").forEach(item -> implied.remove(item.text("target")));
    implied.forEach(target -> mounts.add(Mount.anonymous(target)));
    return mounts;
  }

  private void bind(Draft service, Mount mount) {
    Path path = project.directory().resolve(mount.source()).normalize();
    Json unchanged = mount.from("bind", path.toString(), false);
    if (HostPaths.isSystem(path) || isOnEveryServer(service)) {
      keep(service, mount, unchanged, path + " stays a bind mount, which each server must have");
      if (path.endsWith("docker.sock")) {
        findings.note("%s: Docker's socket shows it only one server's containers", service.name);
      }
    } else if (isChosen(path.toString())) {
      pin(service, mount, unchanged, path.toString());
    } else if (Files.isRegularFile(path)) {
      report(service, mount, files.convert(service, mount, path));
    } else if (Files.isDirectory(path) || Files.notExists(path)) {
      Path name =
          path.startsWith(project.directory())
              ? project.directory().relativize(path)
              : path.subpath(Math.max(0, path.getNameCount() - 2), path.getNameCount());
      Path directory = Files.exists(path) ? path : null;
      copy(service, mount, new Data(path.toString(), name.toString(), directory));
      findings.note(
          "%s is copied once, so programs of this server that write or read it no longer share it with the stack: docs/how-to/adopt.md#after-the-move",
          path);
    } else {
      findings.obstacle(
          "%s: %s is a socket or a device, or only root can see it; run as root, or use --keep-local %s",
          service.name, path, Names.quote(path));
    }
  }

  private void named(Draft service, Mount mount) {
    String key = mount.source();
    String name = project.nameOf("volumes", key);
    Json declared = project.model().at("volumes", key);
    DockerVolume found = inventory.volumes().get(name);
    String driver = found == null ? declared.text("driver") : found.driver();
    Map<String, String> options =
        found == null ? declared.textFields("driver_opts") : found.options();
    String type = options.getOrDefault("type", "");
    boolean isBind =
        List.of(options.getOrDefault("o", "").split(",", -1)).stream()
            .anyMatch(o -> o.matches("r?bind"));
    boolean isLocal =
        driver.matches("|local") && (isBind || !type.matches("tmpfs|nfs4?|cifs|ceph"));
    boolean isChosen = isChosen(key) || isChosen(name);
    if (isLocal && !isChosen && !isOnEveryServer(service)) {
      if (name.contains("{{") || (!isBind && options.containsKey("device"))) {
        findings.obstacle(
            "%s: cannot copy the volume %s, which is a device or has a template for a name; use --keep-local %s",
            service.name, name, key);
        return;
      }
      String place =
          isBind ? options.getOrDefault("device", "") : found == null ? "" : found.mountpoint();
      boolean isMissing = place.isEmpty() || (isBind && Files.notExists(Path.of(place)));
      copy(service, mount, new Data(name, key, isMissing ? null : Path.of(place)));
      return;
    }
    Json definition = Json.object().put("name", name);
    if (driver.equals(Deployment.DRIVER) || !project.isExternal("volumes", key)) {
      definition.put("driver", driver.isEmpty() ? "local" : driver);
      if (declared.has("driver_opts")) {
        definition.put("driver_opts", declared.textFields("driver_opts"));
      }
    } else {
      definition.put("external", true);
    }
    if (!definition.has("external") && name.equals(nameInStack(key))) {
      definition.remove("name");
    }
    definitions.put(key, definition);
    if (driver.equals(Deployment.DRIVER) && !mount.isReadOnly()) {
      writers.computeIfAbsent(name, _ -> new LinkedHashSet<>()).add(service);
    }
    Json item = mount.from("volume", key, false);
    if (isChosen) {
      pin(service, mount, item, name);
    } else {
      String kind = driver.matches("|local") ? type : driver;
      keep(
          service,
          mount,
          item,
          "%s stays a %s volume".formatted(name, kind.isEmpty() ? "local" : kind));
    }
  }

  private void anonymous(Draft service, Mount mount) {
    String label = service.name + ":" + mount.target();
    if (isChosen(label) || isOnEveryServer(service)) {
      keep(
          service,
          mount,
          mount.from("volume", "", false),
          "stays anonymous, so it is empty at each start");
    } else if (service.replicas() > 1) {
      findings.obstacle(
          "%s: each replica has its own anonymous volume at %s; if they may start empty, use --keep-local %s",
          service.name, mount.target(), Names.quote(label));
    } else {
      DockerVolume found =
          service.containers.stream()
              .flatMap(container -> container.mounts().stream())
              .filter(each -> Mount.normalize(each.destination()).equals(mount.target()))
              .map(each -> inventory.volumes().get(each.name()))
              .filter(Objects::nonNull)
              .findFirst()
              .orElse(null);
      String key = service.name + "-" + Path.of(mount.target()).getFileName();
      copy(
          service,
          mount,
          found == null
              ? new Data(label, key, null)
              : new Data("the anonymous volume " + found.name(), key, Path.of(found.mountpoint())));
    }
  }

  private void copy(Draft service, Mount mount, Data data) {
    Path directory = data.directory();
    NewVolume volume =
        volumes.computeIfAbsent(
            directory == null ? data.label() : real(directory).toString(), _ -> create(data));
    volume.users.add(service);
    volume.isWritten |= !mount.isReadOnly();
    // Docker would fill an empty volume from the image, but not an empty directory. The option that
    // prevents this would lock the containers of spares.
    boolean skipsImageFiles =
        mount.type().equals("bind")
            && !(choices.wantsSpares()
                && FailoverAdvice.canHaveSpares(service)
                && hasFiles(directory));
    service.append(mount.from("volume", volume.key, skipsImageFiles), "volumes");
    Inventory.Host server = inventory.elsewhere().get(service.name);
    if (server != null) {
      findings.obstacle(
          "%s: its data at %s is on %s; run the command there, or leave it with --keep-local %s",
          service.name, mount.target(), server.name(), Names.quote(data.label()));
    } else if (directory == null) {
      findings.mismatch("%s: %s does not exist on this server", service.name, data.label());
    }
    report(service, mount, "%s is copied to the volume %s".formatted(data.label(), volume.name));
  }

  private static boolean hasFiles(@Nullable Path directory) {
    String[] names = directory == null ? null : directory.toFile().list();
    return names != null && names.length > 0;
  }

  /**
   * The volume has no fixed name, so each stack of this file gets its own. Docker prefers a local
   * volume to a Trivet volume of the same name, so the key must not give the name of an old one.
   */
  private NewVolume create(Data data) {
    Set<String> declared = project.model().fields("volumes").keySet();
    String key =
        Names.newKey(
            Names.slug(data.key()),
            "trivet",
            candidate -> {
              String name = nameInStack(candidate);
              DockerVolume found = inventory.volumes().get(name);
              return definitions.has(candidate)
                  || (!candidate.equals(data.key()) && declared.contains(candidate))
                  || declared.stream().anyMatch(old -> project.nameOf("volumes", old).equals(name))
                  || (found != null && !found.driver().equals(Deployment.DRIVER));
            });
    definitions.put(key, Json.object().put("driver", Deployment.DRIVER));
    return new NewVolume(key, nameInStack(key), data);
  }

  private String nameInStack(String key) {
    return choices.stack() + "_" + key;
  }

  private void pin(Draft service, Mount mount, Json item, String label) {
    Inventory.Host server =
        inventory.elsewhere().getOrDefault(service.name, inventory.swarm().host());
    service.isPinned = true;
    service.append("node.id == " + server.id(), "deploy", "placement", "constraints");
    keep(service, mount, item, label + " stays on " + server.name());
    findings.note(
        "%s: it is pinned to %s, and does not survive that server", service.name, server.name());
  }

  private void keep(Draft service, Mount mount, Json item, String fate) {
    service.append(item, "volumes");
    report(service, mount, fate);
  }

  private void report(Draft service, Mount mount, String fate) {
    findings.mounts.add("%s:%s: %s".formatted(service.name, mount.target(), fate));
  }

  /** Each server has its own data for such a service. */
  private boolean isOnEveryServer(Draft service) {
    return project.isStack() && service.isGlobal();
  }

  private boolean isChosen(String label) {
    List<String> matching =
        choices.keptLocal().stream()
            .filter(given ->
                given.equals(label)
                    || (given.contains("/")
                        && real(project.directory().resolve(given)).equals(real(Path.of(label)))))
            .toList();
    usedChoices.addAll(matching);
    return !matching.isEmpty();
  }

  static Path real(Path path) {
    try {
      return path.toRealPath();
    } catch (IOException _) {
      return path.normalize(); // It does not exist, or only root can see it.
    }
  }

  /** Checks the volumes against each other, once all services are converted. */
  List<Plan.Volume> finish() {
    choices.keptLocal().stream()
        .filter(given -> !usedChoices.contains(given))
        .forEach(given ->
            findings.obstacle("--keep-local %s names no data that would be copied", given));
    writers.forEach(this::checkWriters);
    List<Plan.Volume> planned = new ArrayList<>();
    for (NewVolume volume : volumes.values()) {
      Path directory = volume.data.directory();
      if (volume.isShared()) {
        share(volume);
      }
      if (directory != null) {
        checkNesting(volume, real(directory));
      }
      boolean hasSpares =
          choices.wantsSpares()
              && !volume.isShared()
              && volume.users.stream().allMatch(FailoverAdvice::canHaveSpares);
      if (hasSpares) {
        definitions.child(volume.key, "driver_opts").put("spares", "true");
      }
      planned.add(
          new Plan.Volume(volume.name, directory, volume.isShared(), hasSpares, volume.services()));
    }
    return planned;
  }

  private static boolean areSeveralContainers(Set<Draft> services) {
    return services.size() > 1
        || services.stream().anyMatch(each -> each.isGlobal() || each.replicas() > 1);
  }

  private void checkWriters(String volume, Set<Draft> services) {
    if (!inventory.swarm().hasOneWriter().test(volume)) {
      return;
    }
    services.forEach(FailoverAdvice::stopFirst);
    if (areSeveralContainers(services)) {
      findings.obstacle(
          "%s: several containers would write the exclusive volume %s; leave one of them, or share it with 'trivet volume update --shared %s'",
          services.stream().map(each -> each.name).collect(Collectors.joining(" and ")),
          volume,
          volume);
    }
  }

  private void share(NewVolume volume) {
    definitions.child(volume.key, "driver_opts").put("sharing", "delegated");
    String users = String.join(" and ", volume.services());
    Path directory = volume.data.directory();
    if (volume.users.stream().anyMatch(user -> FailoverAdvice.keepsDatabaseIn(user, volume.key))
        || (volume.isWritten
            && directory != null
            && FailoverAdvice.hasDatabaseFiles(real(directory)))) {
      findings.obstacle(
          "%s: several containers use a database's files in %s, and swarm cannot keep them on one server; mount it in one container only, or use --keep-local",
          users, volume.data.label());
    } else if (volume.isWritten) {
      findings.note(
          "%s: %s is a shared volume, so it must hold no database, and a socket in it does not reach other servers",
          users, volume.name);
    }
  }

  private void checkNesting(NewVolume outer, Path directory) {
    if (real(choices.stackFile().resolveSibling(".")).startsWith(directory)) {
      findings.obstacle(
          "the stack file would be inside %s, which containers mount; choose another place with --stack-file",
          outer.data.label());
    }
    for (NewVolume inner : volumes.values()) {
      Path other = inner.data.directory();
      if (!inner.equals(outer)
          && other != null
          && real(other).startsWith(directory)
          && (inner.isWritten || outer.isWritten)) {
        findings.obstacle(
            "%s is inside %s, and as two volumes they would no longer share their files; mount only one of them, or use --keep-local for both",
            inner.data.label(), outer.data.label());
      }
    }
  }

  Json definitions() {
    return definitions;
  }
}
