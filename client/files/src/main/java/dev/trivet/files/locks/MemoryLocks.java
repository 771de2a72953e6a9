package dev.trivet.files.locks;

import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.changes.StoredFiles;
import dev.trivet.files.feed.MountUpdater;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.proto.sessions.LockReport;
import dev.trivet.proto.sessions.LocksRequest;
import dev.trivet.proto.sessions.LocksResponse;
import dev.trivet.proto.sessions.MountSessionsGrpc;
import dev.trivet.proto.sharing.LockEpoch;
import dev.trivet.proto.sharing.LockUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import java.util.Iterator;
import java.util.List;

/**
 * Requests for the locks in the leader's memory. Methods block, and fence the mount if they fail.
 */
record MemoryLocks(StoredFiles store, MountUpdater updates) {
  private static final int PAGE_BYTES = 256 << 10;

  /** The result has {@code is_stale} if the update must be repeated, perhaps in another epoch. */
  MountUpdateResult update(LockEpoch epoch, LockUpdate update) {
    LocksResponse response;
    try {
      boolean wantsContent = !update.getIsHeld() && !update.getIsTest();
      response = call(request(epoch).setUpdate(update).setWantsContent(wantsContent));
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.INODE_DELEGATED) {
        throw e;
      }
      // The caller was killed and has closed the file, which another mount now owns.
      return MountUpdateResult.newBuilder().setConflict(update.getRanges(0)).build();
    }
    if (response.getStatus() == LocksResponse.Status.FULL) {
      throw update.getIsHeld() ? fenceAsFull() : new ErrnoException(Errno.ENOLCK);
    }
    if (response.hasFeed()) {
      store.follower().apply(response.getFeed());
    }
    if (response.hasContent()) {
      store
          .cluster()
          .cacheContent(update.getInode(), response.getFeed().getLogIndex(), response.getContent());
    }
    return response.getStatus() == LocksResponse.Status.DECIDED
        ? response.getResult()
        : MountUpdateResult.newBuilder().setIsStale(true).build();
  }

  /** Names all locks that the mount holds. Returns false if that must be repeated. */
  boolean report(LockEpoch epoch, List<LockUpdate> files) {
    Iterator<LockUpdate> rest = files.iterator();
    long first = 0;
    do {
      LocksRequest.Builder request = request(epoch);
      first = first == 0 ? request.getSequence() : first;
      LockReport.Builder page = request.getReportBuilder();
      for (int bytes = 0; bytes < PAGE_BYTES && rest.hasNext(); ) {
        LockUpdate file = rest.next();
        page.addFiles(file);
        bytes += file.getSerializedSize();
      }
      page.setFirstSequence(rest.hasNext() ? 0 : first);
      LocksResponse.Status status = call(request).getStatus();
      if (status == LocksResponse.Status.FULL) {
        throw fenceAsFull();
      }
      if (status != LocksResponse.Status.DECIDED) {
        return false;
      }
    } while (rest.hasNext());
    return true;
  }

  /** Leaves the waiters for a file. If this is lost, the place expires by itself. */
  void endWait(LockEpoch epoch, long inode) {
    var _ = call(request(epoch).setWaitEnded(inode));
  }

  private LocksRequest.Builder request(LockEpoch epoch) {
    return LocksRequest.newBuilder()
        .setSessionId(store.cluster().sessionId())
        .setEpoch(epoch)
        .setSequence(updates.nextLockSequence())
        .setLastChange(store.lastPosition())
        .setAfter(store.follower().applied());
  }

  private LocksResponse call(LocksRequest.Builder request) {
    try {
      return store.cluster().call(MountSessionsGrpc.getRequestLocksMethod(), request.build());
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.INODE_DELEGATED ? e : fence(e);
    }
  }

  private TrivetException fenceAsFull() {
    return fence(new IllegalStateException("the leader has no memory for this mount's locks"));
  }

  /** It is unknown which locks the leader has for this mount. */
  private TrivetException fence(RuntimeException cause) {
    store.cluster().fence(cause);
    return ErrorCode.SESSION_EXPIRED.exception("the mount is fenced", cause);
  }
}
