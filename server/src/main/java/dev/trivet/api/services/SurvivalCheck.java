package dev.trivet.api.services;

import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.services.Baseline;
import dev.trivet.proto.services.Cause;
import dev.trivet.proto.services.Footprints;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.ServiceCheck;
import dev.trivet.proto.services.ServiceCheck.State;
import dev.trivet.proto.services.ServiceSpec;
import dev.trivet.proto.services.ServicesCheck;
import dev.trivet.proto.services.Spares;
import dev.trivet.proto.services.StackDrill;
import dev.trivet.proto.services.Swarm;
import dev.trivet.proto.services.SwarmServer;
import dev.trivet.state.cluster.ServerReports;
import dev.trivet.state.cluster.StackDrills;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Rows;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Says for each service whether it survives its server, and whether that is worth an alert.
 *
 * <p>A service that is older than the baseline alerts only for a twin, which splits its data
 * without any failure. So neither an upgrade nor an installation alerts for what ran before it.
 */
public final class SurvivalCheck {
  private static final int ENOUGH_MANAGERS = 3;
  private static final Baseline NOTHING_IS_NEW =
      Baseline.newBuilder().setSinceMillis(Long.MAX_VALUE).build();

  private final Baseline baseline;
  private final ServicesCheck.Builder result = ServicesCheck.newBuilder();
  private final List<ServiceCheck> services = new ArrayList<>();

  private SurvivalCheck(Baseline baseline) {
    this.baseline = baseline;
  }

  /**
   * Evaluates the stored reports.
   *
   * @param current the only swarm to check, in place of those that the managers have reported
   */
  public static ServicesCheck of(
      Rows rows, List<VolumeRecord> volumes, @Nullable Swarm current, long nowMillis) {
    ServicesCheck check =
        of(
            ServerReports.recent(rows, nowMillis),
            ServerReports.baseline(rows),
            volumes.stream().map(volume -> withHolder(rows, volume)).toList(),
            current);
    return check.toBuilder()
        .addAllDrills(
            StackDrills.all(rows).stream().filter(drill -> mayBeDeployed(drill, check)).toList())
        .build();
  }

  /** The result of a stack that is known to be removed would otherwise alert for ever. */
  private static boolean mayBeDeployed(StackDrill drill, ServicesCheck check) {
    return check.getServersCount() == 0
        || check.getOmittedServices() > 0
        || check.getServicesList().stream()
            .anyMatch(service -> service.getName().startsWith(drill.getStack() + "_"));
  }

  private static VolumeRecord withHolder(Rows rows, VolumeRecord volume) {
    List<SessionRecord> mounts =
        volume.getSpares() ? VolumeQueries.mounts(rows, volume) : List.of();
    return mounts.isEmpty()
        ? volume
        : volume.toBuilder().setMountedBy(mounts.getFirst().getHolder()).build();
  }

  static ServicesCheck of(
      List<ServerReport> reports,
      @Nullable Baseline baseline,
      List<VolumeRecord> volumes,
      @Nullable Swarm current) {
    Collection<Swarm> swarms = current == null ? swarmsOf(reports) : List.of(current);
    SurvivalCheck check = new SurvivalCheck(Objects.requireNonNullElse(baseline, NOTHING_IS_NEW));
    swarms.forEach(swarm -> check.add(new SwarmFacts(swarm, reports, volumes)));
    check.services.sort(
        Comparator.comparing((ServiceCheck service) -> !service.getIsAlerting())
            .thenComparing(ServiceCheck::getState)
            .thenComparing(ServiceCheck::getName));
    return check.result.addAllServices(check.services).build();
  }

  static Footprints footprints(List<ServerReport> reports, List<VolumeRecord> volumes) {
    Footprints.Builder footprints = Footprints.newBuilder();
    for (Swarm swarm : swarmsOf(reports)) {
      SwarmFacts facts = new SwarmFacts(swarm, reports, volumes);
      for (ServiceSpec service : swarm.getServicesList()) {
        footprints.putByServiceId(service.getId(), new ServiceCauses(facts, service).footprint());
      }
    }
    return footprints.build();
  }

  /** Several swarms may use one cluster. Of each, the newest description counts. */
  private static Collection<Swarm> swarmsOf(List<ServerReport> reports) {
    Map<String, Swarm> swarms = new TreeMap<>();
    reports.stream()
        .filter(ServerReport::hasSwarm)
        .sorted(Comparator.comparingLong(ServerReport::getReportedMillis))
        .forEach(report -> swarms.put(report.getSwarm().getId(), report.getSwarm()));
    return swarms.values();
  }

