package dev.trivet.state.keys;

import dev.trivet.state.entry.Counter;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;

/**
 * The revisions that a restore, promotion or recovery has skipped, because the lost cluster may
 * have issued them. Every other revision has events, so a gap needs no record of its own, and every
 * copy of the history has it.
 *
 * <p>The last revision of a gap is the one from which the cluster continued. Like revision 1 of a
 * new cluster, it has no events but can be read.
 */
public final class RevisionGaps {
  /** No gap is shorter. Fewer missing revisions are damage. */
  public static final long MIN_LENGTH = 1 << 10;

  private RevisionGaps() {}

  /**
   * The last revision of the gap that has this one; a lower number if it is in none.
   *
   * @param revision neither compacted nor in the future
   */
  public static long endOf(Rows rows, long revision) {
    try (Cursor cursor = rows.scan(Table.REVISIONS, KeyTables.revisionsFrom(revision), null)) {
      return cursor.next()
          ? RevisionRow.of(cursor.key()).revision() - 1
          : Counter.REVISION.in(rows);
    }
  }

  /** Whether a revision that is neither compacted nor in the future may be a lost one. */
  static boolean isLost(Rows rows, long revision) {
    return revision > 1 && endOf(rows, revision) > revision;
  }

  /** How many revisions with events follow the compacted one. */
  public static long countKept(Rows rows) {
    long now = Counter.REVISION.in(rows);
    long count = 0;
    // Every revision up to this one is counted. That of a new cluster counts too.
    long done = Counter.COMPACTED_REVISION.in(rows);
    while (done < now) {
      long first = Math.max(done, endOf(rows, done + 1)) + 1;
      long last = lastBeforeGap(rows, first - 1, now);
      count += last - first + (done == 0 ? 2 : 1);
      done = Math.max(last, done + 1);
    }
    return count;
  }

  /** Searches with growing steps, since a later run of revisions could mislead a bisection. */
  private static long lastBeforeGap(Rows rows, long from, long now) {
    long last = from;
    long step = 1;
    while (step > 0) {
      boolean hasEvents = last + step <= now && endOf(rows, last + step) < last + step;
      last += hasEvents ? step : 0;
      step = hasEvents ? 2 * step : step / 2;
    }
    return last;
  }
}
