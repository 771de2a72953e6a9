package dev.trivet.state.keys;

import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import org.jspecify.annotations.Nullable;

/**
 * Visits the keys of a range in ascending or descending order. At the current revision, the value
 * of a key that is only counted is not read.
 */
final class KeyWalk {
  private KeyWalk() {}

  /** Receives each key that exists at the revision. */
  interface Visitor {
    /** Whether versions are wanted from here on; otherwise keys are counted. */
    boolean wantsVersions();

    void count();

    void version(byte[] key, KeyRow version);

    /** Whether no further key is wanted at all. */
    default boolean isDone() {
      return false;
    }
  }

  /** Visits the current keys. */
  static void current(Rows rows, KeyRange range, boolean isBackward, Visitor visitor) {
    if (range.isSingle()) {
      byte[] row = rows.get(Table.CURRENT, range.from());
      if (row != null) {
        visit(range.from(), KeyRow.of(row), visitor);
      }
      return;
    }
    try (Cursor cursor = open(rows, Table.CURRENT, range.from(), range.to(), isBackward)) {
      while (!visitor.isDone() && cursor.next()) {
        if (visitor.wantsVersions()) {
          visitor.version(cursor.key(), KeyRow.of(cursor.value()));
        } else {
          visitor.count();
        }
      }
    }
  }

  /** Visits the keys as they were at a revision that is not compacted. */
  static void past(Rows rows, KeyRange range, long at, boolean isBackward, Visitor visitor) {
    if (range.isSingle()) {
      byte[] key = range.from();
      byte[] row = rows.get(Table.CURRENT, key);
      KeyRow version = Versions.at(rows, key, at, row == null ? null : KeyRow.of(row));
      if (version != null) {
        visit(key, version, visitor);
      }
      return;
    }
    try (RevisionIterator walk = new RevisionIterator(rows, range, at, isBackward)) {
      boolean isThere = true;
      while (isThere && !visitor.isDone()) {
        isThere = walk.next(visitor);
      }
    }
  }

  static void visit(byte[] key, KeyRow version, Visitor visitor) {
    if (visitor.wantsVersions()) {
      visitor.version(key, version);
    } else {
      visitor.count();
    }
  }

  static Cursor open(
      Rows rows, Table table, byte[] from, byte @Nullable [] to, boolean isBackward) {
    return isBackward ? rows.scanBackward(table, from, to) : rows.scan(table, from, to);
  }
}
