package dev.trivet.files.sharing;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.callers.Caller;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.content.VolumeSpace;
import dev.trivet.files.feed.ChangeFollower;
import dev.trivet.files.feed.MountUpdater;
import dev.trivet.files.locks.FileLocks;
import dev.trivet.files.threads.Threads;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.resume.SavedLock;
import dev.trivet.proto.sharing.MountUpdate;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A mount's membership among the mounts of a shared volume, and the threads that keep it up. They
 * end with the session. Thread-safe.
 */
public final class SharedVolume {
  /** Outlasts the last steps of a handover to another process. */
  private static final Duration HANDOVER = Duration.ofSeconds(10);

  private interface Step {
    void run() throws InterruptedException;
  }

  private final Parts parts;
  private final ChangeFollower follower;
  private final Acknowledger acknowledger;
  private final Grants grants;
  private final DelegationReturner returns;
  private final UnwrittenFiles unwritten = new UnwrittenFiles(System::nanoTime);

  /** Must be followed by {@link #join} or {@link #resume}. */
  public SharedVolume(MetadataCache cache, Changes changes, OpenFiles files, VolumeSpace space) {
    MountUpdater updates = new MountUpdater(changes.store().cluster());
    // Unlike the session's clock, the kernel's stops while the machine is suspended.
    EntryLeases leases = new EntryLeases(cache, changes.ownership(), System::nanoTime);
    parts =
        new Parts(
            cache, changes, files, space, updates, new FileLocks(changes, files, updates), leases);
    follower = parts.follower();
    acknowledger = new Acknowledger(changes.store(), updates, leases, files);
    grants = new Grants(changes);
    returns = new DelegationReturner(parts, acknowledger, grants);
  }

  /**
   * Joins the volume's other mounts. Blocks.
   *
   * @throws TrivetException VOLUME_IN_USE if another mount stays alone beyond the limit
   */
  public void join(FrontEnd frontEnd, Duration limit) {
    long began = parts.cluster().nanoTime();
    follow(frontEnd);
    locks().reportIfDue();
    while (follower.status().getIsOtherAlone()) {
      if (parts.cluster().nanoTime() - began > limit.toNanos()) {
        throw ErrorCode.VOLUME_IN_USE.exception(
            "another mount has not committed its writes within "
                + limit.toSeconds()
                + " s, so it cannot share the volume yet");
      }
      follower.poll();
    }
    if (returns.isOnlyWriter()) {
      returns.becomeAlone();
    }
    startThreads(frontEnd);
  }

  /**
   * Continues the mount of another process. It starts by owning nothing, which is right whatever
   * that process owned. Blocks.
   *
   * @param base higher than every number that was given to an update
   * @param reopen opens the files of that process, before any offer is acknowledged
   */
  public void resume(FrontEnd frontEnd, long base, List<SavedLock> locks, Runnable reopen) {
    parts.updates().continueAfter(base);
    locks().restore(locks);
    parts.updates().request(MountUpdate.newBuilder().setAlone(false));
    follow(frontEnd);
    reopen.run();
    parts.leases().revokeAll(1);
    startThreads(frontEnd);
  }

  private void follow(FrontEnd frontEnd) {
    follower.setListener(new Invalidation(parts, acknowledger, grants, unwritten, frontEnd));
    follower.catchUp();
    parts.space().reset();
  }

  private void startThreads(FrontEnd frontEnd) {
    repeat(
        "volume-changes",
        () ->
            follower.follow(
                acknowledger::acknowledgeable,
                () -> {
                  locks().wake();
                  acknowledger.wakeIfNeeded();
                  returns.wakeIfAwaited();
                }));
    parts.cluster().acknowledgeWithRenewals(acknowledger);
    repeat("volume-acknowledger", acknowledger::step);
    repeat("volume-grants", grants::step);
    repeat("volume-returns", returns::run);
    repeat(
        "volume-shared-write-back",
        () -> {
          Thread.sleep(OpenFiles.ROUND);
          parts.files().proposeDue();
          parts.leases().removeExpired();
          frontEnd.tick();
        });
    repeat(
        "volume-locks",
        () -> {
          Thread.sleep(OpenFiles.ROUND);
          locks().reportIfDue();
          locks().expireCloses();
        });
  }

  private void repeat(String name, Step step) {
    Threads.start(name, () -> repeatOrFence(step));
  }

