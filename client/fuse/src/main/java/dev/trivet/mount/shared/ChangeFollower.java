package dev.trivet.mount.shared;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.FollowChangesRequest;
import dev.trivet.proto.sharing.MountStatus;
import dev.trivet.proto.sharing.NameChange;
import dev.trivet.proto.sharing.OwnChange;
import dev.trivet.proto.sharing.SharedMountsGrpc;
import dev.trivet.proto.sharing.VolumeChange;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the volume's changes, in order, to everything that this mount caches.
 *
 * <p>Changes arrive with a long poll, and also with each read and each of the mount's own changes.
 * So a result never shows a later state than the cache does. Thread-safe.
 */
final class ChangeFollower {
  private static final Logger LOG = LoggerFactory.getLogger(ChangeFollower.class);
  private static final long RETRY_MILLIS = 200;

  private final SharedSession session;
  private final SharedCache cache;
  private final EntryLeases leases;
  private final KernelPages pages;
  private final FileTable files;
  private final MappedWrites mapped;

  // Written under this object's monitor, which is notified.
  private volatile long applied;
  private volatile long lastForeign;
  private volatile MountStatus status = MountStatus.getDefaultInstance();
  private volatile long logIndex;
  private volatile boolean isRelayed;

  /** The highest that any node has reported. */
  private long seenByOthers;

  ChangeFollower(
      SharedSession session,
      SharedCache cache,
      EntryLeases leases,
      KernelPages pages,
      FileTable files,
      MappedWrites mapped) {
    this.session = session;
    this.cache = cache;
    this.leases = leases;
    this.pages = pages;
    this.files = files;
    this.mapped = mapped;
  }

  /** The position of the last applied change. */
  long applied() {
    return applied;
  }

  /** The position of the last applied change that another mount has made. */
  long lastForeign() {
    return lastForeign;
  }

  MountStatus status() {
    return status;
  }

  /** Whether the acknowledgements in this mount's polls reach all other mounts. */
  boolean isRelayed() {
    return isRelayed;
  }

  /**
   * Polls until the session is over. Each poll acknowledges the changes before it.
   *
   * @param onNews called after each response
   */
  void follow(Runnable onNews) throws InterruptedException {
    while (!session.isOver()) {
      try {
        FollowChangesRequest.Builder request = request().setKnown(status).setKnownIndex(logIndex);
        ChangeFeed feed =
            fetch(request.setAcknowledged(leases.acknowledgeable(request.getAfter())));
        isRelayed = feed.getRelaysAcknowledgements();
        apply(feed);
        onNews.run();
      } catch (TrivetException e) {
        LOG.debug(getMarker("ChangeFollower.poll-failed"), "failed to poll for changes", e);
        Thread.sleep(RETRY_MILLIS);
      }
    }
  }

  /** Returns as soon as there are news, and after about a second otherwise. */
  void poll() {
    poll(logIndex);
  }

  private void poll(long knownIndex) {
    apply(fetch(request().setKnown(status).setKnownIndex(knownIndex)));
  }

  /** Applies every change that was committed before this call. */
  void catchUp() {
    applyFully(fetch(request()));
  }

  /** Applies the changes up to a position that is known to exist. */
  void advanceTo(long position) {
    while (applied < position) {
      apply(fetch(request()));
    }
  }

  /** Applies a feed, and the rest of the changes up to its position. */
  void applyFully(ChangeFeed feed) {
    apply(feed);
    advanceTo(feed.getPosition());
  }

  /** Applies a change of this mount, and caches its results. */
  void applyOwn(OwnChange own, long index, List<Long> newDirectories) {
    VolumeChange change = own.getChange();
    while (applied < change.getPosition() - 1) {
      poll(index);
    }
    apply(change, index);
    newDirectories.forEach(each -> cache.putNewDirectory(each, change));
    own.getAttributesList().forEach(each -> cache.putAttributes(each, change.getPosition()));
    for (NameChange name : change.getNamesList()) {
      cache.putName(name.getParent(), name.getName(), name.getInode(), change.getPosition());
    }
  }

  private FollowChangesRequest.Builder request() {
    return FollowChangesRequest.newBuilder().setSessionId(session.id()).setAfter(applied);
  }

  private ChangeFeed fetch(FollowChangesRequest.Builder request) {
    return session.call(SharedMountsGrpc.getFollowChangesMethod(), request.build());
  }

  private synchronized void apply(ChangeFeed feed) {
    session.changed(List.of(), feed.getLogIndex());
    feed.getChangesList().forEach(change -> apply(change, feed.getLogIndex()));
    if (feed.getChangesCount() == 0) {
      // A new mount skips the changes that were trimmed before it came.
      applied = Math.max(applied, feed.getPosition());
    }
    if (feed.getLogIndex() >= logIndex) {
      logIndex = feed.getLogIndex();
      status = feed.getStatus();
    }
    seenByOthers = Math.max(seenByOthers, feed.getStatus().getSeenByOthers());
    notifyAll();
  }

  /** Each layer is updated before those that are filled from it. */
  private synchronized void apply(VolumeChange change, long index) {
    if (change.getPosition() <= applied) {
      return;
    }
    session.changed(change.getInodesList(), index);
    change.getOrphansList().forEach(inode -> files.orphaned(inode, change.getPosition()));
    cache.apply(change);
    if (!change.getIsOwn()) {
      leases.revoke(change);
      change
          .getWrittenList()
          .forEach(inode -> mapped.writtenElsewhere(inode, change.getPosition()));
      for (long inode : change.getInodesList()) {
        pages.changed(inode, () -> files.find(inode) != null);
      }
      lastForeign = change.getPosition();
      notifyAll();
    }
    applied = change.getPosition();
  }

  /** Waits until no other mount can serve what this mount's changes up to a position outdated. */
  synchronized void awaitSeenByOthers(long position) {
    try {
      while (seenByOthers < position) {
        if (session.isOver()) {
          throw ErrorCode.SESSION_EXPIRED.exception();
        }
        wait(RETRY_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw ErrorCode.OUTCOME_UNKNOWN.exception("interrupted while waiting for other mounts", e);
    }
  }

  /** Waits until a change of another mount follows the given one, but no longer than the limit. */
  synchronized void awaitForeign(long after, Duration limit) throws InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    for (long left = limit.toNanos(); left > 0 && lastForeign <= after; ) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
      left = end - System.nanoTime();
    }
  }
}
