package dev.trivet.installer.deployment;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Waits for the nodes' services, and restarts them one at a time. */
public final class Nodes {
  /** A single failure may be bad luck, such as a port that the old container still holds. */
  private static final int TOLERATED_FAILURES = 2;

  private final SwarmSession session;
  private final ClusterConnection cluster;

  public Nodes(SwarmSession session, ClusterConnection cluster) {
    this.session = session;
    this.cluster = cluster;
  }

  public void awaitLogin() {
    session.progress().retry("the cluster responds", cluster::logIn);
  }

  /** Like {@link #awaitLogin}, for nodes that are starting and may fail to. */
  public void awaitFirstLogin() {
    List<Supplier<List<String>>> watches = Deployment.NUMBERS.stream().map(this::watch).toList();
    session
        .progress()
        .await(
            "the nodes have formed a cluster",
            () -> {
              List<String> starting =
                  watches.stream().flatMap(watch -> watch.get().stream()).toList();
              try {
                var _ = cluster.logIn();
                return List.of();
              } catch (TrivetException e) {
                if (starting.isEmpty() || !Steps.isTransient(e.code())) {
                  throw e;
                }
                return starting;
              }
            });
  }

  public void awaitRunning(int number) {
    session.progress().await(Deployment.memberName(number) + " runs", watch(number));
  }

  /** Waits until these nodes hold everything that is committed now. */
  public void awaitHealthy(List<Integer> numbers) {
    long[] index = {0};
    FetchStatus fetches = new FetchStatus(numbers);
    String names = numbers.stream().map(Deployment::memberName).collect(Collectors.joining(", "));
    session
        .progress()
        .await(
            "all data is on " + names,
            () -> {
              ClusterStatusResponse status = cluster.status();
              index[0] = index[0] == 0 ? status.getCommittedIndex() : index[0];
              fetches.observe(status);
              return Members.problems(status, numbers, index[0]);
            },
            fetches::takeProgress);
  }

  /** Like {@link #awaitHealthy}, for those of the nodes that are members of the cluster. */
  public void awaitHealthyMembers(List<Integer> numbers) {
    List<Integer> members = new ArrayList<>();
    session
        .progress()
        .await(
            "the cluster reports its members",
            () -> {
              members.addAll(Members.among(cluster.status(), numbers));
              return members.isEmpty() ? List.of("none of the other nodes is one") : List.of();
            });
    awaitHealthy(members);
  }

  private List<Integer> all() {
    return Deployment.read(session.swarm()).numbers();
  }

  private List<Integer> allBut(int number) {
    return all().stream().filter(other -> other != number).toList();
  }

  /**
   * Changes each node's service, and stops at the first node that does not come back. A node
   * restarts only while all others hold their data.
   *
   * @param description completes "restart n1 ..."
   */
  public void roll(String description, Consumer<ServiceEditor> change) {
    for (int number : order()) {
      String name = Deployment.serviceName(number);
      Service service = session.swarm().service(name);
      ServiceEditor changed = service.spec().edit();
      change.accept(changed);
      Supplier<List<String>> running = watch(number);
      if (!changed.spec().container().equals(service.container())) {
        // Also covers an interrupted run: the node that it restarted may still be stopping.
        allBut(number).forEach(this::awaitRunning);
        awaitHealthy(allBut(number));
        session
            .progress()
            .change(
                "restart " + Deployment.memberName(number) + " " + description,
                () -> session.swarm().update(name, change));
      }
      session.progress().await(Deployment.memberName(number) + " runs", running);
      awaitHealthy(all());
    }
  }

  /** A node that is down goes first, because the change may repair it, and the leader goes last. */
  private List<Integer> order() {
    ClusterStatusResponse status = cluster.status();
    return all().stream()
        .sorted(
            Comparator.comparing((Integer number) ->
                    Members.find(status, number).filter(MemberStatus::getIsReachable).isPresent())
                .thenComparing(number -> Deployment.memberName(number).equals(status.getLeader())))
        .toList();
  }

  /**
   * Returns a check of whether the node runs with its service's settings. The check throws
   * CHECK_FAILED once the node has failed repeatedly since this call.
   */
  public Supplier<List<String>> watch(int number) {
    String name = Deployment.serviceName(number);
    List<String> earlier =
        session.swarm().tasks(session.swarm().service(name)).stream()
            .filter(Task::hasEnded)
            .map(Task::id)
            .toList();
    return () -> {
      Service service = session.swarm().service(name);
      List<Task> tasks =
          session.swarm().tasks(service).stream().filter(service::isCurrent).toList();
      if (tasks.stream().anyMatch(Task::isRunning)) {
        return List.of();
      }
      List<Task> failed =
          tasks.stream().filter(task -> task.hasEnded() && !earlier.contains(task.id())).toList();
      if (failed.size() > TOLERATED_FAILURES) {
        throw ErrorCode.CHECK_FAILED.exception(
            "%s does not start: its task is %s; see 'docker service logs %s'"
                .formatted(
                    Deployment.memberName(number),
                    session.logs().describeEnd(failed.getFirst(), 2),
                    name));
      }
      return List.of(
          name + " is " + (tasks.isEmpty() ? "being updated" : tasks.getFirst().describe()));
    };
  }
}
