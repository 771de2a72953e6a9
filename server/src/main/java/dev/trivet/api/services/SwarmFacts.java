package dev.trivet.api.services;

import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.services.LocalVolume;
import dev.trivet.proto.services.Mount;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.ServiceSpec;
import dev.trivet.proto.services.Spares;
import dev.trivet.proto.services.Swarm;
import dev.trivet.proto.services.SwarmServer;
import dev.trivet.proto.services.TaskMount;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One swarm's description, joined with its servers' reports and the cluster's volumes. */
final class SwarmFacts {
  static final String TRIVET = "trivet";
  static final String LOCAL = "local";

  /** A template in a volume's name is expanded for this many replicas. */
  private static final int MAX_SLOTS = 32;

  private final Swarm swarm;
  private final Map<String, ServerReport> reportsByServer = new HashMap<>();
  private final Map<String, Map<String, LocalVolume>> volumesByServer = new HashMap<>();
  private final Map<String, List<Mount>> mountsByService = new HashMap<>();
  private final Map<String, VolumeRecord> trivetVolumes = new HashMap<>();
  private final Map<String, List<ServiceSpec>> usersByVolume = new HashMap<>();

  SwarmFacts(Swarm swarm, List<ServerReport> reports, List<VolumeRecord> volumes) {
    this.swarm = swarm;
    volumes.forEach(volume -> trivetVolumes.put(volume.getName(), volume));
    reports.forEach(report -> reportsByServer.put(report.getServerId(), report));
    for (SwarmServer server : swarm.getServersList()) {
      reportOf(server).ifPresent(report -> index(server, report));
    }
    for (ServiceSpec service : swarm.getServicesList()) {
      for (String volume : runs(service) ? trivetVolumesOf(service) : List.<String>of()) {
        usersByVolume.computeIfAbsent(volume, _ -> new ArrayList<>()).add(service);
      }
    }
  }

  private void index(SwarmServer server, ServerReport report) {
    Map<String, LocalVolume> volumes = new HashMap<>();
    report.getVolumesList().forEach(volume -> volumes.put(volume.getName(), volume));
    volumesByServer.put(server.getId(), volumes);
    // The last report of a lost server lists containers that have been replaced since.
    for (TaskMount mount : server.getIsUsable() ? report.getMountsList() : List.<TaskMount>of()) {
      mountsByService
          .computeIfAbsent(mount.getServiceId(), _ -> new ArrayList<>())
          .add(mount.getMount());
    }
  }

  static boolean runs(ServiceSpec service) {
    return service.getIsGlobal() || service.getReplicas() > 0;
  }

  Swarm swarm() {
    return swarm;
  }

  Optional<ServerReport> reportOf(SwarmServer server) {
    return Optional.ofNullable(reportsByServer.get(server.getId()));
  }

  boolean isUnreported(SwarmServer server) {
    return server.getIsUsable() && reportOf(server).map(ServerReport::getIsIncomplete).orElse(true);
  }

  /** Those that its constraints allow, also if they are down: a failover causes no new finding. */
  List<SwarmServer> serversOf(ServiceSpec service) {
    return IntStream.range(0, swarm.getServersCount())
        .filter(index -> !service.getExcludedServersList().contains(index))
        .mapToObj(swarm::getServers)
        .toList();
  }

  /** A swarm of one server pins nothing, unless a constraint names that server. */
  boolean isPinned(ServiceSpec service) {
    return serversOf(service).size() < 2
        && (service.getExcludedServersCount() > 0
            || service.getConstraintsList().stream()
                .anyMatch(constraint -> constraint.matches("(?i) *node\\.(hostname|id) *==.*")));
  }

  @Nullable LocalVolume localVolume(SwarmServer server, String name) {
    return volumesByServer.getOrDefault(server.getId(), Map.of()).get(name);
  }

  /** The volumes that the service's running containers really have. */
  List<Mount> mountedBy(ServiceSpec service) {
    return mountsByService.getOrDefault(service.getId(), List.of());
  }

