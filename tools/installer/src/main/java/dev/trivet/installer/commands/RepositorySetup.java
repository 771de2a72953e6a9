package dev.trivet.installer.commands;

import static java.util.Objects.requireNonNull;

import dev.trivet.client.Access;
import dev.trivet.client.internal.rpc.StatusMapper;
import dev.trivet.common.ScheduleNames;
import dev.trivet.common.ServedLevel;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Credentials;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.HelperTask;
import dev.trivet.installer.deployment.Nodes;
import dev.trivet.installer.deployment.RepositoryServices;
import dev.trivet.installer.deployment.RepositoryServices.Kind;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.StoredService;
import dev.trivet.installer.deployment.SwarmSchedules;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.deployment.Users;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.backup.BackupSchedule;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.backup.BackupsGrpc;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.definitions.StoredCommand;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** {@code trivet swarm backup} and {@code trivet swarm standby}: a service, and its user. */
public final class RepositorySetup {
  private static final String ROOT = "root";

  private final SwarmSession session;
  private final Kind kind;
  private final Deployment deployment;

  /** Null until they are needed. Reading them takes seconds. */
  private @Nullable Credentials credentials;

  /** Throws CHECK_FAILED unless the swarm runs Trivet. */
  public RepositorySetup(SwarmSession session, Kind kind) {
    this.session = session;
    this.kind = kind;
    this.deployment = Deployment.require(session);
  }

  /**
   * Returns once the service has reached the cluster.
   *
   * @param password of the service's user, so that an interruption locks nobody out; empty for a
   *     new one
   */
  public void start(StoredCommand command, String password) {
    try (ClusterConnection cluster = connect()) {
      ClusterStatusResponse before = cluster.status();
      ServedLevel.require(before.getFeatureLevel());
      List<String> arguments = new ArrayList<>(command.getArgumentsList());
      Map<String, String> secrets = new TreeMap<>(command.getFilesMap());
      if (cluster.logIn()) {
        String chosen = password.isEmpty() ? Secrets.randomText() : password;
        arguments.add("--user=" + kind.serviceName());
        secrets.put(StoredService.PASSWORD_OPTION, chosen);
        session
            .progress()
            .change(
                "give the user " + kind.serviceName() + " its password and the root role",
                () -> Users.makeRoot(cluster.client().access(), kind.serviceName(), chosen));
      }
      session.repositoryServices().deploy(kind, target(), arguments, secrets);
      session.progress().await("the service works", () -> obstacles(before, cluster.status()));
      if (kind == Kind.BACKUP) {
        forgetAllBut(SwarmSchedules.of(command), cluster);
      }
    }
  }

  /** Only after the former task has ended, because that would announce its schedules again. */
  private void forgetAllBut(SwarmSchedules schedules, ClusterConnection cluster) {
    for (BackupStatus known : cluster.status().getBackup().getFurtherList()) {
      if (!schedules.byName().containsKey(known.getScheduleName())) {
        RunUpdate removal =
            RunUpdate.newBuilder()
                .setScheduleName(known.getScheduleName())
                .setSchedule(BackupSchedule.getDefaultInstance())
                .build();
        session
            .progress()
            .retry(
                "the cluster has forgotten the schedule " + known.getScheduleName(),
                () -> send(removal, cluster));
      }
    }
  }

  private static void send(RunUpdate update, ClusterConnection cluster) {
    try {
      var _ =
          BackupsGrpc.newBlockingStub(cluster.client().channel())
              .withDeadlineAfter(Duration.ofSeconds(15))
              .updateRun(update);
    } catch (StatusRuntimeException e) {
      throw StatusMapper.of(e, /* mayHaveApplied= */ true);
    }
  }

  /** The cluster's status, for checks before a change. */
  public ClusterStatusResponse status() {
    try (ClusterConnection cluster = connect()) {
      return cluster.status();
    }
  }

  /**
   * Restarts the service, which begins with a backup for each schedule, and waits for these.
   *
   * @return their status afterwards
   */
  public List<BackupStatus> backUpNow(Set<String> names) {
    try (ClusterConnection cluster = connect()) {
      ClusterStatusResponse before = cluster.status();
      session.repositoryServices().restart(kind);
      session.progress().await("the service works", () -> obstacles(before, cluster.status()));
      AtomicReference<BackupStatus> latest = new AtomicReference<>(before.getBackup());
      session
          .progress()
          .await(
              "the backup has ended",
              () -> {
                latest.set(cluster.status().getBackup());
                return pending(names, before.getBackup(), requireNonNull(latest.get()));
              },
              () -> requireNonNull(latest.get()).getRunning() > 0);
      return ScheduleNames.allIn(requireNonNull(latest.get())).stream()
          .filter(each -> names.contains(ScheduleNames.of(each)))
          .toList();
    }
  }

  /**
   * The schedules without a backup that began after the earlier status. Each backup follows a
   * report of its schedule, so one that was running then has no later report before it.
   */
  static List<String> pending(Set<String> names, BackupStatus before, BackupStatus now) {
    Map<String, Long> reported = new HashMap<>();
    ScheduleNames.allIn(before)
        .forEach(
            each -> reported.put(ScheduleNames.of(each), each.getSchedule().getReportedMillis()));
    Set<String> pending = new TreeSet<>(names);
    for (BackupStatus each : ScheduleNames.allIn(now)) {
      long reportedMillis = each.getSchedule().getReportedMillis();
      if (reportedMillis != reported.getOrDefault(ScheduleNames.of(each), 0L)
          && each.getLast().getBeganMillis() >= reportedMillis) {
        pending.remove(ScheduleNames.of(each));
      }
    }
    return pending.stream().map(name -> "that of the schedule " + name + " has not").toList();
  }

  /** Leaves the repository as it is, and a standby read-only. */
  public void remove() {
    session.repositoryServices().remove(kind, /* withSecrets= */ true);
    try (ClusterConnection cluster = connect()) {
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
    if (credentials == null) {
      credentials = Credentials.read(session, deployment);
    }
    ClusterConnection cluster = new ClusterConnection(session, deployment.hosts(), credentials);
    try {
      new Nodes(session, cluster).awaitLogin();
      return cluster;
    } catch (RuntimeException e) {
      cluster.close();
      throw e;
    }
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
