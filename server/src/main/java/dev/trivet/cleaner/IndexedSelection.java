package dev.trivet.cleaner;

import dev.trivet.proto.files.Slice;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.index.ExtentUsage;
import dev.trivet.state.volumes.index.SliceKey;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.state.volumes.index.SpaceTotals;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What one pass moves: extents that are less than half live, the emptiest first, so that a copy
 * always frees more than it writes; then small extents; then inline slices. It reads only the index
 * rows of what it selects, and holds at most {@link CleanerPolicy#windowExtents} slices.
 */
final class IndexedSelection {
  private final CleanerPolicy policy;
  private final Set<ExtentId> excluded;
  private final Set<ExtentId> extents = new HashSet<>();
  private final NavigableSet<SliceKey> slices = new TreeSet<>();
  private long budgetBytes;
  private long deadBytesLeft;
  private List<SliceKey> inline = List.of();
  private boolean isOverBudget;

  /**
   * @param budgetBytes how much may be copied; the last extent or slice may exceed it
   * @param excluded extents to leave alone, to which the caller may add
   */
  IndexedSelection(CleanerPolicy policy, long budgetBytes, Set<ExtentId> excluded) {
    this.policy = policy;
    this.budgetBytes = budgetBytes;
    this.excluded = excluded;
  }

  void select(SpaceIndex index, Mode mode) {
    SpaceTotals totals = SpaceTotals.of(index.rows(), index.volume());
    deadBytesLeft = totals.deadBytes();
    if (mode != Mode.BUSY || totals.deadBytes() > totals.liveBytes()) {
      long toleratedBytes = mode == Mode.BUSY ? totals.liveBytes() / 2 : 0;
      index.visitSparse(usage -> deadBytesLeft > toleratedBytes && add(index, usage));
    }
    if (mode != Mode.SHORT_OF_SPACE) {
      addSmallAndInline(index, totals, policy.thresholds(mode));
    }
    isOverBudget |= budgetBytes <= 0 || room() == 0;
  }

  private void addSmallAndInline(
      SpaceIndex index, SpaceTotals totals, CleanerPolicy.Thresholds thresholds) {
    if (totals.smallExtents() >= thresholds.smallExtents()) {
      addSmall(index);
    }
    if (budgetBytes > 0 && totals.inlineBytes() >= thresholds.inlineBytes()) {
      inline = index.inlineSlices(room());
      slices.addAll(inline);
    }
  }

  /** Removes the next slice in file order; null at the end. */
  @Nullable SliceKey next() {
    return slices.pollFirst();
  }

  /** Whether to move a slice as it is now. Inline slices use up the budget. */
  boolean takes(Slice slice) {
    if (slice.hasExtent()) {
      ExtentId id = SliceCopier.extentOf(slice);
      return extents.contains(id) && !excluded.contains(id);
    }
    if (inline.isEmpty() || budgetBytes <= 0) {
      return false;
    }
    budgetBytes -= slice.getLength();
    if (budgetBytes <= 0) {
      isOverBudget = true;
      inline.forEach(slices::remove);
    }
    return true;
  }

  /** Whether a limit may have left something out. */
  boolean isOverBudget() {
    return isOverBudget;
  }

  private void addSmall(SpaceIndex index) {
    boolean wasEmpty = extents.isEmpty();
    index.visitSmall(usage ->
        !policy.isSmall(usage.counts().getSizeBytes(), usage.counts().getSlices())
            || add(index, usage));
    if (wasEmpty && extents.size() == 1) {
      // There is nothing to merge it with.
      extents.clear();
      slices.clear();
    }
  }

  /** False if the selection is full. Only its first extent may be taken in part. */
  private boolean add(SpaceIndex index, ExtentUsage usage) {
    if (excluded.contains(usage.id())) {
      return true;
    }
    if (budgetBytes <= 0 || (!slices.isEmpty() && usage.counts().getSlices() > room())) {
      isOverBudget = true;
      return false;
    }
    extents.add(usage.id());
    slices.addAll(index.slicesIn(usage.id(), room()));
    budgetBytes -= usage.counts().getLiveBytes();
    deadBytesLeft -= usage.deadBytes();
    return true;
  }

  private int room() {
    return policy.windowExtents() - slices.size();
  }
}
