package dev.trivet.extents.moves;

import dev.trivet.duties.Progress;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.LocalExtents;
import dev.trivet.extents.placement.PeerStats;
import dev.trivet.extents.placement.Placement;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.proto.peer.ExtentStatResponse;
import dev.trivet.replicate.CommandLog;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.layout.Layout;
import dev.trivet.state.layout.Partition;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.store.ReadView;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Unlinks strays: referenced extents of partitions that this node does not store. Finished and
 * cancelled moves, late uploads and recovery leave them.
 *
 * <p>A stray may be the last copy, so all three holders must confirm theirs. No grace period is
 * needed, because a read that misses one member asks the others. Unreferenced files are left to the
 * sweeper of garbage, since backups and downloads may need them and moves do not copy them.
 *
 * <p>Confined to one thread.
 */
final class StraySweeper {
  private static final Logger LOG = LoggerFactory.getLogger(StraySweeper.class);
  private static final int PAGE = 200;
  private static final long BARRIER_SECONDS = 10;

  /** Between passes while the layout does not change. */
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final LocalExtents local;
  private final Placement placement;
  private final CommandLog log;
  private final Lock unlinking;
  private final LongSupplier nanoClock;
  private final String self;
  private final Progress progress = new Progress();
  private long sweptVersion;
  private long sweptNanos;

  StraySweeper(
      LocalExtents local,
      Placement placement,
      CommandLog log,
      Lock unlinking,
      LongSupplier nanoClock) {
    this.local = local;
    this.placement = placement;
    this.log = log;
    this.unlinking = unlinking;
    this.nanoClock = nanoClock;
    this.self = placement.network().self().name();
  }

  /** Thread-safe. */
  Progress progress() {
    return progress;
  }

  void run() throws InterruptedException, ExecutionException, TimeoutException {
    Layout layout = placement.layout();
    if (layout == null
        || (layout.version() == sweptVersion
            && nanoClock.getAsLong() - sweptNanos < PERIOD_NANOS)) {
      return;
    }
    List<ExtentId> damaged = local.damaged();
    for (Partition partition : layout.partitions()) {
      if (!partition.isStoredBy(self)
          && placement.reachableHolders(partition).size() >= Layout.COPIES) {
        int number = partition.number();
        sweep(number, within(number, damaged));
        ExtentId before = number == 0 ? null : new ExtentId(((long) number << 56) - 1, -1);
        for (List<ExtentId> page = page(number, before);
            !page.isEmpty();
            page = page(number, page.getLast())) {
          sweep(number, page);
        }
      }
    }
    sweptVersion = layout.version();
    sweptNanos = nanoClock.getAsLong();
  }

  private List<ExtentId> page(int partition, @Nullable ExtentId after) {
    progress.note();
    return local.idsIn(partition, after, PAGE);
  }

  private static List<ExtentId> within(int partition, List<ExtentId> ids) {
    return ids.stream().filter(id -> id.partition() == partition).limit(PAGE).toList();
  }

  private void sweep(int number, List<ExtentId> files)
      throws InterruptedException, ExecutionException, TimeoutException {
    if (files.isEmpty() || strays(number, files).ids().isEmpty()) {
      return;
    }
    // A restarted node may have lost the entries that made it a holder.
    var _ = log.readBarrier().get(BARRIER_SECONDS, TimeUnit.SECONDS);
    unlinking.lockInterruptibly();
    try {
      confirmed(strays(number, files)).forEach(this::unlink);
    } finally {
      unlinking.unlock();
    }
  }

  private record Strays(Partition partition, List<ExtentId> ids) {}

  /** Reads the layout and the references from one view. */
  private Strays strays(int number, List<ExtentId> files) {
    try (ReadView view = placement.store().view()) {
      Partition partition = Objects.requireNonNull(Layout.partitionIn(view, number));
      return new Strays(
          partition,
          partition.isStoredBy(self)
              ? List.of()
              : files.stream().filter(id -> isReferenced(view, id)).toList());
    }
  }

  private static boolean isReferenced(ReadView view, ExtentId id) {
    ExtentRecord record = ObjectQueries.extent(view, id);
    return record != null && record.getReferences() > 0;
  }

  private Set<ExtentId> confirmed(Strays strays) {
    List<ExtentStatResponse> responses =
        PeerStats.callAll(
            placement.network(),
            placement.reachableHolders(strays.partition()),
            PeerStats.about(strays.ids()).build());
    if (responses.size() < Layout.COPIES) {
      return Set.of();
    }
    Set<ExtentId> confirmed = new HashSet<>(strays.ids());
    responses.forEach(response ->
        confirmed.retainAll(PeerStats.flagged(strays.ids(), response.getPresentList())));
    return Set.copyOf(confirmed);
  }

  private void unlink(ExtentId id) {
    try {
      var _ = local.deleteUnlessHeld(id);
    } catch (TrivetException e) {
      LOG.warn("failed to unlink extent {}, which has moved away: {}", id, e.getMessage());
    }
  }
}
