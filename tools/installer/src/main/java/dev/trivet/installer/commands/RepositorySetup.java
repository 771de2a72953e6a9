package dev.trivet.installer.commands;

import dev.trivet.client.Access;
import dev.trivet.common.ServedLevel;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.HelperTask;
import dev.trivet.installer.deployment.Nodes;
import dev.trivet.installer.deployment.RepositoryServices;
import dev.trivet.installer.deployment.RepositoryServices.Kind;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.deployment.Users;
import dev.trivet.proto.api.ClusterStatusResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** {@code trivet swarm backup} and {@code trivet swarm standby}: a service, and its user. */
public final class RepositorySetup {
  private static final String ROOT = "root";

  private final SwarmSession session;
  private final Kind kind;
  private final Deployment deployment;

  /** Throws CHECK_FAILED unless the swarm runs Trivet. */
  public RepositorySetup(SwarmSession session, Kind kind) {
    this.session = session;
    this.kind = kind;
    this.deployment = Deployment.require(session);
  }

  /**
   * Returns once the service has reached the cluster.
   *
   * @param files by the name of an option, the content of the file that it names
   */
  public void start(List<String> command, Map<String, String> files) {
    try (ClusterConnection cluster = connect()) {
      new Nodes(session, cluster).awaitLogin();
      ClusterStatusResponse before = cluster.status();
      ServedLevel.require(before.getFeatureLevel());
      List<String> arguments = new ArrayList<>(command);
      Map<String, String> secrets = new TreeMap<>(files);
      if (cluster.logIn()) {
        arguments.add("--user=" + kind.serviceName());
        secrets.put("password-file", resetUser(cluster.client().access()));
      }
      session.repositoryServices().deploy(kind, target(), arguments, secrets);
      session.progress().await("the service works", () -> obstacles(before, cluster.status()));
    }
  }

  /** Leaves the repository as it is, and a standby read-only. */
  public void remove() {
    session.repositoryServices().remove(kind, /* withSecrets= */ true);
    try (ClusterConnection cluster = connect()) {
      new Nodes(session, cluster).awaitLogin();
      Access access = cluster.client().access();
      if (access.users().contains(kind.serviceName())) {
        // A standby cannot delete users.
        session
            .progress()
            .change(
                "take the root role from the user " + kind.serviceName(), () -> revokeRoot(access));
      }
    }
  }

  private RepositoryServices.Target target() {
    List<String> hosts = Deployment.NUMBERS.stream().map(deployment::host).toList();
    return new RepositoryServices.Target(
        deployment.anyNode(),
        Deployment.endpointsOf(hosts),
        deployment.anyNode().secret(Deployment.CA_FILE));
  }

  private void revokeRoot(Access access) {
    try {
      access.revokeRole(kind.serviceName(), ROOT);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.ROLE_NOT_GRANTED) {
        throw e;
      }
    }
  }

  private ClusterConnection connect() {
    HelperTask.removeAbandoned(session);
    return new ClusterConnection(session, deployment);
  }

  /** Returns the user's new password. */
  private String resetUser(Access access) {
    String user = kind.serviceName();
    String password = Secrets.randomText();
    session
        .progress()
        .change(
            "give the user " + user + " a new password and the root role",
            () -> Users.makeRoot(access, user, password));
    return password;
  }

  private List<String> obstacles(ClusterStatusResponse before, ClusterStatusResponse now) {
    Service service = session.swarm().service(kind.serviceName());
    List<Task> tasks = session.swarm().tasks(service).stream().filter(service::isCurrent).toList();
    for (Task task : tasks) {
      // A rejected task has no log, and another server may accept the next one.
      if (task.hasEnded() && task.state() != Task.State.REJECTED) {
        throw ErrorCode.CHECK_FAILED.exception(
            "the service %s has stopped: its task is %s. Correct this and run the command again, or with --remove"
                .formatted(kind.serviceName(), session.logs().describeEnd(task, 5)));
      }
    }
    if (tasks.stream().noneMatch(Task::isRunning)) {
      return List.of("its task is " + (tasks.isEmpty() ? "new" : tasks.getLast().describe()));
    }
    return reportedMillis(now) != reportedMillis(before)
        ? List.of()
        : List.of(
            "it has not reported to the cluster; see 'docker service logs "
                + kind.serviceName()
                + "'");
  }

  private long reportedMillis(ClusterStatusResponse status) {
    return switch (kind) {
      case BACKUP -> status.getBackup().getSchedule().getReportedMillis();
      case STANDBY -> status.getStandby().getFollower().getReportedMillis();
    };
  }
}
