package dev.trivet.installer.commands;

import dev.trivet.client.Failures;
import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.moves.Decision;
import dev.trivet.docker.moves.EvictionRule;
import dev.trivet.docker.moves.SwarmView;
import dev.trivet.docker.swarm.EvictionLabels;
import dev.trivet.docker.swarm.SwarmSurvey;
import dev.trivet.proto.services.CheckRequest;
import dev.trivet.proto.services.Footprints;
import dev.trivet.proto.services.FootprintsRequest;
import dev.trivet.proto.services.ServiceCheck;
import dev.trivet.proto.services.ServicesCheck;
import dev.trivet.proto.services.ServicesGrpc;
import dev.trivet.proto.services.Swarm;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Has the cluster check the swarm's services, as the manager describes them at this moment. */
public final class ServiceStatus {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private ServiceStatus() {}

  public static ServicesCheck check(Daemon manager, TrivetClient client) {
    Swarm swarm = SwarmSurvey.of(new DockerApi(manager));
    var cluster = ServicesGrpc.newBlockingStub(client.channel()).withDeadlineAfter(TIMEOUT);
    ServicesCheck check = null;
    try {
      check = cluster.check(CheckRequest.newBuilder().setSwarm(swarm).build());
      Footprints footprints = cluster.listFootprints(FootprintsRequest.getDefaultInstance());
      return withEvictions(
          check, SwarmView.read(new SwarmApi(manager), footprints.getByServiceIdMap()));
    } catch (StatusRuntimeException e) {
      // A node of 0.6.0 has no footprints, so it cannot say what is slower.
      if (check != null && e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        return check;
      }
      throw Failures.of(e, /* mayHaveApplied= */ false);
    }
  }

  /** Adds what an eviction of each server would leave to swarm. */
  static ServicesCheck withEvictions(ServicesCheck check, SwarmView view) {
    ServicesCheck.Builder result = check.toBuilder();
    Map<String, String> reasons = new HashMap<>();
    for (SwarmNode server : view.servers()) {
      if (EvictionLabels.isHidden(server)) {
        result.addFailoverProblems(
            server.hostname()
                + " is hidden from the managers, although swarm hears it; open its TCP ports 2377 and 7946 to them");
      }
      EvictionRule.decide(view, server.id(), _ -> false).stream()
          .filter(decision -> decision.action() == Decision.Action.LEAVE_TO_SWARM)
          .forEach(decision -> reasons.putIfAbsent(decision.service().name(), decision.reason()));
    }
    for (ServiceCheck.Builder service : result.getServicesBuilderList()) {
      // A spare takes over without a new task.
      if (service.getState() != ServiceCheck.State.GLOBAL && !service.hasSpares()) {
        // A path is the user's text, and must not control a terminal.
        service.setSlowerBecause(
            reasons.getOrDefault(service.getName(), "").replaceAll("[\\p{Cc}\\p{Cf}]", "?"));
      }
    }
    return result.build();
  }

  /** Too few managers, slow failovers, and the services that the verdict reports. */
  public static List<String> problems(ServicesCheck check) {
    List<String> problems = new ArrayList<>();
    if (check.hasManagers()) {
      problems.add(check.getManagers().getText() + "; " + check.getManagers().getNextStep());
    }
    check
        .getFailoverProblemsList()
        .forEach(problem -> problems.add("a failover may have to wait for swarm: " + problem));
    for (ServiceCheck service : check.getServicesList()) {
      if (service.getIsAlerting()) {
        problems.add(
            "the service %s may not survive its server: %s"
                .formatted(service.getName(), service.getCauses(0).getText()));
      }
    }
    return problems;
  }
}
