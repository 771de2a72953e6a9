package dev.trivet.cleaner;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.Trash;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.index.SpaceTotals;
import dev.trivet.store.Rows;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which volume is cleaned next, round-robin, from each volume's counter of changed bytes.
 * After a restart every volume gets one pass; from then on an unchanged volume gets none. The small
 * objects of each bucket take their turns as one more volume.
 */
final class Schedule {
  /** A busy volume is due when a quarter of its size has changed, within these limits. */
  private static final long MIN_CHANGE_BYTES = 16 << 20;

  private static final long MAX_CHANGE_BYTES = 512 << 20;

  /** How much longer a volume waits that has changed less than that. */
  private static final int SMALL_CHANGE_DELAYS = 10;

  private final CleanerPolicy policy;
  private final BucketRounds buckets;
  private final Map<Long, History> histories = new HashMap<>();

  /** Due volumes. Reading all volumes for each of many passes would take quadratic time. */
  private final Deque<Long> due = new ArrayDeque<>();

  /**
   * A pass to run.
   *
   * @param volume as it was before the pass
   * @param totals likewise
   */
  record Job(VolumeRecord volume, Mode mode, SpaceTotals totals) {}

  private static final class History {
    /** The counter's latest value, and when that was first seen. */
    long changedBytes;

    Instant changedAt;

    /** The counter, the mode and the totals of the last complete pass. */
    long cleanedBytes;

    @Nullable Mode cleanedMode;
    @Nullable SpaceTotals cleanedTotals;
    Instant passEndedAt;
    Duration passDelay = Duration.ZERO;
    Instant retryAt;
    boolean isOverBudget;

    /** The consecutive passes that failed or skipped data, and the cause of the last. */
    int failures;

    @Nullable ErrorCode failure;

    History(long changedBytes, Instant now) {
      this.changedBytes = changedBytes;
      this.changedAt = now;
      this.passEndedAt = now;
      this.retryAt = now;
    }
  }

  Schedule(CleanerPolicy policy) {
    this.policy = policy;
    this.buckets = new BucketRounds(policy);
  }

  /** Null if no volume is due. */
  @Nullable Job next(Rows rows, Instant now, boolean isShortOfSpace) {
    Job job = takeDue(rows, now, isShortOfSpace);
    if (job != null) {
      return job;
    }
    Set<Long> existing = new HashSet<>();
    BucketRounds.Page page = buckets.nextPage(rows);
    for (List<VolumeRecord> volumes :
        List.of(VolumeQueries.volumes(rows), Trash.volumes(rows), page.volumes())) {
      for (VolumeRecord volume : volumes) {
        existing.add(volume.getId());
        if (jobFor(rows, volume, now, isShortOfSpace) != null) {
          due.add(volume.getId());
        }
      }
    }
    histories.keySet().removeIf(id -> !existing.contains(id) && !page.omits(id));
    return takeDue(rows, now, isShortOfSpace);
  }

  void ended(Job job, IndexedPass.Result result, Instant now) {
    History history = historyOf(job.volume(), now);
    history.passEndedAt = now;
    history.passDelay = policy.delayPerSlice().multipliedBy(result.slicesRead());
    history.isOverBudget = result.isOverBudget();
    if (result.hasSkipped()) {
      failed(job, ErrorCode.EXTENT_UNAVAILABLE, now);
      return;
    }
    history.failures = 0;
    if (!result.isOverBudget()) {
      history.cleanedBytes = job.volume().getChangedBytes();
      history.cleanedMode = job.mode();
      // New writes could bring back the totals from before a copy, so one more pass follows it.
      history.cleanedTotals = result.hasCopied() ? null : job.totals();
    }
  }

  void failed(Job job, ErrorCode cause, Instant now) {
    History history = historyOf(job.volume(), now);
    history.retryAt = now.plus(policy.retryDelay());
    history.failures++;
    history.failure = cause;
  }

  /** Why some volume is put off although it has been retried; null if none is. */
  @Nullable ErrorCode lastingFailure() {
    return histories.values().stream()
        .filter(history -> history.failures > 1)
        .findAny()
        .map(history -> history.failure)
        .orElse(null);
  }

  void forgetFailures() {
    histories.values().forEach(history -> history.failures = 0);
  }

  private @Nullable Job takeDue(Rows rows, Instant now, boolean isShortOfSpace) {
    while (!due.isEmpty()) {
      long id = due.removeFirst();
      VolumeRecord volume =
          SmallObjects.isPseudoVolume(id)
              ? BucketRounds.asVolume(rows, id)
              : VolumeQueries.volume(rows, id);
      Job job = volume == null ? null : jobFor(rows, volume, now, isShortOfSpace);
      if (job != null) {
        return job;
      }
    }
    return null;
  }

  private @Nullable Job jobFor(
      Rows rows, VolumeRecord volume, Instant now, boolean isShortOfSpace) {
    History history = historyOf(volume, now);
    if (volume.getSnapshots().getOriginVolumeId() != 0) {
      // A new clone does not have all its slices yet, so its extents would look sparse.
      return null;
    }
    if (history.changedBytes != volume.getChangedBytes()) {
      history.changedBytes = volume.getChangedBytes();
      history.changedAt = now;
    }
    boolean isBusy = now.isBefore(history.changedAt.plus(policy.quietPeriod()));
    Mode mode = isShortOfSpace ? Mode.SHORT_OF_SPACE : isBusy ? Mode.BUSY : Mode.AT_REST;
    long change = volume.getChangedBytes() - history.cleanedBytes;
    long largeChange = Math.clamp(volume.getUsedBytes() / 4, MIN_CHANGE_BYTES, MAX_CHANGE_BYTES);
    boolean isUrgent = history.isOverBudget || Long.compareUnsigned(change, largeChange) >= 0;
    boolean hasWork = mode == Mode.BUSY ? isUrgent : change != 0 || mode != history.cleanedMode;
    SpaceTotals totals = SpaceTotals.of(rows, volume.getId());
    if (!totals.equals(history.cleanedTotals)) {
      // The sweep, and objects that replace others, change the totals without moving the counter.
      hasWork |=
          mode != Mode.BUSY
              || totals.deadBytes() > totals.liveBytes() + MIN_CHANGE_BYTES
              || totals.inlineBytes() >= policy.busy().inlineBytes();
    }
    if (!hasWork) {
      history.failures = 0;
    }
    Duration delay =
        history.passDelay.multipliedBy(isUrgent || isShortOfSpace ? 1 : SMALL_CHANGE_DELAYS);
    boolean isDelayed =
        now.isBefore(history.retryAt) || now.isBefore(history.passEndedAt.plus(delay));
    return hasWork && !isDelayed ? new Job(volume, mode, totals) : null;
  }

  private History historyOf(VolumeRecord volume, Instant now) {
    return histories.computeIfAbsent(
        volume.getId(), _ -> new History(volume.getChangedBytes(), now));
  }
}
