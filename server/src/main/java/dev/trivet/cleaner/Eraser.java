package dev.trivet.cleaner;

import dev.trivet.common.ByteRanges;
import dev.trivet.proto.erasure.ErasureCommand;
import dev.trivet.proto.erasure.ErasureRecord;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.Erasures;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.DeletedData;
import dev.trivet.state.volumes.VolumeGarbageCollector;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Empties the extents that hold deleted data beside live data. A regular round takes only those
 * whose first deletion is six days old, so however much is deleted, it copies a byte at most once
 * in that time. A round that an operator has requested takes all.
 *
 * <p>Regular rounds run every six hours. Apply records the time of the first deletion in the
 * extent's row.
 */
final class Eraser {
  static final Duration DELAY = Duration.ofDays(6);
  private static final Duration INTERVAL = Duration.ofHours(6);

  /** After the start, and after a round that an outage has left incomplete. */
  private static final Duration SHORT_INTERVAL = Duration.ofHours(1);

  /** A request is served by rounds until one finds nothing to do, but by no more than these. */
  private static final int MAX_ROUNDS = 4;

  private final Store store;
  private final SliceCopier copier;
  private final Function<RewriteRound.Choice, RewriteRound> rounds;
  private @Nullable RewriteRound round;

  /** The number of the request that the round serves; 0 for a regular one. */
  private long request;

  /** The counts of that request's finished rounds. */
  private final ErasureRecord.Builder counts = ErasureRecord.newBuilder();

  private int finishedRounds;
  private Instant regularAt;

  /** Whether the regular round has met deleted data whose time had not come. */
  private boolean hasMetRecent;

  Eraser(
      Store store,
      SliceCopier copier,
      Function<RewriteRound.Choice, RewriteRound> rounds,
      Instant now) {
    this.store = store;
    this.copier = copier;
    this.rounds = rounds;
    this.regularAt = now.plus(SHORT_INTERVAL);
  }

  /** Returns false if nothing is left to do. */
  boolean step(Instant now, Mode mode) {
    maybeStart(now, mode);
    RewriteRound current = round;
    if (current != null && !current.step(mode)) {
      end(current, now);
    }
    return round != null;
  }

  void abandon() {
    round = null;
  }

  private void maybeStart(Instant now, Mode mode) {
    try (ReadView view = store.view()) {
      ErasureRecord last = Erasures.last(view);
      // The slices of deleted files must be gone, or their extents would not be known yet.
      if (Erasures.isRewriting(last)
          && (round == null || request != last.getNumber())
          && !VolumeGarbageCollector.hasBacklog(
              view, /* pausesClones= */ mode == Mode.SHORT_OF_SPACE)) {
        request = last.getNumber();
        finishedRounds = 0;
        counts.clear().setNumber(request).setRequestedMillis(last.getRequestedMillis());
        round = rounds.apply(taking((deleted, id) -> isRequested(last, deleted, id)));
      } else if (round == null && !now.isBefore(regularAt)) {
        request = 0;
        hasMetRecent = false;
        round = rounds.apply(taking(this::isDue));
      }
    }
  }

  private static boolean isRequested(ErasureRecord erasure, DeletedData deleted, ExtentId id) {
    return erasure.getWithOverwritten()
        || SmallObjects.isPseudoVolume(deleted.volume())
        || deleted.sinceMillis(id) != Long.MAX_VALUE;
  }

  private boolean isDue(DeletedData deleted, ExtentId id) {
    long sinceMillis = deleted.sinceMillis(id);
    boolean isDue = sinceMillis <= Counter.LOG_TIME.in(deleted.rows()) - DELAY.toMillis();
    hasMetRecent |= !isDue && sinceMillis != Long.MAX_VALUE;
    return isDue || sinceMillis == 0;
  }

  /** Takes the candidates that have bytes which the volume does not use. */
  private static RewriteRound.Choice taking(BiPredicate<DeletedData, ExtentId> isCandidate) {
    return new RewriteRound.Choice() {
      @Override
      public @Nullable ExtentId after(SpaceIndex index, @Nullable ExtentId last) {
        return index.extentAfter(last);
      }

      @Override
      public boolean takes(SpaceIndex index, ExtentId extent) {
        DeletedData deleted = new DeletedData(index.rows(), index.volume());
        if (!isCandidate.test(deleted, extent)) {
          return false;
        }
        ByteRanges used = deleted.usedRanges(extent);
        return used == null || !used.covers(0, index.usageOf(extent).counts().getSizeBytes());
      }
    };
  }

  private void end(RewriteRound ended, Instant now) {
    round = null;
    if (request == 0) {
      regularAt = now.plus(ended.hasMetOutage() ? SHORT_INTERVAL : INTERVAL);
      if (hasMetRecent) {
        // Without entries, the log's time would not advance, and the data would never be due.
        copier.recordErasure(ErasureCommand.newBuilder());
      }
      return;
    }
    counts
        .setRewrittenExtents(counts.getRewrittenExtents() + ended.rewrittenExtents())
        .setSkippedExtents(Math.max(counts.getSkippedExtents(), ended.skippedExtents()));
    if (ended.rewrittenExtents() == 0 || ++finishedRounds == MAX_ROUNDS) {
      counts.setSkippedExtents(counts.getSkippedExtents() + ended.rewrittenExtents());
      copier.recordErasure(ErasureCommand.newBuilder().setFinish(counts));
    } else {
      // A copy or a clone may have shared an old extent with a volume that the round had passed.
      long requestedMillis = counts.getRequestedMillis();
      round = rounds.apply(taking((deleted, id) -> deleted.sinceMillis(id) <= requestedMillis));
    }
  }
}
