package dev.trivet.state.volumes;

import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.backup.BackupScope;
import dev.trivet.state.backup.ChunkWriter;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.state.volumes.layers.Layers;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.state.volumes.slices.DeferredRanges;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;

/**
 * A volume and its snapshots as a backup has them, in the order in which {@link RestoredVolume}
 * needs them: the content, the volume's own row, and then what is left to sweep. Keys lack the
 * volume's id. The rows depend on no other volume and no session: an unfinished clone is saved as
 * if it had copied its origin, and every mount as if it had ended.
 */
public final class SavedVolumes {
  /** This many sweep rows are applied together with the volume's row. */
  private static final int SWEEP_ROWS_AT_ONCE = 4096;

  private final Rows rows;
  private final Rows live;
  private final VolumeRecord volume;
  private final ChunkWriter out;
  private final VolumeRanges ranges;

  /**
   * The range of inodes with {@link DeferredWork}. An unfinished clone has not queued all of its
   * own yet.
   */
  private final LongSummaryStatistics deferred = new LongSummaryStatistics();

  /** Whether the volume may have slices of deleted files. */
  private final boolean hasUnswept;

  private int sweepRows;

  private SavedVolumes(Rows rows, VolumeRecord volume, ChunkWriter out) {
    this.rows = rows;
    this.live = Layers.live(rows, volume);
    this.volume = volume;
    this.out = out;
    this.ranges = new VolumeRanges(rows, volume, out);
    this.hasUnswept = VolumeGarbageCollector.hasPending(rows, volume.getId());
  }

  public static void write(Rows rows, VolumeRecord volume, ChunkWriter out) {
    SavedVolumes saved = new SavedVolumes(rows, volume, out);
    BackupScope.VOLUME.tables().forEach(saved::content);
    // The volume's row changes with every write, so it does not share a chunk with content.
    out.flush();
    out.addWithNext(Table.VOLUME, new byte[0], saved.record().toByteArray());
    saved.sweepRows();
  }

  private void content(Table table) {
    switch (table) {
      case VOLUME, SWEEP, ORPHAN -> {}
      case INODE -> ranges.add(table, this::inodes);
      case VOLUME_SNAPSHOT -> snapshots();
      case SLICE -> {
        copy(rows, table);
        inheritedSlices();
      }
      default -> copy(live, table);
    }
  }

  private void copy(Rows source, Table table) {
    ranges.add(
        table,
        (from, to) -> {
          try (Cursor cursor = source.scan(table, from, to)) {
            while (cursor.next()) {
              add(table, cursor.key(), cursor.value());
            }
          }
          return true;
        });
  }

  /**
   * Each inode without a name becomes an orphan of one stand-in session. Returns false if one has
   * deferred work, which the next backup must note again.
   */
  private boolean inodes(byte[] from, byte[] to) {
    long deferredBefore = deferred.getCount();
    try (Cursor cursor = live.scan(Table.INODE, from, to)) {
      while (cursor.next()) {
        add(Table.INODE, cursor.key(), cursor.value());
        InodeRecord inode = inode(cursor.value());
        if (DeferredRanges.existIn(inode)) {
          deferred.accept(inode.getAttributes().getInode());
        }
        if (inode.getAttributes().getLinks() == 0) {
          add(Table.ORPHAN, cursor.key(), VolumeRows.number(RestoredVolume.FORMER_SESSION));
        }
      }
    }
    return deferred.getCount() == deferredBefore;
  }

  /** Like {@link Clones#fill}, this goes by inode, to leave out the origin's deleted files. */
  private void inheritedSlices() {
    long originId = volume.getSnapshots().getOriginVolumeId();
    if (originId == 0) {
      return;
    }
    VolumeSnapshot snapshot =
        SnapshotTable.require(rows, originId, volume.getSnapshots().getOriginGeneration());
    Rows origin = Layers.snapshot(rows, Snapshots.volume(rows, originId), snapshot);
    try (Cursor inodes = scan(origin, Table.INODE, originId)) {
      while (inodes.next()) {
        InodeRecord inode = inode(inodes.value());
        if (inode.getAttributes().getStoredBytes() != 0) {
          inheritedSlices(VolumeWriter.contentOf(inode.toBuilder()));
        }
      }
    }
  }

  private void inheritedSlices(long content) {
    long id = volume.getId();
    try (Cursor slices =
        live.scan(Table.SLICE, VolumeRows.pair(id, content), VolumeRows.pair(id, content + 1))) {
      while (slices.next()) {
        if (rows.get(Table.SLICE, slices.key()) == null) {
          add(Table.SLICE, slices.key(), slices.value());
        }
      }
    }
  }

  private void snapshots() {
    for (VolumeSnapshot snapshot : keptSnapshots()) {
      byte[] key = VolumeRows.pair(volume.getId(), snapshot.getGeneration());
      add(Table.VOLUME_SNAPSHOT, key, snapshot.toByteArray());
    }
  }

