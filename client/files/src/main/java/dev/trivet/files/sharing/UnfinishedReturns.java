package dev.trivet.files.sharing;

import com.google.common.collect.Lists;
import com.google.common.collect.RangeSet;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.changes.Ownership;
import dev.trivet.files.queue.Futures;
import dev.trivet.posix.DelegationRules;
import dev.trivet.proto.files.ReturnInodes;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.StallCause;
import dev.trivet.proto.sharing.StallReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The inodes that are to be returned, but whose accepted changes are still being stored or could
 * not be. Each is followed by itself, so that it holds up no other.
 *
 * <p>A file stays paused while its write-back runs. One that has failed is <em>stalled</em>: it is
 * tried again until it is returned, and meanwhile the cluster fails the calls that need it. Guarded
 * by the lock of {@link DelegationReturner}.
 */
final class UnfinishedReturns {
  private static final Logger LOG = LoggerFactory.getLogger(UnfinishedReturns.class);
  private static final Duration RETRY = Duration.ofMillis(500);

  /** The cluster stops renewing an owner that neither returns nor reports. */
  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(5);

  private record WriteBack(Ownership.Pause pause, CompletableFuture<Void> queued) {}

  private record Stall(StallCause cause, long nanos) {}

  private final Parts parts;
  private final Grants grants;
  private final Map<Long, WriteBack> writeBacks = new HashMap<>();

  /** Bounded by the files with buffered writes and the inodes in the queue. */
  private final Map<Long, Stall> stalls = new HashMap<>();

  private boolean hasNewStall;
  private long reportedNanos;

  UnfinishedReturns(Parts parts, Grants grants) {
    this.grants = grants;
    this.parts = parts;
  }

  boolean isEmpty() {
    return writeBacks.isEmpty() && stalls.isEmpty();
  }

  Set<Long> stalled() {
    return Set.copyOf(stalls.keySet());
  }

  /** The file must be paused now. */
  void writingBack(long inode, CompletableFuture<Void> queued) {
    writeBacks.put(inode, new WriteBack(parts.ownership().pauseOne(inode), queued));
  }

  /** Ends the write-backs that are done. A file that has succeeded is paused during the action. */
  void finishWriteBacks(Consumer<Long> appendReturn) {
    for (long inode : List.copyOf(writeBacks.keySet())) {
      WriteBack writeBack = writeBacks.get(inode);
      if (writeBack != null && writeBack.queued().isDone()) {
        writeBacks.remove(inode);
        Ownership.Pause pause = writeBack.pause();
        try (pause) {
          Futures.join(writeBack.queued());
          appendReturn.accept(inode);
        } catch (TrivetException e) {
          failed(inode, e);
        }
      }
    }
  }

  /** Lets all paused calls go on, when the session is over. */
  void abandonWriteBacks() {
    writeBacks.values().forEach(each -> each.pause().close());
    writeBacks.clear();
  }

  private void failed(long inode, TrivetException failure) {
    StallCause cause = causeOf(failure.code());
    Stall last = stalls.put(inode, new Stall(cause, parts.cluster().nanoTime()));
    hasNewStall |= last == null || last.cause() != cause;
    if (last == null && !parts.cluster().isOver()) {
      LOG.warn(
          "failed to store the changes of inode {}, so other mounts cannot use it; retrying: {}",
          inode,
          failure.getMessage());
    }
  }

  private static StallCause causeOf(ErrorCode code) {
    return switch (code) {
      case NO_SPACE -> StallCause.STALL_CAUSE_NO_SPACE;
      case QUOTA_EXCEEDED -> StallCause.STALL_CAUSE_QUOTA_EXCEEDED;
      default -> StallCause.STALL_CAUSE_UNSPECIFIED;
    };
  }

  /** Commits the returns that are in the queue, or else those of the awaited inodes beside it. */
  void commitReturns(List<Long> awaited) {
    TrivetException stall = tryDrain();
    if (stall != null) {
      // A stall cancels all claims in the queue. If none follows, no inode is granted again.
      setReturnFailing(true);
      stall = tryDrain();
    }
    List<Long> appended = awaited.stream().filter(inode -> !parts.ownership().owns(inode)).toList();
    if (stall == null) {
      returned(appended);
    } else {
      overtakeQueue(appended, stall);
    }
  }

  /** Repeats the returns that wait in a stalled queue, for the inodes that no entry there uses. */
  private void overtakeQueue(List<Long> appended, TrivetException stall) {
    List<Long> stored = new ArrayList<>();
    for (long inode : appended) {
      if (parts.cache().isCommitted(inode)) {
        stored.add(inode);
      } else {
        failed(inode, stall);
      }
    }
    for (List<Long> part : Lists.partition(stored, DelegationRules.MAX_AT_ONCE)) {
      ReturnInodes.Builder returned = ReturnInodes.newBuilder();
      part.forEach(inode -> returned.addRangesBuilder().setStart(inode).setEnd(inode + 1));
      parts.updates().request(MountUpdate.newBuilder().setReturned(returned));
      returned(part);
    }
  }

  /** Returns why the queue is stalled; null once all that is in it now is committed. */
  @Nullable TrivetException tryDrain() {
    try {
      parts.changes().drain();
      return null;
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.SESSION_EXPIRED) {
        throw e;
      }
      return e;
    }
  }

  private void setReturnFailing(boolean isFailing) {
    synchronized (parts.cache()) {
      grants.setReturnFailing(isFailing);
    }
  }

  /** The cluster has these inodes back. */
  private void returned(List<Long> inodes) {
    inodes.forEach(stalls::remove);
  }

  /** Adds the stalled inodes whose next attempt is due, and removes those that must wait. */
  void adjust(RangeSet<Long> due) {
    long now = parts.cluster().nanoTime();
    stalls.forEach((inode, stall) -> {
      if (now - stall.nanos() >= RETRY.toNanos()) {
        due.add(Ownership.rangeOf(inode));
      } else {
        due.remove(Ownership.rangeOf(inode));
      }
    });
    writeBacks.keySet().forEach(inode -> due.remove(Ownership.rangeOf(inode)));
  }

  boolean isWritingBack(long inode) {
    return writeBacks.containsKey(inode);
  }

  /**
   * Tells the cluster which inodes are stalled, if that is due. While any is, none is asked for.
   */
  void report(List<Long> recalled) {
    setReturnFailing(!stalls.isEmpty());
    List<Long> awaited = recalled.stream().filter(stalls::containsKey).toList();
    long now = parts.cluster().nanoTime();
    Duration interval = awaited.isEmpty() ? REPORT_INTERVAL : RETRY;
    if (stalls.isEmpty() || (!hasNewStall && now - reportedNanos < interval.toNanos())) {
      return;
    }
    hasNewStall = false;
    reportedNanos = now;
    parts.updates().send(MountUpdate.newBuilder().setStalls(reportOf(awaited)));
  }

  /** An inode that does not fit is recalled again when it is needed, and then comes first. */
  private StallReport reportOf(List<Long> awaited) {
    StallReport.Builder report = StallReport.newBuilder();
    Stream.concat(awaited.stream(), stalls.keySet().stream())
        .distinct()
        .limit(DelegationRules.MAX_AT_ONCE)
        .forEach(inode -> report.addInodesBuilder().setInode(inode).setCause(causeOf(inode)));
    return report.build();
  }

  private StallCause causeOf(long inode) {
    Stall stall = stalls.get(inode);
    return stall == null ? StallCause.STALL_CAUSE_UNSPECIFIED : stall.cause();
  }
}
