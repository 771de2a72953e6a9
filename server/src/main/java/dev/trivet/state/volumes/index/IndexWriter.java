package dev.trivet.state.volumes.index;

import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Batch;
import dev.trivet.store.Table;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Applies changes of rows to the index. The index is exact, so its keys are written without a
 * look-up. Counts are added up in memory, and {@link #finish} writes each of their rows once.
 */
final class IndexWriter {
  private final Batch rows;
  private final Map<Long, VolumeDelta> volumes = new TreeMap<>();

  private static final class VolumeDelta {
    final Map<ExtentId, ExtentDelta> extents = new TreeMap<>();
    SpaceTotals totals = SpaceTotals.ZERO;
    long metadataBytes;
  }

  private static final class ExtentDelta {
    long slices;
    long liveBytes;
    long savedBytes;
  }

  IndexWriter(Batch rows) {
    this.rows = rows;
  }

  void change(IndexedRow before, IndexedRow now) {
    replace(before.savedKey(), now.savedKey());
    countMetadata(-1, before);
    countMetadata(1, now);
    if (!Objects.equals(before.slice(), now.slice())) {
      replace(before.sliceKey(), now.sliceKey());
      count(-1, before.slice());
      count(1, now.slice());
    }
  }

  void finish() {
    volumes.forEach(this::finish);
  }

  private void finish(long volume, VolumeDelta change) {
    change.extents.forEach((id, delta) -> {
      ExtentUsage before = ExtentUsage.of(rows, volume, id);
      ExtentUsage now = before.plus(delta.slices, delta.liveBytes, delta.savedBytes);
      now.store(rows);
      replace(before.candidateKey(), now.candidateKey());
      change.totals = change.totals.plus(-1, before.totals()).plus(1, now.totals());
    });
    if (change.metadataBytes != 0) {
      SavedMetadata.add(rows, volume, change.metadataBytes);
    }
    if (!change.totals.equals(SpaceTotals.ZERO)) {
      SpaceTotals.of(rows, volume).plus(1, change.totals).store(rows, volume);
    }
  }

  private void countMetadata(int sign, IndexedRow row) {
    if (row.metadataBytes() != 0) {
      VolumeDelta volume = volumes.computeIfAbsent(row.volume(), _ -> new VolumeDelta());
      volume.metadataBytes += sign * row.metadataBytes();
    }
  }

  private void count(int sign, @Nullable IndexedSlice slice) {
    if (slice == null) {
      return;
    }
    VolumeDelta volume = volumes.computeIfAbsent(slice.volume(), _ -> new VolumeDelta());
    ExtentId extent = slice.extent();
    if (extent == null) {
      volume.totals = volume.totals.plus(sign, slice.inlineTotals());
      return;
    }
    ExtentDelta delta = volume.extents.computeIfAbsent(extent, _ -> new ExtentDelta());
    delta.slices += sign;
    delta.liveBytes += sign * slice.length();
    delta.savedBytes += sign * slice.savedBytes();
  }

  private void replace(byte @Nullable [] before, byte @Nullable [] now) {
    if (Arrays.equals(before, now)) {
      return;
    }
    if (before != null) {
      rows.delete(Table.SPACE_INDEX, before, IndexKeys.NO_VALUE);
    }
    if (now != null) {
      rows.insert(Table.SPACE_INDEX, now, IndexKeys.NO_VALUE);
    }
  }
}
