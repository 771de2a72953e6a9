package dev.trivet.cli.admin;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.client.Cluster;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.FetchProgress;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.api.MembersResponse;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "add",
    description = "Add a node that is waiting to join, as a voter or for its disk.",
    footer = {
      "Without options, it copies the data to the node, then makes it a voter. If a member",
      "has the same name, the node replaces it. Once --storage has been used, every member",
      "holds a share of the data, and the cluster chooses its three voters itself.",
      "If the command is interrupted, check 'trivet cluster status'. Add a node that is still",
      "waiting again; finish adding a learner with 'trivet cluster promote'.",
      "Example: trivet cluster add --storage n4"
    })
final class ClusterAddCommand extends ClientAction {
  /** No progress is shown for an operation that finishes sooner. */
  private static final long QUIET_SECONDS = 1;

  /** How long to wait for a learner that makes no progress. */
  private static final long CATCH_UP_MINUTES = 10;

  private static final long PAUSE_MILLIS = 200;

  /** How long a node that was just started may take to ask to join. */
  private static final Duration ARRIVAL_LIMIT = Duration.ofMinutes(1);

  private static final int VOTERS_WITH_A_LAYOUT = 3;

  /** Each attempt makes the cluster count the copies of its extents. */
  private static final long FETCH_PAUSE_MILLIS = 1_000;

  /** While a learner lacks this many, its status is polled in place of further attempts. */
  private static final long MANY_EXTENTS = 5_000;

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

  @Parameters(paramLabel = "NAME", description = "The waiting node.")
  private String name = "";

  @Option(names = "--learner", description = "Add it as a learner, without a vote.")
  private boolean staysLearner;

  @Option(
      names = "--storage",
      description =
          "Add its disk to the capacity. Data moves in the background. Can be repeated; on a member, it cancels a drain.")
  private boolean isStorage;

  @Option(names = "--zone", paramLabel = "ZONE", description = "With --storage: its zone label.")
  private String zone = "";

  @Option(names = "--wait", description = "With --storage: wait until the data has moved.")
  private boolean waits;

  @Option(
      names = "--force",
      description = "Replace a member even if extents lose copies, and print what is lost.")
  private boolean force;

