package dev.trivet.mount.requests;

import dev.trivet.errors.Errno;
import dev.trivet.files.posix.AssumedData;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.mount.caches.KernelVersion;
import dev.trivet.mount.kernel.FuseReplies;
import dev.trivet.mount.kernel.MappableFiles;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.PunchHole;
import java.nio.ByteBuffer;

/**
 * Requests about ranges of files that carry no data: fallocate, lseek and copy_file_range. Only the
 * cluster knows where a file's holes are, so these wait for it.
 */
final class RangeRequests {
  private static final int FALLOC_FL_KEEP_SIZE = 0x01;
  private static final int FALLOC_FL_PUNCH_HOLE = 0x02;
  private static final int FALLOC_FL_ZERO_RANGE = 0x10;
  private static final int SEEK_DATA = 3;
  private static final int SEEK_HOLE = 4;

  /** Less is copied by reading and writing, which does not wait for a commit. */
  private static final long MIN_SHARED_BYTES = 256 << 10;

  /** Keeps the result within an int. */
  private static final long MAX_COPIED_BYTES = 1 << 30;

  /** A multiple of every page size. */
  private static final long LARGEST_PAGE_BYTES = 64 << 10;

  private final AssumedData assumedData = new AssumedData();
  private final ClearedRanges cleared;
  private final MappableFiles mappable;

  /** Before Linux 5.16, the kernel keeps the old size of a file that a copy has extended. */
  private final boolean mayExtendByCopy;

  RangeRequests(ClearedRanges cleared, MappableFiles mappable, KernelVersion linux) {
    this.mappable = mappable;
    this.cleared = cleared;
    this.mayExtendByCopy = linux.isAtLeast(5, 16);
  }

  /** {@code fuse_fallocate_in}. */
  void allocate(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    long offset = body.getLong(8);
    long length = body.getLong(16);
    int mode = body.getInt(24);
    if ((mode & ~(FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE | FALLOC_FL_ZERO_RANGE)) != 0) {
      throw new ErrnoException(Errno.EOPNOTSUPP);
    }

    requireRange(offset, length);

    if ((mode & FALLOC_FL_PUNCH_HOLE) != 0) {
      PunchHole.Builder punch =
          PunchHole.newBuilder().setInode(request.node()).setOffset(offset).setLength(length);
      cleared.clear(request.node(), offset, length, () -> files.punchHole(punch.build()));
    } else {
      Allocate range =
          Allocate.newBuilder()
              .setInode(request.node())
              .setOffset(offset)
              .setLength(length)
              .setKeepSize((mode & FALLOC_FL_KEEP_SIZE) != 0)
              .setZero((mode & FALLOC_FL_ZERO_RANGE) != 0)
              .build();
      if (range.getZero()) {
        cleared.clear(request.node(), offset, length, () -> files.allocate(range));
      } else {
        files.allocate(range);
      }
    }
    request.reply();
  }

  /**
   * {@code fuse_lseek_in}.
   *
   * @param knowsHoles false if the kernel may have dirty pages in what is stored as a hole
   */
  void seek(FileSystem files, Request request, boolean knowsHoles) {
    long offset = request.body().getLong(8);
    int whence = request.body().getInt(16);
    if (whence != SEEK_DATA && whence != SEEK_HOLE) {
      throw new ErrnoException(Errno.EINVAL);
    }
    long size = files.attributes(request.node()).getSizeBytes();
    if (offset < 0 || offset >= size) {
      throw new ErrnoException(Errno.ENXIO);
    }
    boolean wantsHole = whence == SEEK_HOLE;
    var start = new AssumedData.Position(request.node(), request.body().getLong(0), offset);
    long withoutHoles = wantsHole ? size : offset;
    long found =
        assumedData.mayReportHoles(start, wantsHole, knowsHoles)
            ? files.seek(request.node(), offset, wantsHole)
            : withoutHoles;
    if (whence == SEEK_DATA && found >= size) {
      throw new ErrnoException(Errno.ENXIO);
    }
    request.reply().putLong(found);
  }

  /** {@code fuse_copy_file_range_in}. After EOPNOTSUPP the kernel copies this one range itself. */
  void copy(FileSystem files, Request request) {
    ByteBuffer body = request.body();
    long sourceOffset = body.getLong(8);
    long targetOffset = body.getLong(32);
    long available = files.attributes(request.node()).getSizeBytes() - sourceOffset;
    long length = Math.min(Math.min(body.getLong(40), available), MAX_COPIED_BYTES);
    if (length <= 0) {
      FuseReplies.written(request.reply(), 0);
      return;
    }
    if (length < MIN_SHARED_BYTES) {
      throw new ErrnoException(Errno.EOPNOTSUPP);
    }

    requireRange(targetOffset, length);
    long target = body.getLong(16);
    long size = files.attributes(target).getSizeBytes();
    // A store during the copy would write the page's old bytes back, or be dropped with the page.
    boolean mayBeMapped =
        mappable.contains(target) && targetOffset - targetOffset % LARGEST_PAGE_BYTES < size;
    if (mayBeMapped || (!mayExtendByCopy && targetOffset + length > size)) {
      throw new ErrnoException(Errno.EOPNOTSUPP);
    }

    CopyRange range =
        CopyRange.newBuilder()
            .setSourceInode(request.node())
            .setSourceOffset(sourceOffset)
            .setTargetInode(target)
            .setTargetOffset(targetOffset)
            .setLength(length)
            .build();
    FuseReplies.written(request.reply(), (int) files.copy(range));
  }

  private static void requireRange(long offset, long length) {
    if (offset < 0 || length < 0 || offset > FileTypes.MAX_FILE_BYTES - length) {
      throw new ErrnoException(Errno.EFBIG);
    }
  }
}
