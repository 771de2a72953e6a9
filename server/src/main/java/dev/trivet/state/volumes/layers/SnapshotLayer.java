package dev.trivet.state.volumes.layers;

import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import org.jspecify.annotations.Nullable;

/** A volume's rows as they were at a snapshot: saved rows over live ones. */
final class SnapshotLayer extends Layer {
  private final Rows live;
  private final long generation;

  SnapshotLayer(Rows store, Rows live, VolumeSnapshot snapshot) {
    super(store, snapshot.getVolumeId(), snapshot.getNextInode());
    this.live = live;
    this.generation = snapshot.getGeneration();
  }

  @Override
  byte @Nullable [] getFileRow(Table table, byte[] key) {
    byte[] saved = CopyOnWriteRows.firstFrom(store, table, key, generation);
    if (saved == null) {
      return live.get(table, key);
    }
    return saved.length == 0 ? null : saved;
  }

  @Override
  Cursor scanFileRows(RowRange range) {
    return new OverlayCursor(
        range.in(live), SavedCursor.ofSnapshot(store, range, generation), range.isBackward());
  }
}
