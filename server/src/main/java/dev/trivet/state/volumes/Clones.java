package dev.trivet.state.volumes;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.log.CreateVolume;
import dev.trivet.proto.log.Durability;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotState;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.layers.FileRows;
import dev.trivet.state.volumes.layers.Layers;
import dev.trivet.state.volumes.layers.StepBudget;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Volumes that start as a copy of a snapshot. A new clone has no file rows and reads those of its
 * origin. The {@link VolumeGarbageCollector} then copies the rows, but not the extents, and cuts
 * the link.
 */
final class Clones {
  /** Bounds the cost of a read while clones of clones are still copying. */
  private static final int MAX_DEPTH = 8;

  private Clones() {}

  /**
   * Gives a new volume the content of the command's source, and the source's quota, durability and
   * sharing unless the command sets them. Changes nothing if it throws.
   */
  static void inherit(EntryContext context, CreateVolume command, VolumeRecord.Builder clone) {
    SnapshotName name = SnapshotName.parse(command.getFrom());
    VolumeRecord source = VolumeView.requireVolume(context.rows(), name.volume());
    if (Layers.depth(context.rows(), source) >= MAX_DEPTH) {
      throw ErrorCode.VOLUME_IN_USE.exception(
          "volume "
              + source.getName()
              + " ends a chain of "
              + MAX_DEPTH
              + " unfinished clones: try again shortly");
    }
    String existing = name.existing();
    if (existing == null) {
      SnapshotCommands.requireQuota(
          command.getQuotaBytes(), source.getUsedBytes(), source.getInodeCount());
    } else {
      VolumeSnapshot snapshot = VolumeView.requireSnapshot(context.rows(), source, existing);
      SnapshotCommands.requireQuota(
          command.getQuotaBytes(), snapshot.getUsedBytes(), snapshot.getInodeCount());
    }
    VolumeSnapshot origin = Snapshots.acquire(context, source, name);
    if (command.getQuotaBytes() == 0) {
      clone.setQuotaBytes(source.getQuotaBytes());
    }
    if (command.getDurability() == Durability.DURABILITY_UNSPECIFIED) {
      clone.setDurability(source.getDurability());
    }
    clone
        .setShared(command.getShared() || source.getShared())
        .setSharing(source.getSharing())
        .setClonedFrom(command.getFrom())
        .setUsedBytes(origin.getUsedBytes())
        .setInodeCount(origin.getInodeCount())
        .setNextInode(origin.getNextInode())
        .getSnapshotsBuilder()
        .setOriginVolumeId(source.getId())
        .setOriginGeneration(origin.getGeneration());
  }

  /**
   * Copies the origin's rows inode by inode, which leaves out the slices of deleted files.
   *
   * @param position an inode number, and the key of its next entry or slice if some are copied
   * @return the next position; null at the end
   */
  static byte @Nullable [] fill(
      EntryContext context, VolumeRecord clone, byte[] position, StepBudget budget) {
    VolumeWriter writer = new VolumeWriter(context, clone);
    byte[] next = copyInodes(writer, clone, position, budget);
    writer.finish();
    if (next == null) {
      SnapshotState state = clone.getSnapshots();
      Snapshots.change(
          context, clone.getId(), changed -> changed.clearOriginVolumeId().clearOriginGeneration());
      VolumeGarbageCollector.savedRows(context, clone.getId());
      Snapshots.release(context, state.getOriginVolumeId(), state.getOriginGeneration());
    }
    return next;
  }

  private static byte @Nullable [] copyInodes(
      VolumeWriter writer, VolumeRecord clone, byte[] position, StepBudget budget) {
    FileRows rows = writer.rows();
    byte[] from = VolumeRows.pair(writer.id(), VolumeRows.number(position));
    byte[] resumeKey = Arrays.copyOfRange(position, Long.BYTES, position.length);
    byte[] to = VolumeRows.pair(writer.id(), Long.MAX_VALUE);
    Layers.Window window = window(writer, clone, Table.INODE, from, to);
    byte[] end = window.end().toByteArray();
    try (Cursor inodes = rows.origin().scan(Table.INODE, from, end)) {
      while (inodes.next()) {
        byte[] key = inodes.key();
        long number = VolumeRows.second(key);
        if (budget.isSpent()) {
          return VolumeRows.number(number);
        }
        byte[] row = inodes.value();
        InodeRecord inode = VolumeRows.parse(Table.INODE, row, InodeRecord.parser());
        if (!writer.removeIfUnlinked(inode)) {
          byte[] rest = copyContent(writer, clone, inode, resumeKey, budget);
          if (rest != null) {
            return ByteBuffer.allocate(Long.BYTES + rest.length).putLong(number).put(rest).array();
          }
          copyXattrs(rows, key, inode.getAttributes(), budget);
          rows.adopt(Table.INODE, key, row);
          DeferredWork.inherit(writer.context(), writer.id(), inode);
        }
        budget.spend(row.length);
        resumeKey = new byte[0];
      }
    }
    budget.spendRows(window.savedRows());
    return Arrays.equals(end, to) ? null : VolumeRows.number(VolumeRows.second(end));
  }

  /** The part of a range that one step scans; all of it below feature level 3. */
  private static Layers.Window window(
      VolumeWriter writer, VolumeRecord clone, Table table, byte[] from, byte[] to) {
    Rows store = writer.context().rows();
    return DeferredWork.isEnabled(store)
        ? Layers.originWindow(store, clone, table, from, to)
        : new Layers.Window(ByteString.copyFrom(to), 0);
  }

  /** Copies a directory's entries or a file's slices; returns the first key that is left. */
  private static byte @Nullable [] copyContent(
      VolumeWriter writer,
      VolumeRecord clone,
      InodeRecord inode,
      byte[] resumeKey,
      StepBudget budget) {
    boolean isDirectory = Modes.isDirectory(inode.getAttributes());
    if (!isDirectory && inode.getAttributes().getStoredBytes() == 0) {
      return null;
    }
    Table table = isDirectory ? Table.DENTRY : Table.SLICE;
    long number = VolumeWriter.contentOf(inode.toBuilder());
    byte[] from = resumeKey.length == 0 ? VolumeRows.pair(writer.id(), number) : resumeKey;
    byte[] to = VolumeRows.pair(writer.id(), number + 1);
    Layers.Window window = window(writer, clone, table, from, to);
    byte[] end = window.end().toByteArray();
    try (Cursor cursor = writer.rows().origin().scan(table, from, end)) {
      while (cursor.next()) {
        if (budget.isSpent()) {
          return cursor.key();
        }
        byte[] value = cursor.value();
        writer.rows().adopt(table, cursor.key(), value);
        budget.spend(value.length);
      }
    }
    budget.spendRows(window.savedRows());
    return Arrays.equals(end, to) ? null : end;
  }

  private static void copyXattrs(FileRows rows, byte[] key, Attributes inode, StepBudget budget) {
    byte[] xattrs = inode.getXattrBytes() == 0 ? null : rows.origin().get(Table.XATTR, key);
    if (xattrs != null) {
      rows.adopt(Table.XATTR, key, xattrs);
      budget.spend(xattrs.length);
    }
  }
}
