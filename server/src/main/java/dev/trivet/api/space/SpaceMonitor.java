package dev.trivet.api.space;

import dev.trivet.api.edge.Calls;
import dev.trivet.duties.Failures;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.DiskSpace.Usage;
import dev.trivet.extents.placement.ExtentCapacity;
import dev.trivet.proto.api.ClusterSpace;
import dev.trivet.proto.peer.ObserveNodeResponse;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Estimates the free space of the fullest reachable member. If a layout spreads the extents, it
 * reports their combined space instead.
 *
 * <p>This node's {@link DiskSpace} is consulted for every request. The other members are polled on
 * demand, at most once a second. Every member stores everything, so what this node's disk has lost
 * since the last poll is subtracted from theirs, whichever node took the bytes.
 *
 * <p>Thread-safe. At most one poll runs at a time, on a virtual thread.
 */
public final class SpaceMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceMonitor.class);
  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** An older poll says too little about the other members. */
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A member that hangs delays a request no longer than this. */
  private static final long POLL_WAIT_MILLIS = 200;

  private final DiskSpace disk;
  private final Supplier<Collection<ObserveNodeResponse>> others;
  private final Supplier<@Nullable ExtentCapacity> spreadRoom;

  private volatile Poll last = new Poll(List.of(), 0, System.nanoTime() - MAX_AGE_NANOS);

  /** Guarded by this. */
  private CompletableFuture<Void> polling = CompletableFuture.completedFuture(null);

  private record Poll(List<Usage> others, long ownFreeBytes, long endNanos) {
    long ageNanos() {
      return System.nanoTime() - endNanos;
    }
  }

  /**
   * @param others asks the other members for their status; may block
   */
  public SpaceMonitor(DiskSpace disk, Supplier<Collection<ObserveNodeResponse>> others) {
    this(disk, others, () -> null);
  }

  /**
   * @param spreadRoom as {@link dev.trivet.extents.ExtentStorage#spreadRoom}
   */
  public SpaceMonitor(
      DiskSpace disk,
      Supplier<Collection<ObserveNodeResponse>> others,
      Supplier<@Nullable ExtentCapacity> spreadRoom) {
    this.spreadRoom = spreadRoom;
    this.disk = disk;
    this.others = others;
  }

  /** Starts a poll if one is due, and waits briefly for it if the last one is long past. */
  public void refresh() {
    CompletableFuture<Void> poll = pollIfDue();
    if (poll == null || last.ageNanos() < 3 * POLL_NANOS) {
      return;
    }
    try {
      poll.get(POLL_WAIT_MILLIS, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("continuing with the previous measurement of disk space", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** The space as clients see it. Does not block. */
  public ClusterSpace space() {
    ExtentCapacity room = room();
    return ClusterSpace.newBuilder()
        .setTotalBytes(room.totalBytes())
        .setAvailableBytes(Math.max(0, room.aboveSoftLimit()))
        .build();
  }

  /** Does not block. */
  public boolean isAtSoftLimit() {
    return room().aboveSoftLimit() <= 0;
  }

  /** Does not block. */
  public boolean isAtHardLimit() {
    return room().aboveHardLimit() <= 0;
  }

  /** Whether there is no room even for what mounts have accepted. Does not block. */
  public boolean isReserveUsedUp() {
    return room().aboveHardLimit() <= -disk.usage().reserveRoom();
  }

  /** The error for a request that does not fit. Does not block. */
  public TrivetException noSpace() {
    return ErrorCode.NO_SPACE.exception(
        "no disk space is left for volumes and blobs: delete data or enlarge the disks. 'trivet df'"
            + " shows what uses them, and 'trivet volume purge --all' empties the trash");
  }

  /** Replaces a node's own {@code NO_SPACE} with {@link #noSpace}; other errors stay. */
  public TrivetException explain(TrivetException failure) {
    if (failure.code() != ErrorCode.NO_SPACE) {
      return failure;
    }
    refresh();
    TrivetException explained = noSpace();
    explained.addSuppressed(failure);
    return explained;
  }

  private ExtentCapacity room() {
    var _ = pollIfDue();
    ExtentCapacity spread = spreadRoom.get();
    return spread == null ? fullest().room() : spread;
  }

  private Usage fullest() {
    Poll poll = last;
    Usage fullest = disk.usage();
    if (poll.ageNanos() >= MAX_AGE_NANOS) {
      return fullest;
    }
    long taken = Math.max(0, poll.ownFreeBytes() - fullest.freeBytes());
    for (Usage other : poll.others()) {
      Usage now = new Usage(other.totalBytes(), other.freeBytes() - taken, other.reserveBytes());
      if (now.aboveHardLimit() < fullest.aboveHardLimit()) {
        fullest = now;
      }
    }
    return fullest;
  }

  /** The running poll; null if the last one is recent. */
  private synchronized @Nullable CompletableFuture<Void> pollIfDue() {
    if (last.ageNanos() < POLL_NANOS) {
      return null;
    }
    if (polling.isDone()) {
      polling =
          CompletableFuture.runAsync(this::poll, Calls.ASIDE)
              .whenComplete((_, failure) -> Failures.escalateError(failure));
    }
    return polling;
  }

  private void poll() {
    long ownFreeBytes = disk.usage().freeBytes();
    List<Usage> usages = List.of();
    try {
      if (spreadRoom.get() == null) {
        usages = others.get().stream().map(SpaceMonitor::usage).toList();
      }
    } catch (RuntimeException e) {
      LOG.debug("the cluster's disk space could not be measured", e);
    }
    last = new Poll(usages, ownFreeBytes, System.nanoTime());
  }

  private static Usage usage(ObserveNodeResponse report) {
    return new Usage(
        report.getDiskTotalBytes(), report.getDiskFreeBytes(), report.getDiskReserveBytes());
  }
}
