package dev.trivet.files.content;

import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.Inode;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Ownership;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.session.Cluster;
import dev.trivet.files.space.Allowance;
import dev.trivet.files.space.FreeSpace;
import dev.trivet.files.space.ReportedSpace;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.files.writeback.BufferedFile;
import dev.trivet.posix.FileLimits;
import dev.trivet.proto.api.VolumeResponse;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.log.VolumeRecord;
import java.nio.ByteBuffer;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits everything that takes space, so that a full quota or full disks fail the call that needs
 * the space and never a later write-back.
 *
 * <p>A mount that owns everything can keep a lower bound of the room. An operation that fits runs
 * without a request to the cluster. One that does not fit runs alone, after all accepted bytes are
 * stored and the room is measured again: the result is then exact, and it cannot take room that
 * accepted bytes need.
 *
 * <p>Other mounts of a shared volume use the same room, so each admits only its share of half of
 * what was free when it last looked. The cluster decides what does not fit in that. Thread-safe.
 */
public final class VolumeSpace {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeSpace.class);

  private final Cluster cluster;
  private final Ownership ownership;
  private final Changes changes;
  private final OpenFiles files;
  private final ReportedSpace reported;

  private final Allowance quota = new Allowance();
  private final Allowance disks = new Allowance();

  /** Shared by operations that fit; exclusive for one that may not. */
  private final ReentrantReadWriteLock admission = new ReentrantReadWriteLock();

  /** Whether full disks were logged since they last had room. */
  private volatile boolean isFullLogged;

  /** A change that takes space. */
  public interface Change<T> {
    /** Makes the change. If it does not certainly fit in the quota, it must be proposed. */
    T make(boolean fits);
  }

  public VolumeSpace(Changes changes, OpenFiles files) {
    this.changes = changes;
    this.files = files;
    this.cluster = changes.store().cluster();
    this.ownership = changes.ownership();
    this.reported = changes.store().reported();
  }

  /**
   * Accepts bytes for a file.
   *
   * @param offset may be {@link OpenFile#APPEND}
   * @param mayBeShort whether to accept the part that fits in the quota if not all does
   * @return how many were accepted
   */
  public int write(OpenFile file, long offset, ByteBuffer data, boolean mayBeShort) {
    int length = data.remaining();
    if (length == 0) {
      return 0;
    }
    return admit(
        ownership.owns(file.number()) ? maxGrowth(file, offset, length) : length,
        length,
        fits -> {
          if (fits) {
            files.write(file, offset, data);
          } else {
            file.writeThrough(offset, data);
          }
          return length;
        },
        room -> writeAtLimit(file, offset, data, mayBeShort, room));
  }

  private int writeAtLimit(
      OpenFile file, long offset, ByteBuffer data, boolean mayBeShort, long room) {
    int length = data.remaining();
    Attributes stored = file.queuedAttributes();
    long start = offset == OpenFile.APPEND ? stored.getSizeBytes() : offset;
    // Only the cluster knows where the holes of a sparse file are.
    boolean mayOverwrite =
        start < Math.max(stored.getSizeBytes(), stored.getReservedEnd())
            && stored.getStoredBytes() != 0;
    if (mayOverwrite && !Inode.isDense(stored) && tryOnCluster(file, offset, data)) {
      return length;
    }
    int count = (int) Math.min(length, length - maxGrowth(file, offset, length) + room);
    if (count < length) {
      // After a short write the kernel may keep the rest in its cache, where readers would see it
      // if it were inside the file.
      if (count == 0 || !mayBeShort || start + count < stored.getSizeBytes()) {
        throw new ErrnoException(Errno.EDQUOT);
      }
      files.distrustCache(stored.getInode());
    }
    files.write(file, offset, data.slice(data.position(), count));
    return count;
  }

  /** Returns false if the write exceeds the quota. */
  private static boolean tryOnCluster(OpenFile file, long offset, ByteBuffer data) {
    boolean isAppend = offset == OpenFile.APPEND;
    Operation.Builder write = Operation.newBuilder();
    write
        .getWriteBuilder()
        .setInode(file.inode().number())
        .setMinimumSizeBytes(isAppend ? 0 : offset + data.remaining())
        .setAppend(isAppend);
    try {
      file.decide(write, BufferedFile.copyOf(Math.max(0, offset), data.duplicate()), file);
      return true;
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.QUOTA_EXCEEDED) {
        throw e;
      }
      return false;
    }
  }

  /** The most that writing a range can add to the volume's use. */
  private static long maxGrowth(OpenFile file, long offset, long length) {
    Attributes known = file.queuedAttributes();
    return offset != OpenFile.APPEND && Inode.isDense(known)
        ? length - Math.clamp(known.getSizeBytes() - offset, 0, length)
        : length;
  }

  /** Reserves a range of a file. */
  public void allocate(OpenFile file, Allocate range) {
    long growth = maxGrowth(file, range.getOffset(), range.getLength());
    Change<OperationResult> change =
        fits -> file.decide(Operation.newBuilder().setAllocate(range), null, file);
    admit(growth, growth, change, room -> change.make(false));
  }

  /** Has the cluster copy a range into a file. The copy takes quota, but hardly any disk space. */
  public OperationResult copy(OpenFile source, OpenFile target, CopyRange range) {
    Change<OperationResult> change =
        fits -> target.decide(Operation.newBuilder().setCopyRange(range), null, source);
    return admit(range.getLength(), FileLimits.INODE_BYTES, change, room -> change.make(false));
  }

  /** Runs a change that takes exactly this much of the quota. */
  public <T> T add(long bytes, Change<T> change) {
    return admit(
        bytes,
        bytes,
        change,
        _ -> {
          throw new ErrnoException(Errno.EDQUOT);
        });
  }

  /** Runs a change that adds a name, which takes disk space but no quota. */
  public Attributes addName(Supplier<Attributes> change) {
    return admit(0, FileLimits.INODE_BYTES, fits -> change.get(), room -> change.get());
  }

  /** An operation that may not fit in the quota, run while nothing is left to write back. */
  private interface AtLimit<T> {
    T run(long roomBytes);
  }

  private <T> T admit(long quotaBytes, long diskBytes, Change<T> change, AtLimit<T> atLimit) {
    return ownership.ownsAll()
        ? admitAlone(quotaBytes, diskBytes, () -> change.make(true), atLimit)
        : admitShared(quotaBytes, diskBytes, change);
  }

  /** Takes no lock, because the change may wait for another mount. */
  private <T> T admitShared(long quotaBytes, long diskBytes, Change<T> change) {
    if (!tryCharge(quotaBytes, diskBytes)) {
      requireDisks(measure().free(), diskBytes);
      if (!tryCharge(quotaBytes, diskBytes)) {
        return change.make(false);
      }
    }
    return runCharged(quotaBytes, diskBytes, () -> change.make(true));
  }

  /** Makes the next change measure the room, when this mount's share of it has changed. */
  public void reset() {
    disks.lowerTo(0);
  }

  private <T> T admitAlone(
      long quotaBytes, long diskBytes, Supplier<T> fitting, AtLimit<T> atLimit) {
    assert LockOrder.mayTake(LockRank.ADMISSION);
    admission.readLock().lock();
    try {
      if (tryCharge(quotaBytes, diskBytes)) {
        return runCharged(quotaBytes, diskBytes, fitting);
      }
    } finally {
      admission.readLock().unlock();
    }
    admission.writeLock().lock();
    try {
      Room first = measure();
      FreeSpace room = first.free();
      if (first.hasUnstored() && (quotaBytes > room.quotaBytes() || diskBytes > room.diskBytes())) {
        files.syncAccepted();
        room = measure().free();
      }
      requireDisks(room, diskBytes);
      quota.charge(quotaBytes);
      disks.charge(diskBytes);
      long left = room.quotaBytes();
      return runCharged(
          quotaBytes, diskBytes, quotaBytes <= left ? fitting : () -> atLimit.run(left));
    } finally {
      admission.writeLock().unlock();
    }
  }

  private boolean tryCharge(long quotaBytes, long diskBytes) {
    disks.lowerTo(reported.takeDiskBytes());
    if (reported.takeQuotaChange()) {
      quota.lowerTo(0);
    }
    if (!quota.tryCharge(quotaBytes)) {
      return false;
    }
    if (!disks.tryCharge(diskBytes)) {
      quota.settle(quotaBytes);
      return false;
    }
    return true;
  }

  private <T> T runCharged(long quotaBytes, long diskBytes, Supplier<T> operation) {
    try {
      return operation.get();
    } finally {
      quota.settle(quotaBytes);
      disks.settle(diskBytes);
    }
  }

  private void requireDisks(FreeSpace room, long bytes) {
    if (bytes <= room.diskBytes()) {
      isFullLogged = false;
      return;
    }
    if (!isFullLogged) {
      isFullLogged = true;
      LOG.warn(
          "the cluster's disks have no room for volume {}; 'trivet df' shows what uses them",
          cluster.volumeName());
    }
    throw new ErrnoException(Errno.ENOSPC);
  }

  /** The smaller of the room in the quota and on the disks. */
  public FileSystem.Usage usage() {
    awaitRemovals();
    return measure().free().usage();
  }

  /** So that statfs shows the space of files that were just removed. */
  private void awaitRemovals() {
    try {
      changes.drain();
    } catch (TrivetException e) {
      LOG.debug("measuring the free space without draining the queue", e);
    }
  }

  /** Picks up changed options and other clients' use of the disks, if the cluster responds. */
  public void refresh() {
    try {
      measure(/* waits= */ false);
    } catch (TrivetException e) {
      LOG.debug("the free space of volume {} could not be refreshed", cluster.volumeName(), e);
    }
  }

  /** What is free once all accepted bytes are stored; exact if there were none. */
  private record Room(FreeSpace free, boolean hasUnstored) {}

  private Room measure() {
    return measure(/* waits= */ true);
  }

  private Room measure(boolean waits) {
    // In this order, bytes that move meanwhile are counted twice rather than not at all.
    long quotaMark = quota.mark();
    long diskMark = disks.mark();
    // Any entry in the queue may create an inode.
    long unstored =
        files.uncommittedBytes() + changes.uncommittedEntries() * FileLimits.INODE_BYTES;
    VolumeResponse response = cluster.volume(waits);
    VolumeRecord record = response.getVolume();
    changes.setDurability(record.getDurability());
    reported.measuredQuota(record.getQuotaBytes());
    FreeSpace free = FreeSpace.of(response, unstored);
    quota.measured(quotaMark, share(free.quotaBytes(), unstored));
    disks.measured(diskMark, share(free.diskBytes(), unstored));
    return new Room(free, unstored > 0);
  }

  private long share(long freeBytes, long unstoredBytes) {
    if (ownership.ownsAll()) {
      return freeBytes;
    }
    return freeBytes / (2L * Math.max(1, changes.status().getMountCount())) - unstoredBytes;
  }
}
