package dev.trivet.files.content;

import dev.trivet.files.cache.Inode;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.writeback.FileBuffer;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Write;
import java.util.ArrayList;
import java.util.List;

/**
 * What a file needs beside its data while the cluster decides its changes: the attributes that are
 * buffered with the data, and how far the other mounts must have come before it is closed. Guarded
 * by the cache's lock, except for {@link #awaitSeen}.
 */
final class PendingFileChanges {
  private final Inode inode;
  private final Changes changes;

  /** Whether this mount has created the file, and has proposed nothing for it since. */
  private boolean isNew;

  private boolean hasAttributes;

  /** The time of the last buffered change. */
  private long changedNanos;

  /** Of the last committed proposal: its queue entry, and a position of the feed at or after it. */
  private volatile long sequence;

  private volatile long position;

  PendingFileChanges(Inode inode, Changes changes) {
    this.inode = inode;
    this.changes = changes;
  }

  /** A proposal has created the file. */
  void created(long entry) {
    committed(entry);
    isNew = !changes.ownership().owns(inode.number());
  }

  long sequence() {
    return sequence;
  }

  boolean hasAttributes() {
    return hasAttributes;
  }

  void written(long now, boolean isOwned) {
    changedNanos = now;
    if (!isOwned) {
      inode.setBufferedChange(buffered().setModifyTimeNanos(now).build(), now);
    }
  }

  /** Returns false if the file is not new. The change must have explicit times. */
  boolean tryBuffer(SetAttributes change, long now) {
    if (isNew) {
      changedNanos = now;
      hasAttributes = true;
      inode.setBufferedChange(buffered().mergeFrom(change).build(), now);
    }
    return isNew;
  }

  private SetAttributes.Builder buffered() {
    SetAttributes change = inode.bufferedChange();
    return change == null
        ? SetAttributes.newBuilder().setInode(inode.number())
        : change.toBuilder();
  }

  /** The operations for the next layer. A write must be the first. */
  List<Operation> operations(FileBuffer.Layer layer, boolean isAppend) {
    boolean hasData = layer.payload != null;
    isNew = false;
    Operation.Builder next = Operation.newBuilder().setTimeNanos(changedNanos).setIsAdmitted(true);
    List<Operation> operations = new ArrayList<>(2);
    if (hasData) {
      operations.add(
          next.setWrite(Write.newBuilder().setInode(inode.number()).setAppend(isAppend)).build());
    }
    SetAttributes.Builder change = buffered();
    if (hasAttributes
        || !hasData
        || (change.hasModifyTimeNanos() && change.getModifyTimeNanos() != changedNanos)) {
      operations.add(next.setSetAttributes(change).build());
    }
    return operations;
  }

  void committed(long entry) {
    isNew = false;
    sequence = entry;
    position = changes.store().lastPosition();
  }

  /** Later layers need only the time of the last write. */
  void layerCommitted(long entry, boolean isLast) {
    committed(entry);
    SetAttributes change = inode.bufferedChange();
    discard();
    if (!isLast && change != null) {
      inode.setBufferedChange(
          change.toBuilder().clearMode().clearUid().clearGid().clearAccessTimeNanos().build(),
          changedNanos);
    }
  }

  void discard() {
    hasAttributes = false;
    inode.setBufferedChange(null, 0);
  }

  /**
   * Waits until the other mounts have seen the committed proposals. Must be called without the
   * lock.
   */
  void awaitSeen() {
    if (sequence != 0) {
      changes.awaitCommit(sequence);
      changes.store().follower().awaitSeenByOthers(position, List.of(inode.number()));
    }
  }
}