  /** Of their users, only a rollback in progress continues after a restore. */
  private List<VolumeSnapshot> keptSnapshots() {
    long rollback = volume.getSnapshots().getRollbackGeneration();
    return SnapshotTable.all(rows, volume.getId()).stream()
        .map(each -> each.toBuilder().setUsers(each.getGeneration() == rollback ? 1 : 0).build())
        .filter(each -> isKept(each, volume))
        .toList();
  }

  private VolumeRecord record() {
    VolumeRecord.Builder saved = volume.toBuilder().clearSessionId();
    if (volume.hasSnapshots()) {
      List<VolumeSnapshot> kept = keptSnapshots();
      VolumeSnapshot newest = kept.isEmpty() ? VolumeSnapshot.getDefaultInstance() : kept.getLast();
      saved
          .getSnapshotsBuilder()
          .setNewestGeneration(newest.getGeneration())
          .setNewestNextInode(newest.getNextInode())
          .setUsers(kept.stream().mapToInt(VolumeSnapshot::getUsers).sum())
          .clearOriginVolumeId()
          .clearOriginGeneration()
          .clearNextScheduledMillis()
          .clearHasRequestedFlush();
    }
    return saved.build();
  }

  private void sweepRows() {
    if (deferred.getCount() > 0) {
      deferredRows();
    }
    try (Cursor cursor = scan(rows, Table.SWEEP, volume.getId())) {
      while (cursor.next()) {
        byte[] value = VolumeGarbageCollector.valueInBackup(cursor.key(), cursor.value());
        if (value != null) {
          sweepRow(cursor.key(), value);
        }
      }
    }
  }

  /** Reads the inodes again, because a list of them would have no limit. */
  private void deferredRows() {
    long id = volume.getId();
    try (Cursor cursor =
        live.scan(
            Table.INODE,
            VolumeRows.pair(id, deferred.getMin()),
            VolumeRows.pair(id, deferred.getMax() + 1))) {
      while (cursor.next()) {
        InodeRecord inode = inode(cursor.value());
        if (DeferredRanges.existIn(inode)) {
          sweepRow(
              VolumeGarbageCollector.deferredRow(id, inode.getAttributes().getInode()),
              VolumeGarbageCollector.FROM_THE_START);
        }
      }
    }
  }

  private void sweepRow(byte[] key, byte[] value) {
    if (++sweepRows < SWEEP_ROWS_AT_ONCE) {
      out.addWithNext(Table.SWEEP, withoutVolume(key), value);
    } else {
      add(Table.SWEEP, key, value);
    }
  }

  private void add(Table table, byte[] key, byte[] value) {
    byte[] saved = value;
    if (CopyOnWriteRows.isSlice(table, key)) {
      if (table == Table.SLICE
          && hasUnswept
          && isOnlyLeftToSweep(rows, volume.getId(), VolumeRows.second(key))) {
        return;
      }
      Slice slice = VolumeRows.parse(table, value, Slice.parser());
      if (slice.hasExtent()) {
        ExtentRange range = out.refer(volume.getId(), slice.getExtent(), slice.getLength());
        saved = slice.toBuilder().setExtent(range).build().toByteArray();
      }
    }
    out.add(table, withoutVolume(key), saved);
  }

  /** Whether these slices are of a deleted file that none of a backup's snapshots has. */
  static boolean isOnlyLeftToSweep(Rows rows, long volume, long content) {
    long generation = VolumeGarbageCollector.lastGenerationOf(rows, volume, content);
    if (generation == Long.MAX_VALUE) {
      return false;
    }
    VolumeRecord record = VolumeQueries.volume(rows, volume);
    if (record == null) {
      return true;
    }
    VolumeSnapshot snapshot = SnapshotTable.newest(rows, volume, generation);
    while (content < snapshot.getNextInode() && !isKept(snapshot, record)) {
      snapshot = SnapshotTable.newest(rows, volume, snapshot.getGeneration() - 1);
    }
    return content >= snapshot.getNextInode();
  }

  /** A deleted snapshot is kept only for a rollback in progress. */
  private static boolean isKept(VolumeSnapshot snapshot, VolumeRecord volume) {
    return !snapshot.getName().isEmpty()
        || snapshot.getGeneration() == volume.getSnapshots().getRollbackGeneration();
  }

  private static byte[] withoutVolume(byte[] key) {
    return Arrays.copyOfRange(key, Long.BYTES, key.length);
  }

  private static InodeRecord inode(byte[] row) {
    return VolumeRows.parse(Table.INODE, row, InodeRecord.parser());
  }

  private static Cursor scan(Rows from, Table table, long volume) {
    return from.scan(table, VolumeRows.number(volume), VolumeRows.number(volume + 1));
  }
}
