package dev.trivet.cli.admin;

import dev.trivet.cli.output.Output;
import dev.trivet.client.Cluster;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.layout.LayoutStatus;
import dev.trivet.proto.layout.MemberShare;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/** Retries the idempotent calls that change the layout, and waits for their moves. */
final class LayoutCalls {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final long PROGRESS_SECONDS = 5;

  /** Moves also block briefly, until a member has restarted or has unlinked what moved away. */
  private static final long BLOCKED_MINUTES = 15;

  /** Covers a leader change, or the restart of the only endpoint. */
  static final Duration OUTAGE_LIMIT = Duration.ofSeconds(30);

  private LayoutCalls() {}

  /** Retries transient errors, and the absence of a node that may still be starting. */
  static <T> T retry(Duration limit, Output output, Supplier<T> call) throws InterruptedException {
    Deadline deadline = Deadline.after(limit.toMillis(), TimeUnit.MILLISECONDS);
    ErrorCode reported = null;
    while (true) {
      try {
        return call.get();
      } catch (TrivetException e) {
        if (deadline.isExpired()
            || !(e.code().isTransient() || e.code() == ErrorCode.NO_NEWCOMER)) {
          throw e;
        }
        if (e.code() != reported) {
          output.hint("waiting: " + e.getMessage());
          reported = e.code();
        }
      }
      Thread.sleep(POLL);
    }
  }

  /**
   * Shows the progress until a condition on the layout and a member's share holds.
   *
   * @throws TrivetException CHECK_FAILED if the moves stay blocked, or the member is gone
   */
  static void await(
      Cluster cluster, String name, Output output, BiPredicate<LayoutStatus, MemberShare> isDone)
      throws InterruptedException {
    Deadline blocked = Deadline.after(BLOCKED_MINUTES, TimeUnit.MINUTES);
    Deadline quiet = Deadline.after(0, TimeUnit.SECONDS);
    // The responding node may not have applied the change yet.
    Deadline applied = Deadline.after(OUTAGE_LIMIT.toSeconds(), TimeUnit.SECONDS);
    String shown = "";
    while (true) {
      LayoutStatus layout = retry(OUTAGE_LIMIT, output, cluster::status).getLayout();
      Optional<MemberShare> share =
          layout.getMembersList().stream()
              .filter(each -> each.getMember().getName().equals(name))
              .findFirst();
      if (share.isPresent() && isDone.test(layout, share.get())) {
        return;
      }
      if (share.isEmpty() && applied.isExpired()) {
        throw ErrorCode.CHECK_FAILED.exception(name + " is not in the layout");
      }
      if (layout.getBlockedReason().isEmpty()) {
        blocked = Deadline.after(BLOCKED_MINUTES, TimeUnit.MINUTES);
      } else if (blocked.isExpired()) {
        throw ErrorCode.CHECK_FAILED.exception(
            "the moves have been blocked for %d minutes, and resume when they can: %s"
                .formatted(BLOCKED_MINUTES, layout.getBlockedReason()));
      }
      String progress = LayoutTable.progress(layout);
      if (quiet.isExpired() && !progress.equals(shown)) {
        output.hint(progress);
        shown = progress;
        quiet = Deadline.after(PROGRESS_SECONDS, TimeUnit.SECONDS);
      }
      Thread.sleep(POLL);
    }
  }
}
