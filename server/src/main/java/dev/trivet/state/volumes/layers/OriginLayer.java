package dev.trivet.state.volumes.layers;

import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.store.Cursor;
import dev.trivet.store.ForwardingCursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import org.jspecify.annotations.Nullable;

/** The rows of a clone's origin, under the clone's volume id. */
final class OriginLayer extends Layer {
  private final Rows origin;
  private final VolumeSnapshot snapshot;

  OriginLayer(Rows store, long clone, Rows origin, VolumeSnapshot snapshot) {
    super(store, clone, snapshot.getNextInode());
    this.origin = origin;
    this.snapshot = snapshot;
  }

  /** False if the origin cannot have this row. */
  boolean mayHave(byte[] key) {
    return RowKeys.isBelow(key, snapshot.getNextInode());
  }

  @Override
  byte @Nullable [] getFileRow(Table table, byte[] key) {
    return origin.get(table, inOrigin(key));
  }

  @Override
  Cursor scanFileRows(RowRange range) {
    Cursor rows =
        new RowRange(
                range.table(), inOrigin(range.from()), inOrigin(range.to()), range.isBackward())
            .in(origin);
    return new ForwardingCursor(rows) {
      @Override
      public byte[] key() {
        return RowKeys.withVolume(rows.key(), volume);
      }
    };
  }

  private byte[] inOrigin(byte[] key) {
    return RowKeys.withVolume(key, snapshot.getVolumeId());
  }
}
