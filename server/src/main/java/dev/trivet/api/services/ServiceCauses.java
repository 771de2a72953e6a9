package dev.trivet.api.services;

import dev.trivet.proto.services.Cause;
import dev.trivet.proto.services.Cause.Kind;
import dev.trivet.proto.services.Footprint;
import dev.trivet.proto.services.LocalImage;
import dev.trivet.proto.services.LocalVolume;
import dev.trivet.proto.services.Mount;
import dev.trivet.proto.services.ServiceSpec;
import dev.trivet.proto.services.SwarmServer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The reasons why one service would not come back on another server with its data.
 *
 * <p>A global service, and one that is marked as local, is not expected to move. It gets only the
 * causes that harm it where it is: a twin, and a conflict over an exclusive volume.
 */
final class ServiceCauses {
  private static final String LABEL = "dev.trivet.local";

  /** The VOLUME of Trivet's own image, which only a node uses. */
  private static final String UNUSED_VOLUME = "/var/lib/trivet";

  /** Sockets and other parts of the server itself, which hold no data of a service. */
  private static final Pattern SYSTEM_PATH =
      Pattern.compile(
          "(/run|/var/run|/dev|/proc|/sys)(/.*)?|/etc/(localtime|timezone)|.*\\.(sock|socket)");

  /** More would hide each other. */
  private static final int MAX_CAUSES = 10;

  private final SwarmFacts facts;
  private final ServiceSpec service;
  private final List<SwarmServer> servers;
  private final List<Cause> causes = new ArrayList<>();

  ServiceCauses(SwarmFacts facts, ServiceSpec service) {
    this.facts = facts;
    this.service = service;
    this.servers = facts.serversOf(service);
  }

  /** Those that lose data come first. */
  List<Cause> find() {
    for (Mount mount : service.getMountsList()) {
      for (String name : facts.namesOf(service, mount)) {
        checkTwin(mount, name);
        if (facts.isTrivet(mount, name) && facts.isExclusive(name)) {
          checkExclusive(mount, name);
        }
      }
    }
    if (!service.getIsGlobal() && !service.getIsMarkedLocal()) {
      service.getMountsList().forEach(this::checkLocalData);
      // Only a container shows the volumes that its image declares.
      facts.mountedBy(service).stream()
          .filter(real -> real.getSource().isEmpty() && !isDeclared(real.getTarget()))
          .forEach(this::checkLocalData);
      checkPlacement();
      checkImage();
    }
    return causes.stream()
        .distinct()
        .sorted(Comparator.comparing(Cause::getKind))
        .limit(MAX_CAUSES)
        .toList();
  }

  /** The facts that a manager cannot read from the service's settings. */
  Footprint footprint() {
    Footprint.Builder footprint = Footprint.newBuilder().setLocalImage(service.getLocalImage());
    facts
        .lastMountedBy(service)
        .filter(real -> real.getSource().isEmpty() && isLocalDriver(real))
        .map(Mount::getTarget)
        .filter(target -> !target.equals(UNUSED_VOLUME))
        .distinct()
        .sorted()
        .forEach(footprint::addAnonymousTargets);
    for (Mount mount : service.getMountsList()) {
      List<String> names = facts.namesOf(service, mount);
      if (isLocalDriver(mount)
          && !names.isEmpty()
          && names.stream().noneMatch(name -> isOnLocalDisk(mount, name))) {
        footprint.addPortableVolumes(mount.getSource());
      }
      if (!mount.getIsBind() && !isLocalDriver(mount) && !mount.getSource().isEmpty()) {
        footprint.addDefinedVolumes(mount.getSource());
      }
    }
    List<LocalImage> copies =
        facts.swarm().getServersList().stream().flatMap(each -> imageOn(each).stream()).toList();
    if (!copies.isEmpty() && copies.stream().noneMatch(LocalImage::getIsPulled)) {
      servers.stream()
          .filter(server -> !mayHaveImage(server))
          .forEach(server -> footprint.addServersWithoutImage(server.getId()));
    }
    return footprint.build();
  }

  private boolean isDeclared(String target) {
    return service.getMountsList().stream().anyMatch(mount -> mount.getTarget().equals(target));
  }