  private void add(SwarmFacts facts) {
    Swarm swarm = facts.swarm();
    long managers = swarm.getServersList().stream().filter(SwarmServer::getIsManager).count();
    Cause fewManagers = managers < ENOUGH_MANAGERS ? fewManagers(managers) : null;
    boolean hasNewService = false;
    for (ServiceSpec service : swarm.getServicesList()) {
      services.add(check(facts, service, fewManagers));
      hasNewService |= isNew(service) && mustMove(service);
    }
    if (fewManagers != null) {
      result.setManagers(fewManagers);
      if (hasNewService || baseline.getHadThreeManagers()) {
        result.setAreManagersAlerting(true);
      }
    }
    swarm.getServersList().stream()
        .filter(facts::isUnreported)
        .forEach(server -> result.addUnreportedServers(server.getHostname()));
    for (SwarmServer server : swarm.getServersList()) {
      facts
          .reportOf(server)
          .map(ServerReport::getFailoverProblem)
          .filter(problem -> server.getIsUsable() && !problem.isEmpty())
          .ifPresent(problem ->
              result.addFailoverProblems(
                  ServiceCauses.printable(server.getHostname() + " " + problem)));
    }
    addMissingVotes(facts, managers);
    result
        .addAllServers(swarm.getServersList())
        .setOmittedServices(result.getOmittedServices() + swarm.getOmittedServices());
  }

  /**
   * Swarm starts no agent on a manager that is drained or paused. That matters if the others are no
   * majority once one of them is lost.
   */
  private void addMissingVotes(SwarmFacts facts, long managers) {
    List<SwarmServer> absent =
        facts.swarm().getServersList().stream()
            .filter(server -> server.getIsManager() && !server.getIsUsable())
            .filter(server -> facts.reportOf(server).isEmpty())
            .toList();
    if ((managers - absent.size() - 1) * 2 <= managers) {
      for (SwarmServer server : absent) {
        result.addFailoverProblems(
            ServiceCauses.printable(server.getHostname())
                + " is a manager without a volume driver, so it has no vote on lost servers; make it active until its driver has started");
      }
    }
  }

  private ServiceCheck check(SwarmFacts facts, ServiceSpec service, @Nullable Cause fewManagers) {
    List<Cause> causes = new ArrayList<>(new ServiceCauses(facts, service).find());
    boolean isAlerting =
        SwarmFacts.runs(service)
            && causes.stream()
                .anyMatch(cause -> isNew(service) || cause.getKind() == Cause.Kind.TWIN);
    if (fewManagers != null && mustMove(service)) {
      // The remedy is the same for all services, and stands once.
      causes.add(fewManagers.toBuilder().clearNextStep().build());
    }
    ServiceCheck.Builder checked = ServiceCheck.newBuilder();
    Spares spares = facts.sparesOf(service);
    if (spares != null && SwarmFacts.runs(service)) {
      checked.setSpares(spares);
    }
    return checked
        .setName(ServiceCauses.printable(service.getName()))
        .setState(stateOf(facts, service, causes))
        .addAllCauses(causes)
        .setIsAlerting(isAlerting)
        .addAllVolumes(facts.trivetVolumesOf(service))
        .build();
  }

  private static State stateOf(SwarmFacts facts, ServiceSpec service, List<Cause> causes) {
    if (!SwarmFacts.runs(service)) {
      return State.STOPPED;
    }
    if (!causes.isEmpty()) {
      return State.AT_RISK;
    }
    if (service.getIsGlobal()) {
      return State.GLOBAL;
    }
    if (service.getIsMarkedLocal()) {
      return State.MARKED_LOCAL;
    }
    return facts.serversOf(service).stream().anyMatch(facts::isUnreported)
        ? State.UNCHECKED
        : State.SURVIVES;
  }

  private boolean isNew(ServiceSpec service) {
    return service.getCreatedMillis() >= baseline.getSinceMillis();
  }

  private static boolean mustMove(ServiceSpec service) {
    return SwarmFacts.runs(service) && !service.getIsGlobal() && !service.getIsMarkedLocal();
  }

  private static Cause fewManagers(long count) {
    return ServiceCauses.cause(
        Cause.Kind.FEW_MANAGERS,
        "the swarm has only %s, so it moves no service when a manager is lost"
            .formatted(count == 1 ? "one manager" : count + " managers"),
        "run 'docker node promote SERVER' until there are three managers");
  }
}
