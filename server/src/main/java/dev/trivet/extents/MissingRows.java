package dev.trivet.extents;

import dev.trivet.extents.placement.Placement;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.Cursor;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The node-local table of referenced extents that this node lacks, in the partitions that it holds
 * or is receiving.
 *
 * <p>The apply thread also writes it: it adds a row when an absent extent is first referenced, and
 * removes the row with the last reference. Stale rows from races are harmless, because readers
 * check the extent's own row and the disk before they act. {@link #reconcile} and {@link
 * #noteDamaged} add rows that are missing.
 */
final class MissingRows {
  private static final byte[] PRESENT = {1};
  private static final int STEP = 20_000;

  private final LocalExtents local;
  private final Store store;
  private final Placement placement;
  private final Runnable onProgress;

  MissingRows(LocalExtents local, Placement placement) {
    this(local, placement, () -> {});
  }

  /**
   * @param onProgress called for each part of a comparison with the disk
   */
  MissingRows(LocalExtents local, Placement placement, Runnable onProgress) {
    this.onProgress = onProgress;
    this.local = local;
    this.store = placement.store();
    this.placement = placement;
  }

  /**
   * The ids in the table, in ascending order.
   *
   * @param after the exclusive lower bound; null for none
   */
  List<ExtentId> page(@Nullable ExtentId after, int limit) {
    List<ExtentId> ids = new ArrayList<>();
    byte[] from = after == null ? new byte[0] : Arrays.copyOf(after.toBytes(), ExtentId.BYTES + 1);
    try (ReadView view = store.view();
        Cursor cursor = view.scan(Table.MISSING, from, null)) {
      while (ids.size() < limit && cursor.next()) {
        ids.add(ExtentId.of(cursor.key()));
      }
    }
    return ids;
  }

  /** Counts only the partitions that this node holds. */
  long count() {
    return placement.heldPartitions().stream().mapToLong(store::missingRows).sum();
  }

  void remove(ExtentId id) {
    store.deleteLocal(Table.MISSING, id.toBytes());
  }

  /** An extent's recorded size; null if it is no longer referenced. */
  @Nullable Long referencedSize(ExtentId id) {
    ExtentRecord record = record(id);
    return record == null || record.getReferences() == 0 ? null : record.getSizeBytes();
  }

  private @Nullable ExtentRecord record(ExtentId id) {
    try (ReadView view = store.view()) {
      return ObjectQueries.extent(view, id);
    }
  }

  long logTime() {
    try (ReadView view = store.view()) {
      return Counter.LOG_TIME.in(view);
    }
  }

  /** Adds a row for each referenced extent of a partition that is not on this disk. */
  void reconcile(int partition) {
    ExtentId after = null;
    List<ExtentId> step;
    do {
      try (ReadView view = store.view()) {
        step = ObjectQueries.referencedInPartition(view, partition, after, STEP);
      }
      onProgress.run();
      Set<ExtentId> present = local.presentAmong(step);
      for (ExtentId id : step) {
        if (!present.contains(id)) {
          put(id);
        }
        after = id;
      }
    } while (step.size() == STEP);
  }

  /**
   * Adds rows for the extents that were set aside, and removes unreferenced ones once no reader
   * holds them. An extent unknown to the state may be referenced by an entry that is not applied
   * yet, so it is left to the {@link ExtentGarbageCollector}.
   */
  void noteDamaged() {
    for (ExtentId id : local.damaged()) {
      ExtentRecord record = record(id);
      if (record == null) {
        continue;
      }
      if (record.getReferences() == 0) {
        var _ = local.deleteUnlessHeld(id);
      } else if (placement.belongsHere(id)) {
        put(id);
      }
    }
  }

  /** Adds rows for the referenced extents that a read or a scrub did not find. */
  void noteSought() {
    for (ExtentId id : local.takeSought()) {
      if (!local.isHere(id) && referencedSize(id) != null && placement.belongsHere(id)) {
        put(id);
      }
    }
  }

  private void put(ExtentId id) {
    store.putLocal(Table.MISSING, id.toBytes(), PRESENT);
  }
}