  /** Docker prefers a local volume, or rejects the task if the service names the driver. */
  private void checkTwin(Mount mount, String name) {
    List<SwarmServer> holders =
        servers.stream().filter(server -> facts.localVolume(server, name) != null).toList();
    if (!holders.isEmpty() && facts.isTrivet(mount, name)) {
      add(
          Kind.TWIN,
          "a local volume on %s has the name of its Trivet volume %s, so its data depends on where it runs"
              .formatted(hostnames(holders), name),
          "find out which of the two has the data, import that under a new name with 'trivet volume import', and use that name; or remove the local one");
    }
  }

  /** The only rule on who may use a volume that has one mount at a time. */
  private void checkExclusive(Mount mount, String name) {
    // Readers can join the one writer on its server.
    boolean isOnOneServer = facts.usersOf(name).stream().allMatch(facts::isPinned);
    if (isOnOneServer && mount.getIsReadOnly()) {
      return;
    }
    String exclusive =
        (isOnOneServer
                ? "only one container at a time can write to its volume "
                : "only one server at a time can mount its volume ")
            + name;
    String share =
        ", or if this is no database, run 'trivet volume update %s --shared'".formatted(name);
    int tasks = service.getIsGlobal() ? servers.size() : service.getReplicas();
    if (facts.hasSpares(name)) {
      checkSpares(name, tasks);
    } else if (tasks > 1 && SwarmFacts.isOneVolume(mount)) {
      add(
          Kind.EXCLUSIVE_VOLUME,
          "it has %d replicas, but %s".formatted(tasks, exclusive),
          "make the others spares with 'trivet volume update %s --spares', run one replica, give each its own volume"
                  .formatted(name)
              + share);
    }
    facts.usersOf(name).stream()
        .filter(other -> !other.getId().equals(service.getId()))
        .filter(other -> !isOnOneServer || writes(other, name))
        .findFirst()
        .ifPresent(other ->
            add(
                Kind.EXCLUSIVE_VOLUME,
                "%s, which the service %s uses too".formatted(exclusive, other.getName()),
                "give each service its own volume" + share));
    if (service.getStartsFirst() && !service.getIsGlobal()) {
      add(
          Kind.START_FIRST,
          "its updates start the new container first, but " + exclusive,
          "set the order of update_config and rollback_config to stop-first");
    }
  }

  private boolean writes(ServiceSpec user, String name) {
    return user.getMountsList().stream()
        .anyMatch(mount -> !mount.getIsReadOnly() && facts.namesOf(user, mount).contains(name));
  }

  private void checkSpares(String name, int tasks) {
    if (!service.getAlwaysRestarts()) {
      add(
          Kind.SPARES,
          "its volume %s has spares, but swarm does not replace every task that ends"
              .formatted(name),
          "set the condition of restart_policy to any, without max_attempts");
    }
    if (tasks > 1 && !service.getIsGlobal() && service.getMaxReplicasPerServer() != 1) {
      add(
          Kind.SPARES,
          "its spares can end up on the server that has volume " + name,
          "set placement.max_replicas_per_node to 1");
    }
    if (!servers.stream().allMatch(SwarmServer::getIsManager)) {
      add(
          Kind.SPARES,
          "its volume %s has spares, which cannot start on a worker".formatted(name),
          "add the constraint 'node.role == manager'");
    }
  }

  private void checkLocalData(Mount mount) {
    if (mount.getIsReadOnly() || mount.getIsOffDisk() || isMarked(mount)) {
      return;
    }
    String orMark =
        "; if the data may be lost, add %s to the service's label %s"
            .formatted(mount.getTarget(), LABEL);
    if (mount.getIsBind()) {
      if (!SYSTEM_PATH.matcher(mount.getSource()).matches()) {
        add(
            Kind.BIND_MOUNT,
            "it can write to %s on its server".formatted(mount.getSource()),
            "move the files with 'trivet swarm adopt --from-stack STACK FILE', or mount them read-only"
                + orMark);
      }
    } else if (mount.getSource().isEmpty()) {
      if (isLocalDriver(mount) && !mount.getTarget().equals(UNUSED_VOLUME)) {
        add(
            Kind.ANONYMOUS_VOLUME,
            "%s is an anonymous volume, which is empty in each new container"
                .formatted(mount.getTarget()),
            "mount a Trivet volume or a tmpfs there" + orMark);
      }
    } else {
      List<String> names = facts.namesOf(service, mount);
      (names.isEmpty() ? List.of(mount.getSource()) : names)
          .stream()
              .filter(name -> isOnLocalDisk(mount, name))
              .findFirst()
              .ifPresent(name -> addLocalVolume(name, orMark));
    }
  }

