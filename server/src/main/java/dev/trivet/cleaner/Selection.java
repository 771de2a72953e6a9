package dev.trivet.cleaner;

import dev.trivet.cleaner.Survey.ExtentUse;
import dev.trivet.proto.files.Slice;
import dev.trivet.state.entry.ExtentId;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What to move after a survey: extents that are less than half live, the emptiest first, so that a
 * copy always frees more than it writes; then small extents; then inline slices.
 */
final class Selection {
  private final CleanerPolicy policy;
  private final Map<ExtentId, ExtentUse> extents = new HashMap<>();
  private long budgetBytes;
  private long deadBytesLeft;
  private boolean takesInline;
  private boolean isOverBudget;

  /**
   * @param budgetBytes how much may be copied; the last extent or slice may exceed it
   */
  Selection(CleanerPolicy policy, Survey survey, Mode mode, long budgetBytes) {
    this.policy = policy;
    this.budgetBytes = budgetBytes;
    this.deadBytesLeft = survey.extents().stream().mapToLong(ExtentUse::deadBytes).sum();
    selectSparse(survey.extents(), mode);
    if (mode != Mode.SHORT_OF_SPACE) {
      CleanerPolicy.Thresholds thresholds = policy.thresholds(mode);
      selectSmall(survey.extents(), thresholds.smallExtents());
      takesInline = survey.inlineBytes() >= thresholds.inlineBytes();
    }
  }

  boolean isEmpty() {
    return extents.isEmpty() && !takesInline;
  }

  /** Whether to move a slice. Call it once for each, because inline slices use up the budget. */
  boolean takes(Slice slice) {
    return slice.hasExtent()
        ? extents.containsKey(ExtentId.of(slice.getExtent().getExtentId()))
        : takesInline && Survey.isMovableInline(policy, slice) && spend(slice.getLength());
  }

  /** Gives up on an extent that cannot be read. */
  void remove(ExtentId id) {
    ExtentUse use = extents.remove(id);
    if (use != null) {
      deadBytesLeft += use.deadBytes();
    }
  }

  long budgetBytes() {
    return budgetBytes;
  }

  /** The dead bytes of the extents that are not selected. */
  long deadBytesLeft() {
    return deadBytesLeft;
  }

  /** Whether the budget left something out. */
  boolean isOverBudget() {
    return isOverBudget;
  }

  private void selectSparse(Collection<ExtentUse> all, Mode mode) {
    long liveBytes = all.stream().mapToLong(use -> use.liveBytes).sum();
    if (mode == Mode.BUSY && deadBytesLeft <= liveBytes) {
      return;
    }
    long toleratedBytes = mode == Mode.BUSY ? liveBytes / 2 : 0;
    List<ExtentUse> sparse =
        all.stream()
            .filter(use -> use.deadBytes() > use.liveBytes)
            .sorted(Comparator.comparingDouble(use -> (double) use.liveBytes / use.sizeBytes))
            .toList();
    for (ExtentUse use : sparse) {
      if (deadBytesLeft > toleratedBytes) {
        select(use);
      }
    }
  }

  private void selectSmall(Collection<ExtentUse> all, int enough) {
    List<ExtentUse> small =
        all.stream()
            .filter(use -> policy.isSmall(use.sizeBytes, use.slices))
            // Otherwise slices share bytes, and each would get a copy of its own.
            .filter(use -> use.liveBytes <= use.sizeBytes)
            .toList();
    if (small.size() >= enough) {
      small.forEach(this::select);
    }
  }

  private void select(ExtentUse use) {
    if (!extents.containsKey(use.id) && spend(use.liveBytes)) {
      extents.put(use.id, use);
      deadBytesLeft -= use.deadBytes();
    }
  }

  private boolean spend(long bytes) {
    if (budgetBytes <= 0) {
      isOverBudget = true;
      return false;
    }
    budgetBytes -= bytes;
    return true;
  }
}
