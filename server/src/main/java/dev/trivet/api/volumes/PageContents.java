package dev.trivet.api.volumes;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.errors.TrivetException;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;

/**
 * The content of the small files on a directory's page. Their slices come from the page's view, and
 * the extents are read after that is closed. Confined to its request.
 */
final class PageContents {
  private static final int MAX_FILE_BYTES = 64 << 10;

  /** A file with this many slices is left to an ordinary read. */
  private static final int MAX_SLICES = 16;

  /** Reading so many bytes needlessly is faster than opening the extent again. */
  private static final int MAX_GAP_BYTES = 32 << 10;

  /** A slice whose bytes are in an extent, and the buffer of its file. */
  private record Stored(long inode, ByteBuffer file, Slice slice) {
    long start() {
      return slice.getExtent().getOffset();
    }

    long end() {
      return start() + slice.getLength();
    }
  }

  private final long fileBytes;
  private final Map<Long, ByteString> files = new HashMap<>();
  private final Map<ByteString, List<Stored>> byExtent = new LinkedHashMap<>();
  private LongPredicate isAllowed = _ -> true;

  /**
   * Begins a page.
   *
   * @param fileBytes the size of the largest file that is wanted, unsigned
   */
  PageContents(int fileBytes) {
    this.fileBytes = Math.min(Integer.toUnsignedLong(fileBytes), MAX_FILE_BYTES);
  }

  /** Leaves out all other inodes. */
  void restrictTo(LongPredicate inodes) {
    isAllowed = inodes;
  }

  /** Includes a file if it is small, and returns the bytes that this adds to the page. */
  long add(VolumeView view, Attributes file) {
    long size = file.getSizeBytes();
    long inode = file.getInode();
    if (!Modes.isRegular(file)
        || size == 0
        || size > fileBytes
        || files.containsKey(inode)
        || !isAllowed.test(inode)) {
      return 0;
    }
    List<Slice> slices = VolumeQueries.slices(view.rows(), view.id(), inode, 0, size, MAX_SLICES);
    if (slices.size() == MAX_SLICES) {
      return 0;
    }
    byte[] content = new byte[(int) size];
    for (Slice slice : slices) {
      if (slice.hasExtent()) {
        byExtent
            .computeIfAbsent(slice.getExtent().getExtentId(), _ -> new ArrayList<>())
            .add(new Stored(inode, ByteBuffer.wrap(content), slice));
      } else {
        slice.getInline().copyTo(content, (int) slice.getOffset());
      }
    }
    files.put(inode, UnsafeByteOperations.unsafeWrap(content));
    return size;
  }

  /**
   * The files' bytes by inode. After the first extent that cannot be read, the files that still
   * need one are left out: a listing must not fail for them, and their own reads report the cause.
   */
  Map<Long, ByteString> read(ExtentStorage extents) {
    boolean hasFailed = false;
    for (Map.Entry<ByteString, List<Stored>> extent : byExtent.entrySet()) {
      try {
        if (!hasFailed) {
          read(extents, ExtentId.of(extent.getKey()), extent.getValue());
          continue;
        }
      } catch (TrivetException _) {
        hasFailed = true;
      }
      extent.getValue().forEach(each -> files.remove(each.inode()));
    }
    return files;
  }

  /** Files that were written together lie side by side, and share a read. */
  private static void read(ExtentStorage extents, ExtentId id, List<Stored> slices) {
    slices.sort(Comparator.comparingLong(Stored::start));
    for (int first = 0, next; first < slices.size(); first = next) {
      long start = slices.get(first).start();
      long end = slices.get(first).end();
      for (next = first + 1;
          next < slices.size()
              && slices.get(next).start() <= end + MAX_GAP_BYTES
              && end - start < 4 * MAX_FILE_BYTES;
          next++) {
        end = Math.max(end, slices.get(next).end());
      }
      ByteBuffer bytes = ByteBuffer.allocate((int) (end - start));
      extents.read(id, start, end - start, piece -> piece.copyTo(bytes));
      for (Stored each : slices.subList(first, next)) {
        Slice slice = each.slice();
        each.file()
            .put(
                (int) slice.getOffset(),
                bytes,
                (int) (each.start() - start),
                (int) slice.getLength());
      }
    }
  }
}
