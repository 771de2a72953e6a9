package dev.trivet.driver.docker.agent;

import static java.util.Objects.requireNonNull;

import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.driver.docker.VolumePlugin;
import dev.trivet.driver.docker.failover.Evictions;
import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.proto.api.VolumesGrpc;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.ServicesGrpc;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The work that a driver does for the agent that started it. Each task has its own thread, because
 * a cluster or a swarm without a leader keeps requests waiting.
 */
public final class ServerWatch implements AutoCloseable {
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(4);
  private static final Duration SUSPECT_INTERVAL = Duration.ofSeconds(1);
  private static final Duration INTERVAL_AFTER_FAILURE = Duration.ofSeconds(30);
  private static final Duration CLUSTER_TIMEOUT = Duration.ofSeconds(30);

  /** The previous driver may not have seen a container that started this long before its end. */
  private static final Duration HANDOVER_TIME = Duration.ofSeconds(30);

  private final @Nullable Evictions evictions;
  private final DutyRunner duties = DutyRunner.standalone();

  private ServerWatch(@Nullable Evictions evictions) {
    this.evictions = evictions;
  }

  /**
   * Starts watching the containers and services of this server.
   *
   * @param evicts whether a manager moves the services of a lost server
   */
  public static ServerWatch start(VolumePlugin plugin, boolean evicts) {
    return start(
        plugin,
        VolumeAgent::localDocker,
        Evictions.start(plugin.lostServers(), evicts, InstantSource.system()));
  }

  /**
   * Watches nothing but the daemon of {@code docker}, from which each thread gets its own client.
   */
  static ServerWatch start(VolumePlugin plugin, Supplier<DockerApi> docker) {
    return start(plugin, docker, null);
  }

  private static ServerWatch start(
      VolumePlugin plugin, Supplier<DockerApi> docker, @Nullable Evictions evictions) {
    // The agent copies these messages from the driver's standard output to its own.
    VolumeUsers users = new VolumeUsers(docker.get(), VolumeAgent::print);
    LocalTwins twins = new LocalTwins(docker.get(), plugin::creationOf, VolumeAgent::print);
    OptionWatch options =
        new OptionWatch(
            docker.get(),
            plugin.options()::apply,
            Instant.now().minus(HANDOVER_TIME),
            VolumeAgent::print);
    OomScores scores = new OomScores(docker.get());
    // A listing is costly with the containerd image store, so the tasks share one.
    DockerApi lister = docker.get();
    AtomicReference<List<ContainerSummary>> running = new AtomicReference<>(List.of());
    var volumes = VolumesGrpc.newBlockingStub(plugin.channel());
    WorkloadReporter workloads =
        new WorkloadReporter(
            docker.get(),
            plugin::sessionIds,
            description -> volumes.withDeadlineAfter(CLUSTER_TIMEOUT).describeSession(description));
    var services = ServicesGrpc.newBlockingStub(plugin.channel());
    SurveyReporter surveys =
        new SurveyReporter(
            docker.get(),
            () ->
                ServerReport.newBuilder()
                    .addAllAwaitedVolumes(plugin.awaitedVolumes())
                    .setFailoverProblem(evictions == null ? "" : evictions.problem())
                    .build(),
            report -> services.withDeadlineAfter(CLUSTER_TIMEOUT).report(report),
            InstantSource.system());
    ServerWatch watch = new ServerWatch(evictions);
    watch.repeat(
        "container-check",
        () -> {
          running.set(lister.containers(DockerApi.ALL));
          users.check(requireNonNull(running.get()));
          return users.hasSuspects() ? SUSPECT_INTERVAL : CHECK_INTERVAL;
        });
    watch.repeat("twin-check", () -> twins.check() ? SUSPECT_INTERVAL : CHECK_INTERVAL);
    watch.repeat(
        "option-check",
        () -> {
          options.check(requireNonNull(running.get()));
          return CHECK_INTERVAL;
        });
    watch.repeat(
        "oom-scores",
        () -> {
          scores.lower(requireNonNull(running.get()));
          return CHECK_INTERVAL;
        });
    watch.repeat(
        "workload-reporter", () -> workloads.report() ? CHECK_INTERVAL : INTERVAL_AFTER_FAILURE);
    watch.repeat(
        "survey-reporter",
        () -> surveys.report() ? SurveyReporter.INTERVAL : INTERVAL_AFTER_FAILURE);
    watch.repeat("rollbacks", new Rollbacks(plugin.lostServers())::completeAll);
    return watch;
  }

  private void repeat(String name, Duty.PacedStep step) {
    duties.repeat(name, CHECK_INTERVAL, step);
  }

  @Override
  public void close() {
    duties.closeAll();
    if (evictions != null) {
      evictions.close();
    }
  }
}
