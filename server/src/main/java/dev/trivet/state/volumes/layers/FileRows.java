package dev.trivet.state.volumes.layers;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotState;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.LimitedRows;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes one volume's live file rows, and copies on write what a snapshot or an origin
 * shares with them. Valid for one command, and until the volume's snapshots change.
 *
 * <p>Callers count extent references as if nothing were shared. They must change a slice's row
 * before they release its reference, so that a copy can take one first.
 */
public final class FileRows implements Rows {
  /** Part of the log's format. */
  private static final int MAX_SKIPPED_ROWS = 16_384;

  private final EntryContext context;
  private final Rows live;

  /** Null unless the volume has an origin. */
  private final @Nullable CloneLayer clone;

  /** The newest snapshot to save rows for, and the first number that it does not see; or 0. */
  private final long generation;

  private final long numberLimit;

  /** No later snapshot was ever taken, so no row is saved under a later generation. */
  private final boolean isLastGeneration;

  private FileRows(
      EntryContext context, Rows store, VolumeRecord volume, long generation, long numberLimit) {
    this.context = context;
    this.live = Layers.live(store, volume);
    this.clone = live instanceof CloneLayer layer ? layer : null;
    this.generation = generation;
    this.numberLimit = numberLimit;
    this.isLastGeneration = generation == volume.getSnapshots().getGeneration();
  }

  public static FileRows of(EntryContext context, VolumeRecord volume) {
    return over(context, context.rows(), volume);
  }

  /**
   * Like {@link #of}, but in an unfinished clone a cursor throws {@code TOO_MANY_REQUESTS} instead
   * of skipping any number of rows that the clone has deleted or that its origin has added since. A
   * finished clone has none to skip, so the command only has to wait.
   */
  public static FileRows bounded(EntryContext context, VolumeRecord volume) {
    return volume.getSnapshots().getOriginVolumeId() == 0
        ? of(context, volume)
        : over(
            context,
            new LimitedRows(
                context.rows(),
                Table.SAVED_ROW::equals,
                MAX_SKIPPED_ROWS,
                () ->
                    ErrorCode.TOO_MANY_REQUESTS.exception(
                        "the clone is still copying its metadata")),
            volume);
  }

  private static FileRows over(EntryContext context, Rows store, VolumeRecord volume) {
    SnapshotState state = volume.getSnapshots();
    return new FileRows(
        context, store, volume, state.getNewestGeneration(), state.getNewestNextInode());
  }

  /**
   * For rows that became unreachable while the volume had this generation. Later snapshots cannot
   * reach them either, so nothing is saved for those.
   */
  public static FileRows ofUnreachable(EntryContext context, VolumeRecord volume, long generation) {
    VolumeSnapshot newest = SnapshotTable.newest(context.rows(), volume.getId(), generation);
    return new FileRows(
        context, context.rows(), volume, newest.getGeneration(), newest.getNextInode());
  }

  @Override
  public byte @Nullable [] get(Table table, byte[] key) {
    return live.get(table, key);
  }

  @Override
  public Cursor scan(Table table, byte[] from, byte @Nullable [] to) {
    return live.scan(table, from, to);
  }

  @Override
  public Cursor scanBackward(Table table, byte[] from, byte @Nullable [] to) {
    return live.scanBackward(table, from, to);
  }

  public void put(Table table, byte[] key, byte[] value) {
    change(table, key, value);
  }

  public void delete(Table table, byte[] key) {
    change(table, key, null);
  }

  /** Whether anything but the live volume depends on this key as it is stored. */
  public boolean isShared(Table table, byte[] key) {
    return clone != null || needsSaving(table, key);
  }

  /** The rows of a clone's origin, under the clone's keys. */
  public Rows origin() {
    return requireClone().origin();
  }

  /** Copies a row of {@link #origin}, unless the clone has replaced or deleted it. */
  public void adopt(Table table, byte[] key, byte[] value) {
    if (requireClone().inherits(table, key)) {
      CopyOnWriteRows.retain(context, table, value);
      context.rows().put(table, key, value);
    }
  }

