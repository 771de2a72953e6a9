package dev.trivet.state.volumes.index;

import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.state.volumes.layers.StepBudget;
import dev.trivet.store.Cursor;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the saved rows that only a deleted snapshot needed. These were saved after it was taken
 * and before the next one was, so no other generations are read.
 *
 * <p>A position is the generation at which to stop, followed by the next key of the index. The
 * first position has the first generation in place of a key.
 */
public final class GenerationPruning {
  private GenerationPruning() {}

  /** The first position for a range of generations, whose end is exclusive. */
  public static byte[] start(long from, long to) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(to).putLong(from).array();
  }

  /** Returns where to continue; null at the end. */
  public static byte @Nullable [] step(
      EntryContext context, long volume, byte[] position, StepBudget budget) {
    long end = ByteBuffer.wrap(position).getLong();
    byte[] from = Arrays.copyOfRange(position, Long.BYTES, position.length);
    if (from.length == Long.BYTES) {
      // This command may have saved rows and then dropped the snapshot, as the end of a rollback
      // does. The index gets those rows only after the command, so the next one begins the work.
      budget.spendAll();
      return position(end, IndexKeys.generation(volume, ByteBuffer.wrap(from).getLong()));
    }
    // Generations are never reused, so no snapshot lies within the range.
    VolumeSnapshot older = SnapshotTable.newest(context.rows(), volume, end - 1);
    try (Cursor cursor =
        context.rows().scan(Table.SPACE_INDEX, from, IndexKeys.generation(volume, end))) {
      while (cursor.next()) {
        if (budget.isSpent()) {
          return position(end, cursor.key());
        }
        budget.spend(CopyOnWriteRows.pruneRow(context, IndexKeys.savedKeyOf(cursor.key()), older));
      }
    }
    return null;
  }

  private static byte[] position(long end, byte[] key) {
    return ByteBuffer.allocate(Long.BYTES + key.length).putLong(end).put(key).array();
  }
}
