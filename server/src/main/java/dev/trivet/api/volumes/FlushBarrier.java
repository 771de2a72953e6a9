package dev.trivet.api.volumes;

import dev.trivet.api.edge.Calls;
import dev.trivet.proto.log.Command;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.FlushMounts;
import dev.trivet.proto.volumes.SnapshotCommand;
import dev.trivet.replicate.CommandLog;
import dev.trivet.replicate.JournalBarrier;
import dev.trivet.state.volumes.MountFlushes;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.ReadView;
import dev.trivet.store.Store;
import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Waits briefly until healthy mounts have committed what they have buffered. The snapshot, backup,
 * clone or export that follows is consistent without that, so a slow mount does not fail it.
 * Blocking and thread-safe.
 */
public final class FlushBarrier {
  private static final Duration POLL = Duration.ofMillis(20);

  /** Of the call's time, this much is left for the snapshot itself. */
  private static final long SPARE_MILLIS = 400;

  private final CommandLog log;
  private final Store store;

  public FlushBarrier(CommandLog log, Store store) {
    this.log = log;
    this.store = store;
  }

  /** Flushes the mounts of the volumes with these names. */
  public void await(Predicate<String> isWanted) {
    Calls.awaitBarrier(log.readBarrier());
    List<String> volumes;
    try (ReadView view = store.view()) {
      volumes =
          VolumeQueries.volumes(view).stream()
              .filter(each -> isWanted.test(each.getName()))
              .filter(each -> !MountFlushes.healthyWriters(view, each).isEmpty())
              .map(VolumeRecord::getName)
              .toList();
    }
    if (volumes.isEmpty()) {
      return;
    }
    SnapshotCommand.Builder flush =
        SnapshotCommand.newBuilder().setFlush(FlushMounts.newBuilder().addAllVolumes(volumes));
    // A rejection leaves nothing to wait for, and the snapshot gets the same one.
    var _ =
        JournalBarrier.await(log.propose(Command.newBuilder().setVolumeSnapshot(flush).build()));
    Calls.awaitBarrier(log.readBarrier());
    Deadline end = limit();
    while (!end.isExpired() && isAnyPending(volumes)) {
      LockSupport.parkNanos(POLL.toNanos());
    }
  }

  private static Deadline limit() {
    Deadline own = Deadline.after(MountFlushes.WAIT_MILLIS, TimeUnit.MILLISECONDS);
    Deadline call = Context.current().getDeadline();
    return call == null ? own : own.minimum(call.offset(-SPARE_MILLIS, TimeUnit.MILLISECONDS));
  }

  private boolean isAnyPending(List<String> volumes) {
    try (ReadView view = store.view()) {
      for (String name : volumes) {
        VolumeRecord volume = VolumeQueries.volume(view, name);
        if (volume != null
            && MountFlushes.healthyWriters(view, volume).stream()
                .anyMatch(each -> each.getFlushRequest() != 0)) {
          return true;
        }
      }
      return false;
    }
  }
}
