package dev.trivet.cli.admin;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.client.Cluster;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.rpc.Blocking;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.api.MembersResponse;
import io.grpc.Deadline;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "add",
    description = "Add a node that is waiting to join: copy the data to it, then make it a voter.",
    footer = {
      "If a member has the same name, the node replaces it.",
      "If the command is interrupted, check 'trivet cluster status'. Add a node that is still",
      "waiting again; finish adding a learner with 'trivet cluster promote'.",
      "Example: trivet cluster add n4"
    })
final class ClusterAddCommand implements Callable<Integer> {
  /** No progress is shown for an operation that finishes sooner. */
  private static final long QUIET_SECONDS = 1;

  /** How long to wait for a learner that makes no progress. */
  private static final long CATCH_UP_MINUTES = 10;

  private static final long PAUSE_MILLIS = 200;

  /** Each attempt makes the cluster count the copies of its extents. */
  private static final long FETCH_PAUSE_MILLIS = 1_000;

  @Mixin private final Connection connection = new Connection();
  @Mixin private final Output output = new Output();

  @Parameters(paramLabel = "NAME", description = "The waiting node.")
  private String name = "";

  @Option(names = "--learner", description = "Add it as a learner, without a vote.")
  private boolean staysLearner;

  @Option(
      names = "--force",
      description = "Replace a member even if extents lose copies, and print what is lost.")
  private boolean force;

  @Override
  public Integer call() throws InterruptedException {
    try (TrivetClient client = connection.connect()) {
      MembersResponse members = admit(client.cluster());
      if (!staysLearner) {
        ClusterCommand.printWarnings(members, output);
        members = promote(client.cluster());
        output.hint(name + " has caught up and is being promoted to voter");
      }
      ClusterCommand.print(members, output);
      return 0;
    }
  }

  private MembersResponse admit(Cluster cluster) {
    CompletableFuture<MembersResponse> admission = cluster.addAsync(name, force);
    CompletableFuture.delayedExecutor(QUIET_SECONDS, TimeUnit.SECONDS)
        .execute(
            () -> {
              if (!admission.isDone()) {
                output.hint(name + " is receiving the data");
              }
            });
    return Blocking.on(admission);
  }

  /** Promotion is idempotent, so all transient errors are retried. */
  private MembersResponse promote(Cluster cluster) throws InterruptedException {
    Deadline deadline = Deadline.after(CATCH_UP_MINUTES, TimeUnit.MINUTES);
    String told = "";
    long fewestMissing = Long.MAX_VALUE;
    while (true) {
      try {
        return cluster.promote(name);
      } catch (TrivetException e) {
        if (!mayPass(e.code())) {
          throw e;
        }
        if (e.code() == ErrorCode.COPIES_MISSING) {
          long missing = missingExtents(cluster);
          if (missing < fewestMissing) {
            fewestMissing = missing;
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
        if (e.code() != ErrorCode.LEARNER_NOT_READY && !why.equals(told)) {
          output.hint("waiting: " + why);
          told = why;
        }
      }
      Thread.sleep(PAUSE_MILLIS);
    }
  }

  /** How many extents the learner has yet to fetch; the largest value if that is unknown. */
  private long missingExtents(Cluster cluster) {
    try {
      return cluster.status().getMembersList().stream()
          .filter(member -> member.getName().equals(name) && member.getIsReachable())
          .mapToLong(MemberStatus::getMissingExtents)
          // A node that is still comparing its tables with its disk reports 1.
          .filter(missing -> missing > 1)
          .findFirst()
          .orElse(Long.MAX_VALUE);
    } catch (TrivetException _) {
      return Long.MAX_VALUE;
    }
  }

  private static boolean mayPass(ErrorCode code) {
    return code.isTransient()
        || code == ErrorCode.LEARNER_NOT_READY
        || code == ErrorCode.COPIES_MISSING;
  }
}
