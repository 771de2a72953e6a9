package dev.trivet.state.backup;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.etcd.CompactionRequest;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.keys.KeyCommands;
import dev.trivet.state.keys.RevisionGaps;
import dev.trivet.store.Rows;

/**
 * Skips the numbers that a cluster may have issued after the state from which this one continues.
 * Clients have seen them, and compare them with new ones. The constants are part of the log's
 * format.
 */
public final class CounterBump {
  /** More than any cluster uses. The product stays exact in a double until the year 2248. */
  private static final long NUMBERS_PER_MILLI = 1 << 10;

  private static final long MARGIN = 1L << 32;
  private static final long MAX_REVISION_BUMP = 1_000_000_000_000L;

  /** More than the writes that a loss is likely to cover. */
  private static final long UNFINALIZED_BUMP = 1_000_000_000;

  private CounterBump() {}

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
    long byClock = nowMillis * NUMBERS_PER_MILLI;
    long next = byClock > lastKnown ? byClock : lastKnown + MARGIN;
    context.set(Counter.OBJECT_VERSION, Math.max(context.get(Counter.OBJECT_VERSION), next));
  }

  /**
   * {@link #skipRevisions(EntryContext, long, long)} at the log's time; below level 10, only the
   * count.
   */
  public static void skipRevisions(EntryContext context, long count) {
    if (FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_7) {
      skipRevisions(context, count, context.timeMillis());
    } else if (requireCount(count) > 0) {
      raiseRevision(context, Counter.readableRevision(context.rows()) + count);
    }
  }

  /**
   * Raises the revision of the keys, which continues from the time as the objects' numbers do.
   *
   * @param count how many more revisions to skip
   */
  public static void skipRevisions(EntryContext context, long count, long nowMillis) {
    long lastKnown = Counter.readableRevision(context.rows());
    long byClock = nowMillis * NUMBERS_PER_MILLI;
    long next = byClock > lastKnown + RevisionGaps.MIN_LENGTH ? byClock : lastKnown + MARGIN;
    raiseRevision(context, next + requireCount(count));
  }

  /**
   * The count to propose for a request. Nodes of levels 8 and 9 skip no revisions by themselves.
   */
  public static long countFor(Rows rows, long requested) {
    int level = FeatureLevel.in(rows);
    return requested == 0 && level >= FeatureLevel.VERSION_0_5 && level < FeatureLevel.VERSION_0_7
        ? UNFINALIZED_BUMP
        : requested;
  }

  private static long requireCount(long count) {
    if (count < 0 || count > MAX_REVISION_BUMP) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the revision is raised by 0 to " + MAX_REVISION_BUMP + ", not by " + count);
    }
    return count;
  }

  /** Below level 10, a node may not understand a gap in the history, so that is compacted. */
  private static void raiseRevision(EntryContext context, long revision) {
    context.set(Counter.REVISION, revision);
    if (FeatureLevel.in(context.rows()) < FeatureLevel.VERSION_0_7) {
      var _ =
          KeyCommands.compact(
              context, CompactionRequest.newBuilder().setRevision(revision).build());
    }
  }
}
