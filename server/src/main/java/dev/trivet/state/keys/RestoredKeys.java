package dev.trivet.state.keys;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;

/**
 * Rows of the history and of the list of revisions, as a snapshot has them.
 *
 * <p>Invariant: after any rows in any order, the current value of every key is what its newest row
 * of history says.
 */
public final class RestoredKeys {
  /** One key byte, the terminator and a revision. */
  private static final int MIN_HISTORY_ROW_BYTES = 11;

  private RestoredKeys() {}

  /** One version of a key. */
  public static void version(EntryContext context, byte[] historyRow, byte[] value) {
    KeyRow version = parse(historyRow, value);
    context.rows().put(Table.HISTORY, historyRow, value);
    byte[] key = KeyTables.keyOf(historyRow);
    if (!hasNewer(context.rows(), key, version.mod())) {
      KeyWriter.restore(context, key, version);
    }
  }

  static KeyRow parse(byte[] historyRow, byte[] value) {
    if (historyRow.length < MIN_HISTORY_ROW_BYTES) {
      throw malformed("history");
    }
    try {
      return KeyRow.of(value);
    } catch (IllegalStateException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(String.valueOf(e.getMessage()), e);
    }
  }

  /** One row of the list of revisions. */
  public static void revision(EntryContext context, byte[] revisionRow, byte[] key) {
    requireRevision(revisionRow, key);
    context.rows().put(Table.REVISIONS, revisionRow, key);
  }

  /** Throws INVALID_ARGUMENT unless this is a row of the list of revisions. */
  public static void requireRevision(byte[] revisionRow, byte[] key) {
    if (!RevisionRow.isWellFormed(revisionRow) || key.length == 0) {
      throw malformed("revisions");
    }
  }

  static boolean hasNewer(Rows rows, byte[] key, long revision) {
    try (Cursor newer =
        rows.scan(
            Table.HISTORY,
            KeyTables.historyRow(key, revision + 1),
            KeyTables.historyRow(key, Long.MAX_VALUE))) {
      return newer.next();
    }
  }

  private static TrivetException malformed(String table) {
    return ErrorCode.INVALID_ARGUMENT.exception("a row of '" + table + "' is malformed");
  }
}
