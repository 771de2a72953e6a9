package dev.trivet.cleaner;

import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.SliceScan;
import dev.trivet.state.volumes.SliceScan.FileSlice;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.index.SliceKey;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.state.volumes.index.SpaceTotals;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A pass that finds its work in the space index, so that it reads rows in proportion to what it
 * moves. It is short, and a volume with more work gets another one after the other volumes.
 */
final class IndexedPass {
  private static final long MAX_TURN_BYTES = 256 << 20;

  /** After so many unreadable extents, a pass stops looking for readable ones. */
  private static final int MAX_UNREADABLE = 4096;

  private final CleanerPolicy policy;
  private final Store store;
  private final SliceCopier copier;
  private final Schedule.Job job;
  private final long volume;
  private final long budgetBytes;
  private final Set<ExtentId> unreadable = new HashSet<>();

  /** The slices of the next extent. */
  private final List<FileSlice> batch = new ArrayList<>();

  /** Null if the next step selects. */
  private @Nullable IndexedSelection selection;

  private int unreadableAtSelection;
  private boolean hasCopied;

  /**
   * How a pass ended.
   *
   * @param slicesRead its cost, which decides how long the volume is left alone
   * @param hasSkipped whether it must be retried later, because an extent could not be read
   * @param isOverBudget whether work is left that the budget did not cover
   */
  record Result(long slicesRead, boolean hasCopied, boolean hasSkipped, boolean isOverBudget) {}

  IndexedPass(
      CleanerPolicy policy, Store store, SliceCopier copier, Schedule.Job job, long budgetBytes) {
    this.policy = policy;
    this.store = store;
    this.copier = copier;
    this.job = job;
    this.volume = job.volume().getId();
    this.budgetBytes = Math.min(budgetBytes, MAX_TURN_BYTES);
  }

  /** Reads a bounded number of rows and writes at most one extent. Returns null until the end. */
  @Nullable Result step() {
    IndexedSelection selected = selection == null ? select() : selection;
    if (!fillBatch(selected)) {
      return null;
    }
    if (!batch.isEmpty()) {
      moveBatch();
      return null;
    }
    if (!hasCopied
        && unreadable.size() > unreadableAtSelection
        && unreadable.size() < MAX_UNREADABLE) {
      // Unreadable extents may have taken up the whole selection.
      selection = null;
      return null;
    }
    recordTotals();
    return hasCopied && selected.isOverBudget()
        ? new Result(0, true, false, true)
        : new Result(policy.pageRows(), hasCopied, !unreadable.isEmpty(), false);
  }

  Schedule.Job job() {
    return job;
  }

  private IndexedSelection select() {
    IndexedSelection selected = new IndexedSelection(policy, budgetBytes, unreadable);
    try (ReadView view = store.view()) {
      selected.select(new SpaceIndex(view, volume), job.mode());
    }
    unreadableAtSelection = unreadable.size();
    selection = selected;
    return selected;
  }

  /** Reads up to a page of slices. Returns true if the batch is full or no slice is left. */
  private boolean fillBatch(IndexedSelection selected) {
    long bytes = batch.stream().mapToLong(each -> each.slice().getLength()).sum();
    long inlineBytes = batch.stream().mapToLong(each -> each.slice().getInline().size()).sum();
    try (ReadView view = store.view()) {
      for (int rows = 0; !policy.batch().isReachedBy(bytes, inlineBytes, batch.size()); rows++) {
        if (rows == policy.pageRows()) {
          return false;
        }
        SliceKey key = selected.next();
        if (key == null) {
          break;
        }
        FileSlice found = SliceScan.find(view, volume, key);
        if (found != null && selected.takes(found.slice())) {
          batch.add(found);
          bytes += found.slice().getLength();
          inlineBytes += found.slice().getInline().size();
        }
      }
    }
    return true;
  }

  private void moveBatch() {
    ExtentId failed = copier.move(volume, batch, job.mode());
    if (failed == null) {
      hasCopied = true;
      batch.clear();
    } else {
      unreadable.add(failed);
      batch.removeIf(
          each -> each.slice().hasExtent() && SliceCopier.extentOf(each.slice()).equals(failed));
    }
  }

  /** Copies the totals into the volume's row, from which clients get them. */
  private void recordTotals() {
    VolumeRecord record;
    SpaceTotals totals;
    try (ReadView view = store.view()) {
      record = VolumeQueries.volume(view, volume);
      totals = SpaceTotals.of(view, volume);
    }
    if (record != null
        && (totals.deadBytes() != record.getDeadBytes()
            || totals.snapshotBytes() != record.getSnapshotBytes())) {
      copier.recordDeadBytes(volume, totals.deadBytes(), totals.snapshotBytes());
    }
  }
}
