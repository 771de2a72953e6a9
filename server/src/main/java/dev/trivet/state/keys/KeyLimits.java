package dev.trivet.state.keys;

import dev.trivet.errors.ErrorCode;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.Cursor;
import dev.trivet.store.LimitedRows;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;

/**
 * Limits the keys that one command deletes or scans, from feature level 11 on. Such a command is
 * one revision, so it cannot work in steps, and all other writes wait for it. The constants are
 * part of the log's format.
 */
public final class KeyLimits {
  /** Of a range that is deleted, and of a lease. Deleting that much takes about 1.5 s. */
  public static final long MAX_WEIGHT = 100_000;

  static final String MAX_TEXT = MAX_WEIGHT + " keys, where a key counts once more for each 4 KiB";

  private static final int BYTES_PER_WEIGHT = 4 << 10;
  private static final int MAX_SCANNED_ROWS = 500_000;

  private KeyLimits() {}

  public static boolean areEnabled(Rows rows) {
    return FeatureLevel.in(rows) >= FeatureLevel.VERSION_0_8;
  }

  /** The work of deleting a key, in small keys. */
  static long weightOf(byte[] key, KeyRow row) {
    return 1L + (key.length + row.size()) / BYTES_PER_WEIGHT;
  }

  /** Throws TOO_MANY_KEYS if a range has too many keys to be deleted at once. */
  static void requireDeletable(Rows rows, KeyRange range) {
    if (range.isSingle() || range.isEmpty() || !areEnabled(rows)) {
      return;
    }
    long weight = 0;
    try (Cursor cursor = rows.scan(Table.CURRENT, range.from(), range.to())) {
      while (cursor.next()) {
        byte[] key = cursor.key();
        weight += weightOf(key, KeyRow.of(cursor.value()));
        if (weight > MAX_WEIGHT) {
          throw ErrorCode.TOO_MANY_KEYS.exception(
              "one request deletes at most "
                  + MAX_TEXT
                  + ": use 'trivet del --in-parts', or delete smaller ranges");
        }
      }
    }
  }

  /** The rows for the comparisons and reads of a transaction that writes. */
  static Rows forTransaction(Rows rows) {
    return !areEnabled(rows)
        ? rows
        : new LimitedRows(
            rows,
            _ -> true,
            MAX_SCANNED_ROWS,
            () ->
                ErrorCode.TOO_MANY_KEYS.exception(
                    "a transaction that writes may compare and read at most "
                        + MAX_SCANNED_ROWS
                        + " keys in ranges: read them in a request of their own"));
  }
}