  /**
   * Deletes the rows that a snapshot cannot see because their files are newer.
   *
   * @return false if the budget was spent first
   */
  public boolean deleteNewerThan(VolumeSnapshot snapshot, StepBudget budget) {
    byte[] from = RowKeys.pair(snapshot.getVolumeId(), snapshot.getNextInode());
    for (Table table : RowKeys.TABLES) {
      try (Cursor cursor = scan(table, from, RowKeys.start(snapshot.getVolumeId() + 1))) {
        while (cursor.next()) {
          if (budget.isSpent()) {
            return false;
          }
          budget.spend(replace(table, cursor.key(), null));
        }
      }
    }
    return true;
  }

  /** Receives an inode's row after {@link #restore} has written it. */
  public interface RestoredInodes {
    void accept(byte[] inodeRow);
  }

  /**
   * Gives each row that has changed since a snapshot its old value again, the inodes last.
   *
   * @param from the volume id, or what the previous step returned
   * @return where to continue; null at the end
   */
  public byte @Nullable [] restore(
      VolumeSnapshot snapshot, byte[] from, StepBudget budget, RestoredInodes inodes) {
    byte[] to = RowKeys.start(snapshot.getVolumeId() + 1);
    byte[] restored = null;
    try (Cursor cursor = context.rows().scan(Table.SAVED_ROW, from, to)) {
      while (cursor.next()) {
        byte[] savedKey = cursor.key();
        if (restored != null && RowKeys.isSameRow(restored, savedKey)) {
          continue;
        }
        if (budget.isSpent()) {
          return savedKey;
        }
        byte[] key = RowKeys.rowKeyOf(savedKey);
        if (RowKeys.generationOf(savedKey) < snapshot.getGeneration()
            || !RowKeys.isBelow(key, snapshot.getNextInode())) {
          budget.spend(0);
          continue;
        }
        Table table = RowKeys.tableOf(savedKey);
        byte[] value = cursor.value();
        budget.spend(value.length + replace(table, key, value.length == 0 ? null : value));
        if (table == Table.INODE && value.length > 0) {
          inodes.accept(value);
        }
        restored = savedKey;
      }
    }
    return null;
  }

  /** Changes a row and its extent reference; returns the size of the old value. */
  private int replace(Table table, byte[] key, byte @Nullable [] value) {
    byte[] old = get(table, key);
    if (!Arrays.equals(old, value)) {
      CopyOnWriteRows.retain(context, table, value);
      change(table, key, value);
      CopyOnWriteRows.release(context, table, key, old);
    }
    return old == null ? 0 : old.length;
  }

  private void change(Table table, byte[] key, byte @Nullable [] value) {
    if (clone != null || generation != 0) {
      byte[] old = get(table, key);
      if (Arrays.equals(old, value)) {
        return;
      }
      unshare(table, key, old);
    }
    if (value != null) {
      context.rows().put(table, key, value);
      return;
    }
    context.rows().delete(table, key);
    if (clone != null && clone.origin().mayHave(key)) {
      putSaved(table, key, RowKeys.DELETED_IN_CLONE, CopyOnWriteRows.ABSENT);
    }
  }

  private void unshare(Table table, byte[] key, byte @Nullable [] old) {
    if (clone != null && clone.inherits(table, key)) {
      // The caller treats the old row's reference as this volume's own.
      CopyOnWriteRows.retain(context, table, old);
    }
    if (needsSaving(table, key)) {
      CopyOnWriteRows.retain(context, table, old);
      putSaved(table, key, generation, old == null ? CopyOnWriteRows.ABSENT : old);
    }
  }

  private boolean needsSaving(Table table, byte[] key) {
    if (generation == 0 || !RowKeys.isBelow(key, numberLimit)) {
      return false;
    }
    return context.rows().get(Table.SAVED_ROW, RowKeys.saved(table, key, generation)) == null
        && (isLastGeneration
            || CopyOnWriteRows.firstFrom(context.rows(), table, key, generation) == null);
  }

  private void putSaved(Table table, byte[] key, long under, byte[] value) {
    context.rows().put(Table.SAVED_ROW, RowKeys.saved(table, key, under), value);
  }

  private CloneLayer requireClone() {
    if (clone == null) {
      throw new IllegalStateException("the volume has no origin");
    }
    return clone;
  }
}
