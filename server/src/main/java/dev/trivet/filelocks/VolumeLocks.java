package dev.trivet.filelocks;

import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.LockRanges;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sessions.LocksResponse;
import dev.trivet.proto.sharing.LockEpoch;
import dev.trivet.proto.sharing.LockRange;
import dev.trivet.proto.sharing.LockUpdate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The locks of one volume in one epoch. Not thread-safe.
 *
 * <p>Invariant: no lock is granted or tested while {@code unreported} has a session.
 */
final class VolumeLocks {
  /** A mount that has made a request in this epoch. */
  private static final class Holder {
    long lastSequence;

    /** For each file that it locks, the sequence of the request that set its ranges. */
    final Map<Long, Long> files = new HashMap<>();
  }

  private final LockEpoch epoch;
  private final LockMemory memory;

  /** The mounts that may hold locks of earlier epochs. Those that join later cannot. */
  private final Set<Long> unreported;

  private final Map<Long, Holder> holders = new HashMap<>();
  private final Map<Long, LockedFile> files = new HashMap<>();

  VolumeLocks(LockEpoch epoch, Set<Long> sessions, LockMemory memory) {
    this.epoch = epoch;
    this.unreported = new HashSet<>(sessions);
    this.memory = memory;
  }

  LockEpoch epoch() {
    return epoch;
  }

  /** Drops all that belongs to sessions which have ended. */
  void retain(Set<Long> sessions) {
    unreported.retainAll(sessions);
    if (holders.keySet().retainAll(sessions)) {
      changeAll(file -> file.drop(holder -> !sessions.contains(holder)));
    }
  }

  /** Drops the places of waiters that have stopped asking. */
  void expire(long nowNanos) {
    changeAll(file -> file.expire(nowNanos));
  }

  private void changeAll(Consumer<LockedFile> change) {
    files.values().forEach(change.andThen(LockedFile::startTurns));
    files.values().removeIf(LockedFile::isUnused);
  }

  /** The request's session must be one of the volume's. */
  LockResult decide(LocksRequest request, long nowNanos) {
    Holder holder = holders.computeIfAbsent(request.getSessionId(), _ -> new Holder());
    if (request.getSequence() <= holder.lastSequence) {
      return LockResult.of(LocksResponse.Status.STALE);
    }
    // A request that is rejected is decided a second time, and must not count as stale then.
    holder.lastSequence = request.getSequence() - 1;
    LockResult ruling = apply(request, holder, nowNanos);
    holder.lastSequence = request.getSequence();
    return ruling;
  }

  private LockResult apply(LocksRequest request, Holder holder, long nowNanos) {
    return switch (request.getRequestCase()) {
      case UPDATE ->
          withFile(request.getUpdate().getInode(), file -> update(request, holder, file, nowNanos));
      case REPORT -> report(request, holder);
      case WAIT_ENDED ->
          withFile(
              request.getWaitEnded(),
              file -> {
                file.dequeueAll(request.getSessionId());
                return LockResult.DONE;
              });
      case REQUEST_NOT_SET -> throw ErrorCode.INVALID_ARGUMENT.exception("the request is empty");
    };
  }

  private LockResult withFile(long inode, Function<LockedFile, LockResult> change) {
    LockedFile file = files.computeIfAbsent(inode, _ -> new LockedFile(memory));
    try {
      return change.apply(file);
    } finally {
      file.startTurns();
      if (file.isUnused()) {
        files.remove(inode);
      }
    }
  }

  private LockResult update(LocksRequest request, Holder holder, LockedFile file, long nowNanos) {
    long session = request.getSessionId();
    LockUpdate update = request.getUpdate();
    LockRanges.requireValid(update);
    file.expire(nowNanos);
    if (!update.getIsHeld() && update.getRangesCount() > 0) {
      if (!unreported.isEmpty()) {
        return LockResult.recovering(List.copyOf(unreported));
      }
      SequencedMap<Long, LockRange> conflicts = file.conflicts(session, update.getRangesList());
      boolean waits = update.hasAwaited() && !update.getIsTest();
      LockRange conflict =
          !conflicts.isEmpty()
              ? conflicts.firstEntry().getValue()
              : waits ? file.earlierThan(session, update.getAwaited()) : null;
      if (conflict != null) {
        boolean isQueued = waits && file.enqueue(session, update.getAwaited(), nowNanos);
        return LockResult.conflict(conflict, List.copyOf(conflicts.keySet()), isQueued);
      }
    }
    if (update.getIsTest()) {
      return LockResult.DONE;
    }
    if (update.hasAwaited()) {
      file.dequeue(session, update.getAwaited());
    }
    return replace(request, holder, file, update, update.getIsHeld());
  }

  /**
   * Checks no conflicts. A report may have a lock whose release the previous leader has already
   * acted on, and which the mount now releases again.
   */
  private LockResult report(LocksRequest request, Holder holder) {
    request.getReport().getFilesList().forEach(LockRanges::requireValid);
    for (LockUpdate update : request.getReport().getFilesList()) {
      LockResult ruling =
          withFile(update.getInode(), file -> replace(request, holder, file, update, true));
      if (ruling.status() != LocksResponse.Status.DECIDED) {
        return ruling;
      }
    }
    long first = request.getReport().getFirstSequence();
    if (first != 0) {
      Map.copyOf(holder.files)
          .forEach((inode, sequence) -> {
            if (sequence < first) {
              LockUpdate none = LockUpdate.newBuilder().setInode(inode).build();
              var _ = withFile(inode, file -> replace(request, holder, file, none, true));
            }
          });
      unreported.remove(request.getSessionId());
    }
    return LockResult.DONE;
  }

  private static LockResult replace(
      LocksRequest request, Holder holder, LockedFile file, LockUpdate update, boolean isHeld) {
    long inode = update.getInode();
    boolean isLocked = update.getRangesCount() > 0;
    if (isLocked && !holder.files.containsKey(inode) && !request.hasReport()) {
      LockRanges.requireFewFiles(holder.files.size() + 1);
    }
    if (!file.replace(request.getSessionId(), update.getRangesList(), isHeld)) {
      return LockResult.of(LocksResponse.Status.FULL);
    }
    if (isLocked) {
      holder.files.put(inode, request.getSequence());
    } else {
      holder.files.remove(inode);
    }
    return LockResult.DONE;
  }

  /** As {@link LockedFile#turn}. */
  CompletableFuture<Boolean> turn(long sessionId, LockUpdate update) {
    LockedFile file = files.get(update.getInode());
    return file == null
        ? CompletableFuture.completedFuture(false)
        : file.turn(sessionId, update.getAwaited());
  }
}
