package dev.trivet.state.volumes;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.FileLimits;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.Release;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Write;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.ExtentReferences;
import java.util.Map;
import java.util.TreeMap;

/**
 * Attributes and bytes of files.
 *
 * <p>Truncating to nothing costs the same whatever the file holds; truncating to another size
 * removes the slices after it one by one, as far as the command's budget allows.
 *
 * <p>Source: POSIX.1-2024, chmod, chown, truncate, utimensat, write.
 */
final class FileOperations {
  /** The maximum size of a slice that is sent inline in the command. */
  static final int MAX_INLINE_BYTES = 64 << 10;

  private static final long MAX_EXTENT_BYTES = 1L << 30;

  private FileOperations() {}

  static OperationResult setAttributes(VolumeWriter volume, SetAttributes operation) {
    InodeRecord.Builder inode = volume.inode(operation.getInode());
    InodeRules.requireChangeable(inode.getAttributes(), operation);
    if (operation.hasSizeBytes()) {
      resize(volume, inode, operation.getSizeBytes());
    }
    InodeRules.change(inode.getAttributesBuilder(), operation, volume.nowNanos());
    return VolumeWriter.result(inode);
  }

  static OperationResult write(VolumeWriter volume, Write requested) {
    InodeRecord.Builder inode = volume.inode(requested.getInode());
    Modes.requireRegular(inode.getAttributes());
    Write operation =
        requested.getAppend()
            ? shifted(requested, inode.getAttributes().getSizeBytes())
            : requested;
    FileLimits.requireSize(operation.getMinimumSizeBytes());
    Map<ByteString, Long> ends = extentEnds(operation);
    for (Slice slice : operation.getSlicesList()) {
      requireForm(slice);
      if (slice.hasExtent()) {
        retain(volume, ends, slice.getExtent());
      }
    }
    long usedBefore = volume.usedBytes();
    SliceMap slices = new SliceMap(volume, inode);
    operation.getSlicesList().forEach(slices::put);
    if (volume.usedBytes() > usedBefore) {
      volume.requireQuota();
    }
    inode
        .getAttributesBuilder()
        .setSizeBytes(
            Math.max(inode.getAttributes().getSizeBytes(), operation.getMinimumSizeBytes()))
        .setModifyTimeNanos(volume.nowNanos())
        .setChangeTimeNanos(volume.nowNanos());
    return VolumeWriter.result(inode);
  }

  private static Write shifted(Write write, long distance) {
    Write.Builder shifted = write.toBuilder();
    for (Slice.Builder slice : shifted.getSlicesBuilderList()) {
      FileLimits.requireSize(slice.getOffset());
      slice.setOffset(slice.getOffset() + distance);
    }
    return shifted.build();
  }

  /**
   * Does nothing unless the session holds the inode open without a name: it is already released.
   */
  static OperationResult release(VolumeWriter volume, Release operation) {
    volume.release(operation.getInode());
    return OperationResult.getDefaultInstance();
  }

  private static void resize(VolumeWriter volume, InodeRecord.Builder inode, long size) {
    // As on ext4, space that was reserved beyond the end stays only if the file grows.
    if (size == 0) {
      volume.truncateToNothing(inode);
      inode.getAttributesBuilder().clearReservedEnd();
    } else if (size <= inode.getAttributes().getSizeBytes() && size < SliceMap.limit(inode)) {
      new SliceMap(volume, inode).truncate(size);
      inode.getAttributesBuilder().clearReservedEnd();
    }
    inode.getAttributesBuilder().setSizeBytes(size).setModifyTimeNanos(volume.nowNanos());
  }

  /** Before anything is released, so that an extent which only moves does not become garbage. */
  private static void retain(VolumeWriter volume, Map<ByteString, Long> ends, ExtentRange range) {
    ExtentId id = ExtentId.of(range.getExtentId());
    if (!ExtentReferences.mayRetain(volume.context(), id)) {
      throw ErrorCode.UPLOAD_EXPIRED.exception(
          "the write names an extent that was deleted meanwhile");
    }
    long size =
        range.getSizeBytes() != 0
            ? range.getSizeBytes()
            : ends.getOrDefault(range.getExtentId(), 0L);
    ExtentReferences.retainForVolume(volume.context(), id, size, volume.id());
  }

  private static void requireForm(Slice slice) {
    FileLimits.requireSize(slice.getOffset());
    FileLimits.requireSize(slice.getLength());
    FileLimits.requireSize(slice.getOffset() + slice.getLength());
    if (slice.getLength() == 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a slice has at least one byte");
    }
    switch (slice.getSourceCase()) {
      case INLINE -> {
        if (slice.getInline().size() != slice.getLength() || slice.getLength() > MAX_INLINE_BYTES) {
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "an inline slice has its length in bytes and at most "
                  + MAX_INLINE_BYTES
                  + ", got "
                  + slice.getInline().size()
                  + " bytes for a length of "
                  + slice.getLength());
        }
      }
      case EXTENT -> requireForm(slice.getExtent(), slice.getLength());
      case SOURCE_NOT_SET ->
          throw ErrorCode.INVALID_ARGUMENT.exception("a slice to write has bytes or an extent");
    }
  }

  private static void requireForm(ExtentRange range, long length) {
    if (range.getExtentId().size() != ExtentId.BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an extent id has " + ExtentId.BYTES + " bytes, got " + range.getExtentId().size());
    }
    long size = range.getSizeBytes() == 0 ? MAX_EXTENT_BYTES : range.getSizeBytes();
    boolean isWithin =
        Long.compareUnsigned(size, MAX_EXTENT_BYTES) <= 0
            && Long.compareUnsigned(range.getOffset(), size) <= 0
            && length <= size - range.getOffset();
    if (!isWithin) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "bytes "
              + Long.toUnsignedString(range.getOffset())
              + " to "
              + Long.toUnsignedString(range.getOffset() + length)
              + " do not lie in an extent of "
              + Long.toUnsignedString(size)
              + " bytes; an extent has at most "
              + MAX_EXTENT_BYTES);
    }
  }

  /** For each extent, where its last range ends. That is its size if the write states none. */
  private static Map<ByteString, Long> extentEnds(Write write) {
    Map<ByteString, Long> ends = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    for (Slice slice : write.getSlicesList()) {
      ExtentRange range = slice.getExtent();
      ends.merge(range.getExtentId(), range.getOffset() + slice.getLength(), Math::max);
    }
    return ends;
  }
}
