package dev.trivet.files.cache;

import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.xattr.Xattrs;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A cached inode. Guarded by the cache's lock. A reference is valid only until that lock is
 * released, unless the inode is pinned.
 */
public final class Inode extends Cached {
  /** The validity of what no change has outdated. */
  static final long CURRENT = Long.MAX_VALUE;

  /** The validity of what no call may use. */
  static final long NEVER = -1;

  private static final int OVERHEAD_BYTES = 320;
  private static final int XATTR_OVERHEAD_BYTES = 120;

  private final long number;
  private final @Nullable Directory directory;
  private Attributes attributes;
  private long bufferedEnd;
  private long appendedBytes;
  private long uncommittedBytes;
  private int pins;

  /** Null until they are loaded or changed. */
  @Nullable Xattrs xattrs;

  /**
   * The last position of the feed at which the attributes are known to be right. It is {@link
   * #NEVER} once another mount has asked to own the inode.
   */
  long validUntil = CURRENT;

  long xattrsValidUntil = NEVER;

  /** The queue entry of the last proposal that uses the inode. */
  long proposedSequence;

  /** A buffered change of a file that the mount does not own, and when it was made. */
  private @Nullable SetAttributes bufferedChange;

  private long bufferedNanos;

  Inode(Attributes attributes) {
    this.number = attributes.getInode();
    this.attributes = attributes;
    this.directory = Modes.isDirectory(attributes) ? new Directory() : null;
  }

  /** Whether every byte of a file is stored or reserved, and nothing beyond its end. */
  public static boolean isDense(Attributes attributes) {
    return attributes.getStoredBytes() == attributes.getSizeBytes()
        && attributes.getReservedEnd() <= attributes.getSizeBytes();
  }

  public long number() {
    return number;
  }

  /**
   * The attributes as of the end of the queue. While writes are uncommitted, {@code stored_bytes}
   * is a lower bound, and the times include writes that are still buffered.
   */
  public Attributes attributes() {
    return attributes;
  }

  /** The attributes that programs see: with the size of writes that are not in the queue yet. */
  public Attributes visibleAttributes() {
    if (uncommittedBytes == 0 && bufferedChange == null) {
      return attributes;
    }
    long size = Math.max(attributes.getSizeBytes(), bufferedEnd) + appendedBytes;
    long stored = attributes.getStoredBytes();
    Attributes.Builder visible =
        attributes.toBuilder()
            .setSizeBytes(size)
            .setStoredBytes(Math.max(stored, Math.min(size, stored + uncommittedBytes)));
    if (bufferedChange != null) {
      InodeRules.change(
          visible, bufferedChange, Math.max(bufferedNanos, attributes.getChangeTimeNanos()));
    }
    return visible.build();
  }

  /** Keeps the times of an owner's buffered writes, which the cluster does not have yet. */
  void replace(Attributes stored) {
    attributes =
        bufferedEnd == 0 || bufferedChange != null
            ? stored
            : stored.toBuilder()
                .setModifyTimeNanos(attributes.getModifyTimeNanos())
                .setChangeTimeNanos(
                    Math.max(stored.getChangeTimeNanos(), attributes.getChangeTimeNanos()))
                .build();
  }

  /** The caller must also record the change in the queue, or keep the inode pinned. */
  public void update(Consumer<Attributes.Builder> change) {
    Attributes.Builder changed = attributes.toBuilder();
    change.accept(changed);
    attributes = changed.build();
  }

  /**
   * Describes the file data that only this mount has.
   *
   * @param end the highest offset written by data that is not in the queue yet
   * @param bytes all written bytes that are not committed
   */
  public void setBuffered(long end, long bytes) {
    bufferedEnd = end;
    appendedBytes = 0;
    uncommittedBytes = bytes;
  }

  /** As {@link #setBuffered}, for data whose offset the cluster will choose. */
  public void setAppended(long bytes) {
    setBuffered(0, bytes);
    appendedBytes = bytes;
  }

  /** Shows a change on top of whatever attributes the cluster reports; null ends that. */
  public void setBufferedChange(@Nullable SetAttributes change, long timeNanos) {
    bufferedChange = change;
    bufferedNanos = timeNanos;
  }

  public @Nullable SetAttributes bufferedChange() {
    return bufferedChange;
  }

  public boolean isDirectory() {
    return directory != null;
  }

  /** Whether the last name was removed. */
  public boolean isRemoved() {
    return attributes.getLinks() == 0;
  }

  /** The queue sequence number of the last change; 0 if it was not changed while cached. */
  public long sequence() {
    return sequence;
  }

  /** Keeps the inode in the cache until a matching {@link #unpin}. */
  public void pin() {
    pins++;
  }

  public void unpin() {
    pins--;
  }

  Directory directory() {
    if (directory == null) {
      throw ErrorCode.NOT_A_DIRECTORY.exception();
    }
    return directory;
  }

  @Override
  long heapBytes() {
    return OVERHEAD_BYTES
        + attributes.getSymlinkTarget().size()
        + (xattrs == null ? 0 : xattrs.sizeBytes() + (long) XATTR_OVERHEAD_BYTES * xattrs.count())
        + (directory == null ? 0 : directory.heapBytes());
  }

  @Override
  boolean isPinned() {
    return pins > 0 || (directory != null && directory.hasCachedNames());
  }

  @Override
  long keptUntil() {
    return Math.max(sequence, proposedSequence);
  }
}
