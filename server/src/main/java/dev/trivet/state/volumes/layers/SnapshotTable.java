package dev.trivet.state.volumes.layers;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The rows that describe snapshots. A volume has a few hundred at most, so names need no index. */
public final class SnapshotTable {
  private SnapshotTable() {}

  /** A volume's snapshots, oldest first, including those that only their users keep. */
  public static List<VolumeSnapshot> all(Rows rows, long volume) {
    List<VolumeSnapshot> all = new ArrayList<>();
    try (Cursor cursor =
        rows.scan(Table.VOLUME_SNAPSHOT, RowKeys.start(volume), RowKeys.start(volume + 1))) {
      while (cursor.next()) {
        all.add(parse(cursor.value()));
      }
    }
    return all;
  }

  /** The snapshots that users see, oldest first. */
  public static List<VolumeSnapshot> named(Rows rows, long volume) {
    return all(rows, volume).stream().filter(each -> !each.getName().isEmpty()).toList();
  }

  /** Null if the volume has no snapshot of this name. */
  public static @Nullable VolumeSnapshot find(Rows rows, long volume, String name) {
    return named(rows, volume).stream()
        .filter(each -> each.getName().equals(name))
        .findFirst()
        .orElse(null);
  }

  /** A snapshot that has a user, and therefore exists. */
  public static VolumeSnapshot require(Rows rows, long volume, long generation) {
    byte[] row = rows.get(Table.VOLUME_SNAPSHOT, RowKeys.pair(volume, generation));
    if (row == null) {
      throw new IllegalStateException("volume " + volume + " lacks snapshot " + generation);
    }
    return parse(row);
  }

  /** The newest snapshot up to a generation; the default instance if there is none. */
  public static VolumeSnapshot newest(Rows rows, long volume, long generation) {
    try (Cursor cursor =
        rows.scanBackward(
            Table.VOLUME_SNAPSHOT, RowKeys.start(volume), RowKeys.pair(volume, generation + 1))) {
      return cursor.next() ? parse(cursor.value()) : VolumeSnapshot.getDefaultInstance();
    }
  }

  /** The oldest snapshot after a generation; null if there is none. */
  public static @Nullable VolumeSnapshot after(Rows rows, long volume, long generation) {
    try (Cursor cursor =
        rows.scan(
            Table.VOLUME_SNAPSHOT,
            RowKeys.pair(volume, generation + 1),
            RowKeys.start(volume + 1))) {
      return cursor.next() ? parse(cursor.value()) : null;
    }
  }

  public static void put(Batch rows, VolumeSnapshot snapshot) {
    rows.put(Table.VOLUME_SNAPSHOT, keyOf(snapshot), snapshot.toByteArray());
  }

  public static void delete(Batch rows, VolumeSnapshot snapshot) {
    rows.delete(Table.VOLUME_SNAPSHOT, keyOf(snapshot));
  }

  private static byte[] keyOf(VolumeSnapshot snapshot) {
    return RowKeys.pair(snapshot.getVolumeId(), snapshot.getGeneration());
  }

  private static VolumeSnapshot parse(byte[] row) {
    try {
      return VolumeSnapshot.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a snapshot's row cannot be read", e);
    }
  }
}
