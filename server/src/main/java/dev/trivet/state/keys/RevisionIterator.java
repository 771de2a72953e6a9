package dev.trivet.state.keys;

import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the keys that existed at a revision, in either order. It merges the current keys
 * with those that have landmarks (sparse index entries), and visits each key once.
 */
final class RevisionIterator implements AutoCloseable {
  private final Rows rows;
  private final long revision;
  private final boolean isBackward;
  private final Cursor current;
  private final Cursor landmarks;

  /** The next key of each cursor; null at its end. */
  private byte @Nullable [] currentKey;

  private byte @Nullable [] landmarkKey;

  RevisionIterator(Rows rows, KeyRange range, long revision, boolean isBackward) {
    this.rows = rows;
    this.revision = revision;
    this.isBackward = isBackward;
    byte[] to = range.to();
    this.current = KeyWalk.open(rows, Table.CURRENT, range.from(), to, isBackward);
    this.landmarks =
        KeyWalk.open(
            rows,
            Table.HISTORY,
            KeyTables.historyOf(range.from()),
            to == null ? null : KeyTables.historyOf(to),
            isBackward);
    this.currentKey = current.next() ? current.key() : null;
    this.landmarkKey = landmarks.next() ? KeyTables.keyOf(landmarks.key()) : null;
  }

  /** Visits the next key that existed at the revision; false at the end. */
  boolean next(KeyWalk.Visitor visitor) {
    while (true) {
      int order = order();
      byte[] key = order <= 0 ? currentKey : landmarkKey;
      if (key == null) {
        return false;
      }
      KeyRow now = order <= 0 ? KeyRow.of(current.value()) : null;
      if (order <= 0) {
        currentKey = current.next() ? current.key() : null;
      }
      while (landmarkKey != null && Arrays.equals(landmarkKey, key)) {
        landmarkKey = landmarks.next() ? KeyTables.keyOf(landmarks.key()) : null;
      }
      KeyRow then = Versions.at(rows, key, revision, now);
      if (then != null) {
        KeyWalk.visit(key, then, visitor);
        return true;
      }
    }
  }

  /** 0 or less: the next key is a current one, with or without landmarks. */
  private int order() {
    if (landmarkKey == null) {
      return -1;
    }
    if (currentKey == null) {
      return 1;
    }
    int order = Arrays.compareUnsigned(currentKey, landmarkKey);
    return isBackward ? -order : order;
  }

  @Override
  public void close() {
    current.close();
    landmarks.close();
  }
}
