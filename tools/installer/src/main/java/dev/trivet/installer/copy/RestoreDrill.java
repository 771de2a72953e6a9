package dev.trivet.installer.copy;

import com.google.common.base.Ascii;
import com.google.common.base.Stopwatch;
import dev.trivet.client.Failures;
import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.restore.SavedState;
import dev.trivet.installer.restore.SavedStates;
import dev.trivet.installer.restore.Source;
import dev.trivet.installer.restore.SwarmDefinitions;
import dev.trivet.proto.definitions.SavedService;
import dev.trivet.proto.services.ServicesGrpc;
import dev.trivet.proto.services.StackDrill;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The steps of {@code trivet swarm drill} for a stack: start a copy of a saved state, check it, and
 * remove it.
 */
public final class RestoreDrill {
  private static final int MAX_FAILURE_CHARS = 900;
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(15);

  /**
   * A shell command that must succeed in a container of the copy.
   *
   * @param command empty for none
   */
  public record Check(String service, String command) {}

  /**
   * A drill that has passed.
   *
   * @param took from the start of the restore until every service was healthy
   */
  public record Result(SavedState state, Duration took) {}

  private final SwarmSession session;
  private final Steps progress;
  private final TrivetClient client;
  private final String stack;

  /** Null until one is chosen. */
  private @Nullable SavedState state;

  public RestoreDrill(SwarmSession session, TrivetClient client, String stack) {
    this.session = session;
    this.progress = session.progress();
    this.client = client;
    this.stack = stack;
  }

  /**
   * Runs a drill, and tells the cluster its result if it is that of a backup. One that cannot open
   * its repository has failed too. A mistake in the arguments is no result.
   *
   * @param attempt opens the repository, and calls {@link #prove}
   */
  public Result reporting(StackCopy.Request request, Supplier<Result> attempt) {
    // With paths, the other data is the present one, which proves nothing about the backup.
    if (!request.paths().isEmpty()) {
      return attempt.get();
    }
    Result result;
    try {
      result = attempt.get();
    } catch (RuntimeException e) {
      boolean isMistake =
          e instanceof TrivetException error && error.code() == ErrorCode.INVALID_ARGUMENT;
      if (!isMistake
          && (state == null
              ? request.source().kind() == Source.Kind.BACKUP
              : state.kind() == Source.Kind.BACKUP)) {
        try {
          report(
              StackDrill.newBuilder()
                  .setFailure(
                      Ascii.truncate(String.valueOf(e.getMessage()), MAX_FAILURE_CHARS, "...")));
        } catch (TrivetException unreported) {
          progress.say("warning: the failure raises no alert: " + unreported.getMessage());
        }
      }
      throw e;
    }
    if (result.state().kind() == Source.Kind.BACKUP) {
      report(StackDrill.newBuilder().setRestoreMillis(result.took().toMillis()));
    }
    return result;
  }

  static String copyOf(String stack) {
    return stack + "-drill";
  }

  private void report(StackDrill.Builder drill) {
    drill.setStack(stack).setBackupId(state == null ? "" : state.name());
    progress.retry(
        "the cluster has the result",
        () -> {
          try {
            var _ =
                ServicesGrpc.newBlockingStub(client.channel())
                    .withDeadlineAfter(REPORT_TIMEOUT)
                    .reportDrill(drill.build());
          } catch (StatusRuntimeException e) {
            TrivetException failure = Failures.of(e, /* mayHaveApplied= */ false);
            if (failure.code() != ErrorCode.UPGRADE_NOT_FINALIZED) {
              throw failure;
            }
            progress.say(
                "warning: the verdict shows drills only after 'trivet cluster finalize-upgrade'");
          }
        });
  }

  /**
   * The copy is removed also after a failure, and before the drill if an interrupted one has left
   * it.
   */
  public Result prove(SavedStates states, StackCopy.Request request, Check check) {
    StackCopy copy = new StackCopy(session, client, states, stack, copyOf(stack));
    copy.removeIfPresent(/* purges= */ true);
    StackCopy.Plan plan = copy.plan(request);
    state = plan.source();
    for (SavedService service : plan.services().getServicesList()) {
      if (service.getSlotsCount() > 0) {
        throw ErrorCode.CHECK_FAILED.exception(
            "%s cannot start by itself, because the numbers of its replicas have a gap: %s"
                .formatted(service.getService().getName(), service.getSlotsList()));
      }
    }
    progress.say(
        "if the drill is interrupted, run it again, or remove its copy: trivet swarm clone %s %s --remove"
            .formatted(stack, copyOf(stack)));
    Stopwatch watch = Stopwatch.createStarted();
    Duration took;
    try {
      var _ = copy.create(plan);
      copy.awaitHealthy();
      took = watch.elapsed();
      if (!check.command().isEmpty()) {
        run(
            copy.names().service(check.service(), SwarmDefinitions.specsOf(plan.services())),
            check.command());
      }
    } catch (RuntimeException e) {
      try {
        copy.removeIfPresent(/* purges= */ true);
      } catch (TrivetException left) {
        progress.say("warning: the copy is not removed: " + left.getMessage());
      }
      throw e;
    }
    copy.removeIfPresent(/* purges= */ true);
    return new Result(plan.source(), took);
  }

  private void run(String service, String command) {
    String managerId = session.managerId();
    Task task =
        session.swarm().tasks(session.swarm().service(service)).stream()
            .filter(Task::isRunning)
            .max(Comparator.comparing(each -> each.nodeId().equals(managerId)))
            .orElseThrow(() ->
                ErrorCode.CHECK_FAILED.exception(
                    service + " has no container to run the command in"));
    progress.say("run the command in " + service);
    try (Daemon daemon =
        new Daemon(
            session.daemonOf(Server.of(session.swarm().node(task.nodeId()))).address(),
            progress.timeout())) {
      DockerApi docker = new DockerApi(daemon);
      String exec =
          docker.createExec(
              task.containerId(),
              Json.object()
                  .put("AttachStdout", true)
                  .put("AttachStderr", true)
                  .put("Cmd", List.of("sh", "-c", command)));
      daemon
          .require("POST", "/exec/" + exec + "/start", Json.object())
          .output()
          .lines()
          .forEach(line -> progress.say("  " + line.replaceAll("\\p{Cc}", " ")));
      progress.await(
          "the command has ended",
          () -> docker.exitCodeOf(exec).isPresent() ? List.of() : List.of("it runs"));
      long code = docker.exitCodeOf(exec).orElseThrow();
      if (code != 0) {
        throw ErrorCode.CHECK_FAILED.exception(
            "the command in %s exited with %d".formatted(service, code));
      }
    }
  }
}