  private void addLocalVolume(String name, String orMark) {
    add(
        Kind.LOCAL_VOLUME,
        "its volume %s is on one server's disk, and is empty on any other".formatted(name),
        "move it to Trivet with 'trivet swarm adopt --from-stack STACK FILE'" + orMark);
  }

  /** A mount without options may name a volume that was created with another driver, or for NFS. */
  private boolean isOnLocalDisk(Mount mount, String name) {
    if (!isLocalDriver(mount) || facts.isTrivet(mount, name)) {
      return false;
    }
    List<LocalVolume> found =
        servers.stream()
            .map(server -> facts.localVolume(server, name))
            .filter(Objects::nonNull)
            .toList();
    if (found.isEmpty()) {
      return facts.mountedBy(service).stream()
          .noneMatch(real -> real.getSource().equals(name) && !isLocalDriver(real));
    }
    // Docker creates a plain one on a server that lacks it.
    return found.stream().anyMatch(volume -> !volume.getIsOffDisk())
        || servers.stream()
            .anyMatch(server ->
                facts.reportOf(server).isPresent() && facts.localVolume(server, name) == null);
  }

  private static boolean isLocalDriver(Mount mount) {
    return mount.getDriver().isEmpty() || mount.getDriver().equals(SwarmFacts.LOCAL);
  }

  /** A stack's file names a volume without the stack's prefix. */
  private boolean isMarked(Mount mount) {
    return service.getMarkedMountsList().stream()
        .anyMatch(mark ->
            mark.equals(mount.getTarget())
                || mark.equals(mount.getSource())
                || (!mount.getIsBind() && isInStack(mount.getSource(), mark)));
  }

  private boolean isInStack(String volume, String shortName) {
    return volume.endsWith("_" + shortName)
        && service.getName().startsWith(volume.substring(0, volume.length() - shortName.length()));
  }

  private void checkPlacement() {
    if (facts.isPinned(service)) {
      add(
          Kind.PINNED,
          "its constraints (%s) allow %s"
              .formatted(
                  String.join(", ", service.getConstraintsList()),
                  servers.isEmpty() ? "no server" : "only the server " + hostnames(servers)),
          "remove them, or let more servers match; if it is meant to stay, give the service the label %s=true"
              .formatted(LABEL));
    }
  }

  private void checkImage() {
    if (service.getLocalImage().isEmpty() || servers.size() < 2) {
      return;
    }
    List<SwarmServer> possible = servers.stream().filter(this::mayHaveImage).toList();
    if (possible.size() == 1
        && imageOn(possible.getFirst()).filter(image -> !image.getIsPulled()).isPresent()) {
      add(
          Kind.LOCAL_IMAGE,
          "only %s has its image %s".formatted(hostnames(possible), service.getLocalImage()),
          "push the image to a registry and deploy again, or copy it to the other servers with 'docker save' and 'docker load'");
    }
  }

  /** A server that has not reported all its images may have this one. */
  private boolean mayHaveImage(SwarmServer server) {
    return facts.reportOf(server).map(report -> report.getIsIncomplete()).orElse(true)
        || imageOn(server).isPresent();
  }

  private Optional<LocalImage> imageOn(SwarmServer server) {
    return facts.reportOf(server).stream()
        .flatMap(report -> report.getImagesList().stream())
        .filter(image -> image.getNamesList().contains(service.getLocalImage()))
        .findFirst();
  }

  private static String hostnames(List<SwarmServer> servers) {
    return servers.stream().map(SwarmServer::getHostname).collect(Collectors.joining(" and "));
  }

  private void add(Kind kind, String text, String nextStep) {
    causes.add(cause(kind, text, nextStep));
  }

  static Cause cause(Kind kind, String text, String nextStep) {
    return Cause.newBuilder()
        .setKind(kind)
        .setText(printable(text))
        .setNextStep(printable(nextStep))
        .build();
  }

  /** A path is the user's text, and must not control a terminal. */
  static String printable(String text) {
    return text.replaceAll("[\\p{Cc}\\p{Cf}]", "?");
  }
}
