package dev.trivet.state.backup;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.keys.KeyCommands;

/**
 * Skips the numbers that a cluster may have issued after the state from which this one continues.
 * Clients have seen them, and compare them with new ones. The constants are part of the log's
 * format.
 */
public final class LostNumbers {
  /** More than any cluster uses. The product stays exact in a double until the year 2248. */
  private static final long OBJECT_NUMBERS_PER_MILLI = 1 << 10;

  private static final long OBJECT_MARGIN = 1L << 32;
  private static final long MAX_REVISION_BUMP = 1_000_000_000_000L;

  private LostNumbers() {}

  /** {@link #skipObjectNumbers(EntryContext, long, long)} at the log's time, from level 8 on. */
  public static void skipObjectNumbers(EntryContext context, long lastKnown) {
    if (FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_5) {
      skipObjectNumbers(context, lastKnown, context.timeMillis());
    }
  }

  /**
   * Raises the counter behind version ids, upload ids and the sequencers of events.
   *
   * <p>It continues from the time, which no counter overtakes. A fixed step would give the same
   * numbers to two clusters that continue from one backup, so that is only the fallback for a clock
   * that is behind.
   *
   * @param lastKnown the lost cluster's counter in the saved state
   */
  public static void skipObjectNumbers(EntryContext context, long lastKnown, long nowMillis) {
    long byClock = nowMillis * OBJECT_NUMBERS_PER_MILLI;
    long next = byClock > lastKnown ? byClock : lastKnown + OBJECT_MARGIN;
    context.set(Counter.OBJECT_VERSION, Math.max(context.get(Counter.OBJECT_VERSION), next));
  }

  /**
   * Raises the revision of the keys, unless the count is 0. The history must have no gap, so it is
   * compacted, which also makes watchers reload.
   */
  public static void skipRevisions(EntryContext context, long count) {
    if (count < 0 || count > MAX_REVISION_BUMP) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the revision is raised by 0 to " + MAX_REVISION_BUMP + ", not by " + count);
    }
    if (count > 0) {
      long revision = Counter.readableRevision(context.rows()) + count;
      context.set(Counter.REVISION, revision);
      var _ =
          KeyCommands.compact(
              context, CompactionRequest.newBuilder().setRevision(revision).build());
    }
  }
}
