package dev.trivet.cleaner;

import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.SliceScan;
import dev.trivet.state.volumes.SliceScan.FileSlice;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A pass for clusters whose space index is not complete. For each window of extents it reads the
 * volume's slices once to survey them and, if anything is selected, once more to move them in file
 * order.
 */
final class ScanningPass implements VolumePass {
  private final CleanerPolicy policy;
  private final Store store;
  private final SliceCopier copier;
  private final VolumeRecord volume;
  private final Mode mode;

  /** Selected slices that are not moved yet: less than a batch and a page. */
  private final Deque<FileSlice> queue = new ArrayDeque<>();

  private Survey survey;

  /** Null during the survey. */
  private @Nullable Selection selection;

  private SliceScan scan;
  private long budgetBytes;
  private long deadBytes;
  private long snapshotBytes;
  private long slicesRead;
  private boolean hasCopied;
  private boolean hasSkipped;
  private boolean isOverBudget;
  private boolean isDone;

  ScanningPass(
      CleanerPolicy policy, Store store, SliceCopier copier, Schedule.Job job, long budgetBytes) {
    this.policy = policy;
    this.store = store;
    this.copier = copier;
    this.volume = job.volume();
    this.mode = job.mode();
    this.budgetBytes = budgetBytes;
    this.survey = new Survey(policy, volume.getId(), new ExtentId(0, 0));
    this.scan = new SliceScan(volume.getId());
  }

  @Override
  public @Nullable Result step() {
    Selection selected = selection;
    if (selected == null) {
      continueSurvey();
    } else if (selected.isEmpty() || (scan.isAtEnd() && queue.isEmpty())) {
      endWindow(selected);
    } else {
      continueMoves(selected);
    }
    return isDone ? new Result(slicesRead, hasCopied, hasSkipped, isOverBudget) : null;
  }

  private void continueSurvey() {
    try (ReadView view = store.view()) {
      survey.readPage(view);
    }
    if (survey.isDone()) {
      selection = new Selection(policy, survey, mode, budgetBytes);
    }
  }

  private void continueMoves(Selection selected) {
    List<FileSlice> batch = nextBatch();
    if (batch.isEmpty()) {
      try (ReadView view = store.view()) {
        for (FileSlice each : scan.nextPage(view, policy.pageRows())) {
          if (selected.takes(each.slice())) {
            queue.add(each);
          }
        }
      }
      return;
    }
    ExtentId unreadable = copier.move(volume.getId(), batch, mode);
    if (unreadable == null) {
      hasCopied = true;
      batch.forEach(_ -> queue.removeFirst());
    } else {
      hasSkipped = true;
      selected.remove(unreadable);
      queue.removeIf(
          each ->
              each.slice().hasExtent() && SliceCopier.extentOf(each.slice()).equals(unreadable));
    }
  }

  /** The head of the queue; empty if that is less than a batch and more slices may follow. */
  private List<FileSlice> nextBatch() {

    List<FileSlice> batch = new ArrayList<>();
    long bytes = 0;
    long inlineBytes = 0;
    for (FileSlice each : queue) {
      batch.add(each);
      bytes += each.slice().getLength();
      inlineBytes += each.slice().getInline().size();
      if (policy.batch().isReachedBy(bytes, inlineBytes, batch.size())) {
        return batch;
      }
    }
    return scan.isAtEnd() ? batch : List.of();
  }

  private void endWindow(Selection selected) {
    deadBytes += selected.deadBytesLeft();
    snapshotBytes += survey.snapshotBytes();
    budgetBytes = selected.budgetBytes();
    isOverBudget |= selected.isOverBudget();
    slicesRead += survey.slices();
    ExtentId next = survey.windowEnd();
    if (next != null) {
      survey = new Survey(policy, volume.getId(), next);
      scan = new SliceScan(volume.getId());
      selection = null;
      return;
    }
    if (deadBytes != volume.getDeadBytes() || snapshotBytes != volume.getSnapshotBytes()) {
      copier.recordDeadBytes(volume.getId(), deadBytes, snapshotBytes);
    }
    isDone = true;
  }
}
