package dev.trivet.swarm.internal.operations;

import dev.trivet.client.Failures;
import dev.trivet.client.TrivetClient;
import dev.trivet.proto.internal.services.CheckRequest;
import dev.trivet.proto.internal.services.ServiceCheck;
import dev.trivet.proto.internal.services.ServicesCheck;
import dev.trivet.proto.internal.services.ServicesGrpc;
import dev.trivet.proto.internal.services.Swarm;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.internal.SwarmSurvey;
import dev.trivet.swarm.docker.internal.api.DockerApi;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Has the cluster check the swarm's services, as the manager describes them at this moment. */
public final class ServiceStatus {
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  private ServiceStatus() {}

  /** Empty if the responding node runs a version before 0.5. */
  public static Optional<ServicesCheck> check(Daemon manager, TrivetClient client) {
    Swarm swarm = SwarmSurvey.of(new DockerApi(manager));
    try {
      return Optional.of(
          ServicesGrpc.newBlockingStub(client.channel())
              .withDeadlineAfter(TIMEOUT)
              .check(CheckRequest.newBuilder().setSwarm(swarm).build()));
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
        return Optional.empty();
      }
      throw Failures.of(e, /* mayHaveApplied= */ false);
    }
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
