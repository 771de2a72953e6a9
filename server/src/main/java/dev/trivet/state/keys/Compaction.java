package dev.trivet.state.keys;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Removes compacted history in bounded steps, so that the apply thread never stalls.
 *
 * <p>For every change up to the compacted revision, in order, it removes the preceding version. If
 * the change is below the compacted revision, it also removes the change's row in the list of
 * revisions, and its tombstone if it has one. The rows of the compacted revision stay, since it can
 * still be read and watched from.
 *
 * <p>The list of revisions is read from its beginning and has all the information needed, so no
 * version has to be read.
 *
 * <p>The leader proposes steps for 100 ms in every 300.
 */
public final class Compaction {
  /** The number of changes that one step processes. */
  private static final int STEP_ROWS = 2_000;

  /**
   * The row with the revision below which the list is empty. Deleted rows remain as tombstones at
   * first, and each scan from the table's start would pass over all of them. The row can be derived
   * from the list, so it is not part of the replicated state.
   */
  private static final byte[] BEGINNING = "revisions-begin".getBytes(US_ASCII);

  /**
   * The last processed row of the compacted revision. Those rows stay in the list, and one revision
   * may have more of them than one step processes.
   */
  private static final byte[] DONE = "revisions-done".getBytes(US_ASCII);

  private Compaction() {}

  public static void step(EntryContext context) {
    long compacted = context.get(Counter.COMPACTED_REVISION);
    int seen = 0;
    long last = 0;
    byte[] row = new byte[0];
    try (Cursor cursor = left(context.rows(), compacted)) {
      while (seen < STEP_ROWS && cursor.next()) {
        seen++;
        row = cursor.key();
        byte[] key = cursor.value();
        RevisionRow change = RevisionRow.of(row).complete(context.rows(), key);
        removeVersions(context, compacted, change, key);
        if (change.revision() < compacted) {
          context.rows().delete(Table.REVISIONS, row);
        }
        last = change.revision();
      }
    }
    if (seen > 0) {
      context.rows().put(Table.LOCAL, BEGINNING, KeyTables.revisionsFrom(last));
    }
    if (seen > 0 && last == compacted) {
      context.rows().put(Table.LOCAL, DONE, row);
    }
  }

  /** Whether anything is left to be removed. */
  static boolean isDue(Rows rows) {
    try (Cursor cursor = left(rows, Counter.COMPACTED_REVISION.in(rows))) {
      return cursor.next();
    }
  }

  /** The rows that have not been processed since the last compaction. */
  private static Cursor left(Rows rows, long compacted) {
    byte[] done = rows.get(Table.LOCAL, DONE);
    return done == null || ByteBuffer.wrap(done).getLong() != compacted
        ? givenUp(rows, compacted + 1)
        : rows.scan(
            Table.REVISIONS,
            Arrays.copyOf(done, done.length + 1),
            KeyTables.revisionsFrom(compacted + 1));
  }

  /** The list of revisions from where it begins now. */
  static Cursor givenUp(Rows rows, long toExclusive) {
    byte[] beginning = rows.get(Table.LOCAL, BEGINNING);
    return rows.scan(
        Table.REVISIONS,
        beginning == null ? new byte[0] : beginning,
        KeyTables.revisionsFrom(toExclusive));
  }

  private static void removeVersions(
      EntryContext context, long compacted, RevisionRow change, byte[] key) {
    if (change.previous() != 0) {
      Versions.remove(context.rows(), key, change.previous());
    }
    if (change.kind() == RevisionRow.Kind.DELETE && change.revision() < compacted) {
      context.rows().delete(Table.HISTORY, KeyTables.historyRow(key, change.revision()));
    }
  }
}
