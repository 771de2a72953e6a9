package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.FileLimits;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.state.objects.ExtentReferences;
import java.util.ArrayList;
import java.util.List;

/**
 * Operations on byte ranges that carry no data: reserving, punching and copying.
 *
 * <p>Source: fallocate(2), copy_file_range(2).
 */
final class RangeOperations {
  /**
   * A copy ends early after this many slices, with the one that reaches the inline limit, or when
   * the command's budget is spent.
   */
  private static final int MAX_COPIED_SLICES = 1024;

  private static final int MAX_COPIED_INLINE_BYTES = 1 << 20;
  private static final int SLICES_AT_ONCE = 16;

  /** The slices with data in a prefix of a range, and the offset where that prefix ends. */
  private record Prefix(List<Slice> slices, long end) {}

  private RangeOperations() {}

  /** Reserves the holes of a range against the quota, and zeroes the rest if asked to. */
  static OperationResult allocate(VolumeWriter volume, Allocate operation) {
    InodeRecord.Builder inode = regularFile(volume, operation.getInode());
    long from = operation.getOffset();
    long to = requireEnd(from, operation.getLength());
    SliceMap slices = new SliceMap(volume, inode);
    SliceMap.Holes holes = slices.holes(from, to);
    requireRoom(volume, inode, holes.total());
    if (operation.getZero()) {
      slices.punch(from, to);
      holes = new SliceMap.Holes(to - from, to, 0);
      if (!volume.deferred(inode).isEmpty()) {
        // Discarded slices still count.
        requireCountable(volume, holes.bytes());
      }
    }
    slices.fill(from, to, holes);
    if (!operation.getKeepSize()) {
      grow(inode, to);
    } else if (to > SliceMap.limit(inode)) {
      inode.getAttributesBuilder().setReservedEnd(to);
    }
    return modified(volume, inode);
  }

  static OperationResult punchHole(VolumeWriter volume, PunchHole operation) {
    InodeRecord.Builder inode = regularFile(volume, operation.getInode());
    long to = requireEnd(operation.getOffset(), operation.getLength());
    new SliceMap(volume, inode).punch(operation.getOffset(), to);
    return modified(volume, inode);
  }

  /** Shared bytes count against the quota once for each file. */
  static OperationResult copy(VolumeWriter volume, CopyRange operation) {
    InodeRecord.Builder source = regularFile(volume, operation.getSourceInode());
    InodeRecord.Builder target = regularFile(volume, operation.getTargetInode());
    long from = operation.getSourceOffset();
    long end =
        Math.min(requireEnd(from, operation.getLength()), source.getAttributes().getSizeBytes());
    if (from >= end) {
      return VolumeWriter.result(target);
    }
    long targetFrom = operation.getTargetOffset();
    long targetEnd = requireEnd(targetFrom, end - from);
    if (operation.getSourceInode() == operation.getTargetInode()
        && from < targetEnd
        && targetFrom < end) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the source and the target range overlap");
    }
    Prefix prefix = prefix(volume, source, from, end);
    long length = prefix.end() - from;
    SliceMap slices = new SliceMap(volume, target);
    long replacedBytes = length - slices.holes(targetFrom, targetFrom + length).total();
    requireRoom(
        volume, target, prefix.slices().stream().mapToLong(Slice::getLength).sum() - replacedBytes);
    // The source keeps its references, so none of its extents becomes garbage here.
    slices.punch(targetFrom, targetFrom + length);
    for (Slice slice : prefix.slices()) {
      if (slice.hasExtent()) {
        ExtentReferences.retain(
            volume.context(), SliceMap.extentOf(slice), slice.getExtent().getSizeBytes());
      }
      slices.put(slice.toBuilder().setOffset(slice.getOffset() - from + targetFrom).build());
    }
    grow(target, targetFrom + length);
    return modified(volume, target).toBuilder().setCopiedBytes(length).build();
  }

  /** As much of a range as one operation copies; never empty. */
  private static Prefix prefix(VolumeWriter volume, InodeRecord.Builder file, long from, long to) {
    List<Slice> data = new ArrayList<>();
    int count = 0;
    int inlineBytes = 0;
    long at = from;
    SliceMap slices = new SliceMap(volume, file);
    while (true) {
      int limit = volume.budget().isSpent() ? 1 : SLICES_AT_ONCE;
      List<Slice> page = slices.find(at, to, limit);
      for (Slice slice : page) {
        if (SliceMap.hasData(slice)) {
          data.add(slice);
        }
        at = SliceMap.end(slice);
        count++;
        inlineBytes += slice.getInline().size();
        if (count == MAX_COPIED_SLICES || inlineBytes >= MAX_COPIED_INLINE_BYTES) {
          return new Prefix(data, at);
        }
      }
      if (page.size() < limit) {
        return new Prefix(data, to);
      }
      if (volume.budget().isSpent()) {
        return new Prefix(data, at);
      }
    }
  }

  /** Checks that the file may store this many more bytes. */
  private static void requireRoom(VolumeWriter volume, InodeRecord.Builder inode, long bytes) {
    if (bytes <= 0) {
      return;
    }
    requireCountable(volume, bytes);
    volume.addStored(inode, bytes);
    volume.requireQuota();
    volume.addStored(inode, -bytes);
  }

  /** Keeps the volume's count from overflowing where there is no quota. */
  private static void requireCountable(VolumeWriter volume, long bytes) {
    if (bytes > FileLimits.MAX_FILE_BYTES - volume.usedBytes()) {
      throw ErrorCode.QUOTA_EXCEEDED.exception("a volume can reserve at most 2^62 bytes");
    }
  }

  private static InodeRecord.Builder regularFile(VolumeWriter volume, long number) {
    InodeRecord.Builder inode = volume.inode(number);
    Modes.requireRegular(inode.getAttributes());
    return inode;
  }

  private static long requireEnd(long offset, long length) {
    FileLimits.requireSize(offset);
    FileLimits.requireSize(length);
    FileLimits.requireSize(offset + length);
    return offset + length;
  }

  private static void grow(InodeRecord.Builder inode, long size) {
    inode.getAttributesBuilder().setSizeBytes(Math.max(inode.getAttributes().getSizeBytes(), size));
  }

  private static OperationResult modified(VolumeWriter volume, InodeRecord.Builder inode) {
    inode
        .getAttributesBuilder()
        .setModifyTimeNanos(volume.nowNanos())
        .setChangeTimeNanos(volume.nowNanos());
    return VolumeWriter.result(inode);
  }
}