  /** Without any of its threads, the mount would hold up the others or serve outdated data. */
  private void repeatOrFence(Step step) {
    RuntimeException cause = new IllegalStateException("a thread of the shared mount has ended");
    try {
      while (!parts.cluster().isOver()) {
        step.run();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      cause = e;
    } finally {
      parts.cluster().fence(cause);
    }
  }

  public FileLocks locks() {
    return parts.locks();
  }

  /** The position of the last applied change. */
  public long position() {
    return follower.applied();
  }

  /**
   * Whether the front end may cache the result of a lookup. The same thread must then call {@link
   * #responded}.
   */
  public boolean leaseName(long parent, ByteString name, @Nullable Attributes found) {
    return parts.leases().grant(parent, name, found, parts.changes().now());
  }

  /** The calling thread has sent its response. */
  public void responded() {
    parts.leases().responded();
  }

  /** How many changes of other mounts have had to wait until a cached name had expired. */
  public long delayedChanges() {
    return parts.leases().delayedChanges();
  }

  /** How many calls of this mount have waited until another one's cached name had expired. */
  public long leaseWaits() {
    return follower.leaseWaits();
  }

  /**
   * Waits until the front end can no longer have some names that other mounts have changed, but no
   * longer than the {@link Caller} does. A result that such a name contradicts must follow this.
   */
  public void awaitExpired(Predicate<OutdatedName> isMeant) {
    Duration left = outdatedFor(isMeant);
    if (left.isPositive()) {
      await(() -> false, left);
    }
  }

  /** Whether {@link #awaitExpired} would wait. */
  public boolean hasOutdatedName(Predicate<OutdatedName> isMeant) {
    return outdatedFor(isMeant).isPositive();
  }

  private Duration outdatedFor(Predicate<OutdatedName> isMeant) {
    // The cache shows a change before its leases are revoked.
    follower.awaitListener();
    return parts.leases().outdatedFor(isMeant);
  }

  /** Whether another mount has just created or emptied a file, and has not written it since. */
  public boolean mayBeUnwritten(long inode) {
    follower.awaitListener();
    return unwritten.waitFor(inode).isPositive();
  }

  /** Waits briefly for the content of a file that {@link #mayBeUnwritten}. */
  public void awaitFirstContent(long inode) {
    Duration left = unwritten.waitFor(inode);
    if (left.isPositive()) {
      await(() -> unwritten.waitFor(inode).isZero(), left);
    }
  }

  private void await(BooleanSupplier isDone, Duration limit) {
    try {
      Caller.await(() -> {
        follower.await(isDone, limit);
        return true;
      });
    } catch (TrivetException _) {
      // The caller has left, so no program gets the result.
    }
  }

  /** The front end has found a name, and is about to remove it. */
  public void beforeRemoval(long parent, ByteString name) {
    parts.leases().removing(parent, name);
  }

  /** Must precede each rename, because the front end's cached names move with it. */
  public void beforeRename(Rename rename) {
    beforeRemoval(rename.getOldParent(), rename.getOldName());
    if (rename.getOldParent() != rename.getNewParent()) {
      parts.leases().movingInto(rename.getNewParent());
      parts.leases().movingInto(rename.getOldParent());
    }
  }

  /** Whether an inode must be {@linkplain #release released} before it gets a name. */
  public boolean isReplacedOften(long directory, ByteString name) {
    return !parts.ownership().owns(directory)
        && parts.changes().replacedNames().contains(directory, name);
  }

  /** Returns an inode if it is delegated. The return shares the command of the next proposal. */
  public void release(long inode) {
    returns.returnEarly(inode);
  }

  /** A regular file was created and opened. */
  public void created(long inode, long directory) {
    returns.created(inode, directory);
  }

  /** A writable descriptor is being closed, and its data is in the queue. May block. */
  public void flushed(long inode) {
    returns.returnIfAwaited(inode);
  }

  /**
   * Returns all delegations, so that no other mount needs this one while its process is replaced.
   */
  public void returnAll() {
    synchronized (parts.cache()) {
      grants.suspend(HANDOVER);
    }
    returns.returnAll();
  }

  /**
   * Reports that mapped pages of a file may have undone another mount's writes, for the cluster's
   * verdict.
   */
  public void reportMappedConflict(long inode) {
    parts.updates().send(MountUpdate.newBuilder().setMappedConflictInode(inode));
  }
}
