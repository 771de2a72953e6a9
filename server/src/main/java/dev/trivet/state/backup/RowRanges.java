package dev.trivet.state.backup;

import com.google.protobuf.ByteString;
import dev.trivet.proto.repository.ChangeMark;
import dev.trivet.store.ChangeTracker;
import dev.trivet.store.Table;
import java.util.Set;

/**
 * Decides which ranges of rows a backup takes over from an earlier one. A range may be taken over
 * only if its chunks would restore the same content as new ones.
 *
 * @param changes of the store that is being read
 * @param since the instant of the earlier backup, which may have been read from another store
 * @param known the ids of its ranges
 * @param minRows fewer rows are cheaper to stream again than to look up in a repository
 */
public record RowRanges(
    ChangeTracker changes, ChangeMark since, Set<ByteString> known, int minRows) {
  /** The {@code minRows} of a node. */
  public static final int MIN_ROWS = 1024;

  /** Whether the earlier backup has a range, and what has changed since then is known. */
  public boolean isKnown(ByteString id) {
    return hasMark() && known.contains(id);
  }

  /** As in {@link ChangeTracker#isUnchangedSince}. */
  public boolean isUnchanged(Table table, byte[] prefix) {
    return hasMark() && changes.isUnchangedSince(since.getIndex(), table, prefix);
  }

  private boolean hasMark() {
    return changes.hasMark(since.getEpoch(), since.getIndex());
  }

  /** The id of the range that has a table's rows with this prefix. */
  public static ByteString idOf(Table table, byte[] prefix) {
    return ByteString.copyFromUtf8(table.familyName() + "/").concat(ByteString.copyFrom(prefix));
  }
}
