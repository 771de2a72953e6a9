package dev.trivet.cleaner;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.volumes.index.SpaceIndex;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Moves what can still be read out of the extents that have no intact copy, so that it is
 * replicated again and only lost data is left in them.
 *
 * <p>A round starts within seconds after a read or a scrub has found the damage. Slices that need a
 * bad block stay.
 */
final class Rescue {
  private static final Duration POLL = Duration.ofSeconds(10);

  /** An extent that has not changed is tried again after this time. */
  private static final Duration MEMORY = Duration.ofHours(1);

  private final Store store;
  private final ExtentStorage extents;
  private final Function<RewriteRound.Choice, RewriteRound> rounds;

  /** The rows of the damaged extents as they were before their last round. */
  private final Map<ExtentId, ExtentRecord> tried = new HashMap<>();

  private @Nullable RewriteRound round;
  private Instant pollAt = Instant.MIN;
  private Instant forgetAt = Instant.MIN;

  Rescue(Store store, ExtentStorage extents, Function<RewriteRound.Choice, RewriteRound> rounds) {
    this.store = store;
    this.extents = extents;
    this.rounds = rounds;
  }

  /** Returns false if there is nothing to do. */
  boolean step(Instant now) {
    if (round == null && !now.isBefore(pollAt)) {
      pollAt = now.plus(POLL);
      round = start(now);
    }
    RewriteRound current = round;
    if (current != null && !current.step(Mode.AT_REST)) {
      round = null;
      if (current.hasMetOutage()) {
        tried.clear();
      }
    }
    return current != null;
  }

  void abandon() {
    round = null;
    tried.clear();
  }

  private @Nullable RewriteRound start(Instant now) {
    Set<ExtentId> damaged = extents.damaged();
    tried.keySet().retainAll(damaged);
    if (!now.isBefore(forgetAt)) {
      forgetAt = now.plus(MEMORY);
      tried.clear();
    }
    Map<ExtentId, ExtentRecord> due = new HashMap<>();
    try (ReadView view = store.view()) {
      for (ExtentId id : damaged) {
        ExtentRecord record = ObjectQueries.extent(view, id);
        if (record != null && record.getReferences() > 0 && !record.equals(tried.get(id))) {
          due.put(id, record);
        }
      }
    }
    if (due.isEmpty() || !removeRepairable(due.keySet())) {
      return null;
    }
    tried.putAll(due);
    NavigableSet<ExtentId> ids = new TreeSet<>(due.keySet());
    return rounds.apply(
        new RewriteRound.Choice() {
          @Override
          public @Nullable ExtentId after(SpaceIndex index, @Nullable ExtentId last) {
            return last == null ? ids.first() : ids.higher(last);
          }

          @Override
          public boolean takes(SpaceIndex index, ExtentId extent) {
            return !index.slicesIn(extent, 1).isEmpty();
          }
        });
  }

  /** Leaves the extents that no member has intact. Returns whether there are any for certain. */
  private boolean removeRepairable(Set<ExtentId> ids) {
    try {
      ids.removeAll(extents.sizes(Set.copyOf(ids)).keySet());
      return !ids.isEmpty();
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.UNREACHABLE) {
        throw e;
      }
      return false;
    }
  }
}