  @Override
  protected void run() throws InterruptedException {
    if (isStorage && staysLearner) {
      throw ErrorCode.INVALID_ARGUMENT.exception("use either --storage or --learner");
    }
    if (!isStorage && (waits || !zone.isEmpty())) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--zone and --wait need --storage");
    }
    TrivetClient client = client();
    if (isStorage) {
      addStorage(client.cluster());
      return;
    }
    MembersResponse members = admit(client.cluster().addAsync(name, force));
    if (!staysLearner) {
      ClusterCommand.printWarnings(members, output);
      members = promote(client.cluster());
    }
    ClusterCommand.print(members, output);
  }

  private void addStorage(Cluster cluster) throws InterruptedException {
    MembersResponse members =
        LayoutCalls.retry(
            ARRIVAL_LIMIT,
            output,
            () -> requireReachable(admit(cluster.addStorageAsync(name, zone.strip(), force))));
    if (waits) {
      LayoutCalls.await(cluster, name, output, (layout, _) -> layout.getMovesLeft() == 0);
    } else {
      output.hint(
          "data moves to "
              + name
              + " in the background; 'trivet cluster status' shows the progress");
    }
    ClusterCommand.print(members, output);
  }

  /** The call also succeeds for a dead member whose replacement has not asked to join yet. */
  private MembersResponse requireReachable(MembersResponse members) {
    List<MemberStatus> named =
        members.getMembersList().stream().filter(member -> member.getName().equals(name)).toList();
    if (!named.isEmpty() && named.stream().noneMatch(MemberStatus::getIsReachable)) {
      throw ErrorCode.NO_NEWCOMER.exception(
          name + " is a member, but it is unreachable, and no node has replaced it");
    }
    return members;
  }

  private MembersResponse admit(CompletableFuture<MembersResponse> admission) {
    CompletableFuture.delayedExecutor(QUIET_SECONDS, TimeUnit.SECONDS)
        .execute(() -> {
          if (!admission.isDone()) {
            output.hint(name + " is receiving the data");
          }
        });
    return Blocking.on(admission);
  }

  /** Promotion is idempotent, so all transient errors are retried. */
  private MembersResponse promote(Cluster cluster) throws InterruptedException {
    Deadline deadline = Deadline.after(CATCH_UP_MINUTES, TimeUnit.MINUTES);
    String printed = "";
    FetchProgress progress = new FetchProgress();
    while (true) {
      try {
        MembersResponse members = cluster.promote(name);
        output.hint(name + " has caught up and is being promoted to voter");
        return members;
      } catch (TrivetException e) {
        if (!mayPass(e.code())) {
          return membersIfNoVoterIsNeeded(cluster).orElseThrow(() -> e);
        }
        if (e.code() == ErrorCode.COPIES_MISSING) {
          if (awaitFetches(cluster, progress)) {
            deadline = Deadline.after(CATCH_UP_MINUTES, TimeUnit.MINUTES);
          }
          Thread.sleep(FETCH_PAUSE_MILLIS);
        }
        if (deadline.isExpired()) {
          // Use a different error: the node is now a member, and is no longer waiting to join.
          throw ErrorCode.LEARNER_NOT_READY.exception(
              "%s is a learner and may not have been promoted; run 'trivet cluster promote %s' (%s)"
                  .formatted(name, name, e.getMessage()),
              e);
        }
        String why = String.valueOf(e.getMessage());
        if (e.code() != ErrorCode.LEARNER_NOT_READY && !why.equals(printed)) {
          output.hint("waiting: " + why);
          printed = why;
        }
      }
      Thread.sleep(PAUSE_MILLIS);
    }
  }

  /** A cluster with a layout rejects a fourth voter. The node then has its place as a learner. */
  private Optional<MembersResponse> membersIfNoVoterIsNeeded(Cluster cluster) {
    ClusterStatusResponse status = cluster.status();
    List<MemberStatus> members = status.getMembersList();
    long voters = members.stream().filter(member -> member.getRole().equals("VOTER")).count();
    return status.hasLayout()
            && voters >= VOTERS_WITH_A_LAYOUT
            && members.stream().anyMatch(member -> member.getName().equals(name))
        ? Optional.of(MembersResponse.newBuilder().addAllMembers(members).build())
        : Optional.empty();
  }

  /**
   * Waits while the learner lacks many extents and is fetching them. Returns whether it has made
   * progress.
   */
  private boolean awaitFetches(Cluster cluster, FetchProgress progress)
      throws InterruptedException {
    boolean hasAdvanced = false;
    while (true) {
      OptionalLong missing = missingExtents(cluster);
      if (missing.isEmpty() || !progress.advances(missing.getAsLong())) {
        return hasAdvanced;
      }
      if (missing.getAsLong() < MANY_EXTENTS) {
        return true;
      }
      hasAdvanced = true;
      output.hint("waiting: " + name + " has yet to fetch " + missing.getAsLong() + " extents");
      Thread.sleep(PROGRESS_INTERVAL);
    }
  }

  /** How many extents the learner has yet to fetch, if that is known. */
  private OptionalLong missingExtents(Cluster cluster) {
    try {
      return cluster.status().getMembersList().stream()
          .filter(member -> member.getName().equals(name) && member.getIsReachable())
          .mapToLong(MemberStatus::getMissingExtents)
          // A node that is still comparing its tables with its disk reports at least 1.
          .filter(missing -> missing > 1)
          .findFirst();
    } catch (TrivetException _) {
      return OptionalLong.empty();
    }
  }

  private static boolean mayPass(ErrorCode code) {
    return code.isTransient()
        || code == ErrorCode.LEARNER_NOT_READY
        || code == ErrorCode.COPIES_MISSING;
  }
}
