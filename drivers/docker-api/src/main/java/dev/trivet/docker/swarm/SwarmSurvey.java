package dev.trivet.docker.swarm;

import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerVolume;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.TaskSpec;
import dev.trivet.proto.services.Mount;
import dev.trivet.proto.services.ServiceSpec;
import dev.trivet.proto.services.Swarm;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;

/** Describes a swarm's servers and services. The same swarm gives the same bytes. */
public final class SwarmSurvey {
  private static final Pattern OWN_SERVICE =
      Pattern.compile("trivet(_node-\\d+|-driver_agent|-helper-[0-9a-f]{8}|-backups|-standby)");
  private static final String NODE_DATA = "/var/lib/trivet";

  /** The services' share of a report. */
  private static final int MAX_BYTES = 128 << 10;

  private final List<SwarmNode> servers = new ArrayList<>();
  private final List<ServiceSpec> services = new ArrayList<>();

  private SwarmSurvey() {}

  /** Asks a manager. */
  public static Swarm of(DockerApi manager) {
    SwarmSurvey survey = new SwarmSurvey();
    Swarm.Builder swarm = Swarm.newBuilder().setId(manager.info().swarm().clusterId());
    survey.servers.addAll(manager.swarm().nodes());
    survey.servers.sort(Comparator.comparing(SwarmNode::hostname).thenComparing(SwarmNode::id));
    for (SwarmNode server : survey.servers) {
      String number = server.label("trivet");
      swarm
          .addServersBuilder()
          .setId(server.id())
          .setHostname(server.hostname())
          .setIsManager(server.isManager())
          .setIsUsable(server.isUsable())
          .setIsEvicted(EvictionLabels.isEvicted(server))
          .setEvictedMillis(
              EvictionLabels.lastEviction(server).map(Instant::toEpochMilli).orElse(0L))
          .setMember(number.matches("[0-9]+") ? "n" + number : "");
    }
    manager.swarm().forEachService(survey::add);
    survey.services.sort(Comparator.comparing(ServiceSpec::getName));
    int bytes = 0;
    for (ServiceSpec service : survey.services) {
      if (bytes + service.getSerializedSize() <= MAX_BYTES) {
        bytes += service.getSerializedSize();
        swarm.addServices(service);
      }
    }
    return swarm.setOmittedServices(survey.services.size() - swarm.getServicesCount()).build();
  }

  private void add(Service service) {
    var spec = service.spec();
    if (spec.isJob() || isOwn(service)) {
      return;
    }
    TaskSpec task = spec.task();
    List<String> constraints = task.constraints();
    ServiceSpec.Builder described =
        ServiceSpec.newBuilder()
            .setId(service.id())
            .setName(service.name())
            .setCreatedMillis(service.createdAt().toEpochMilli())
            .setIsGlobal(spec.isGlobal())
            .setReplicas(Math.clamp(spec.replicas(), 0, Integer.MAX_VALUE))
            .setStartsFirst(spec.updateStartsFirst() || spec.rollbackStartsFirst())
            .setLocalImage(service.container().localImage())
            .setAlwaysRestarts(task.restartsAfterSuccess() && task.maxRestartAttempts() == 0)
            .setMaxReplicasPerServer(Math.clamp(task.maxReplicasPerNode(), 0, Integer.MAX_VALUE))
            .addAllConstraints(constraints);
    for (int index = 0; index < servers.size(); index++) {
      SwarmNode server = servers.get(index);
      if (Constraints.against(task, server).isPresent()) {
        described.addExcludedServers(index);
      }
    }
    LocalMarks marks = LocalMarks.of(spec);
    described.setIsMarkedLocal(marks.isWholeService()).addAllMarkedMounts(marks.mounts());
    service.container().mounts().forEach(mount -> described.addMounts(describe(mount)));
    services.add(described.build());
  }

  /** A stack that was deployed by hand may have any name. */
  public static boolean isOwn(Service service) {
    return OWN_SERVICE.matcher(service.name()).matches()
        || (service.container().arguments().contains("serve")
            && service.container().mounts().stream()
                .anyMatch(mount -> mount.target().equals(NODE_DATA)));
  }

  private static Mount describe(MountSpec mount) {
    return Mount.newBuilder()
        .setIsBind(mount.isBind())
        .setSource(LocalMarks.path(mount.source()))
        .setTarget(LocalMarks.path(mount.target()))
        .setIsReadOnly(mount.isReadOnly())
        .setDriver(mount.isBind() || mount.isVolume() ? mount.driver() : mount.type())
        .setIsOffDisk(DockerVolume.isOffDisk(mount.driverOptions()))
        .build();
  }
}