  /** The same on every server that has reported, also a lost one. */
  Stream<Mount> lastMountedBy(ServiceSpec service) {
    return reportsByServer.values().stream()
        .flatMap(report -> report.getMountsList().stream())
        .filter(mount -> mount.getServiceId().equals(service.getId()))
        .map(TaskMount::getMount);
  }

  /** The volumes that a mount stands for: one, or with a template, one for each replica. */
  List<String> namesOf(ServiceSpec service, Mount mount) {
    String name = expand(mount.getSource(), "Service.Name", service.getName());
    if (mount.getIsBind() || name.isEmpty()) {
      return List.of();
    }
    if (!name.contains("{{")) {
      return List.of(name);
    }
    Stream<String> bySlot =
        IntStream.rangeClosed(1, Math.clamp(service.getReplicas(), 1, MAX_SLOTS))
            .mapToObj(slot -> expand(name, "Task.Slot", Integer.toString(slot)));
    List<String> names = bySlot.filter(each -> !each.contains("{{")).toList();
    return !names.isEmpty() && !service.getIsGlobal()
        ? names
        : mountedBy(service).stream()
            .filter(real -> real.getTarget().equals(mount.getTarget()))
            .map(Mount::getSource)
            .filter(source -> !source.isEmpty())
            .distinct()
            .toList();
  }

  /** Whether all tasks of the service get the same volume. */
  static boolean isOneVolume(Mount mount) {
    return !mount.getSource().matches(".*\\{\\{[^}]*\\.(Task|Node)\\..*");
  }

  /** Whether a server that has no local volume of this name gives the service a Trivet volume. */
  boolean isTrivet(Mount mount, String name) {
    return mount.getDriver().equals(TRIVET)
        || (mount.getDriver().isEmpty() && trivetVolumes.containsKey(name));
  }

  /** False for a volume that the driver has yet to create. */
  boolean isExclusive(String trivetVolume) {
    VolumeRecord volume = trivetVolumes.get(trivetVolume);
    return volume != null && !volume.getShared();
  }

  boolean hasSpares(String trivetVolume) {
    VolumeRecord volume = trivetVolumes.get(trivetVolume);
    return volume != null && volume.getSpares();
  }

  /** Null unless the service has a volume with spares. */
  @Nullable Spares sparesOf(ServiceSpec service) {
    List<VolumeRecord> volumes =
        trivetVolumesOf(service).stream().filter(this::hasSpares).map(trivetVolumes::get).toList();
    if (volumes.isEmpty()) {
      return null;
    }
    // A mount describes itself as "HOST, details".
    String holder = ServiceCauses.printable(volumes.getFirst().getMountedBy().split(",", 2)[0]);
    List<String> names = volumes.stream().map(VolumeRecord::getName).toList();
    Spares.Builder spares = Spares.newBuilder().setHolder(holder);
    swarm.getServersList().stream()
        .filter(server -> server.getIsUsable() && !server.getHostname().equals(holder))
        .filter(server ->
            reportOf(server)
                .filter(report -> report.getAwaitedVolumesList().containsAll(names))
                .isPresent())
        .forEach(server -> spares.addReady(server.getHostname()));
    return spares.build();
  }

  List<String> trivetVolumesOf(ServiceSpec service) {
    return service.getMountsList().stream()
        .flatMap(mount -> namesOf(service, mount).stream().filter(name -> isTrivet(mount, name)))
        .distinct()
        .toList();
  }

  /** The running services that mount a Trivet volume. */
  List<ServiceSpec> usersOf(String trivetVolume) {
    return usersByVolume.getOrDefault(trivetVolume, List.of());
  }

  private static String expand(String template, String field, String value) {
    return template.contains("{{")
        ? template.replaceAll("\\{\\{ *\\." + field + " *}}", Matcher.quoteReplacement(value))
        : template;
  }
}
