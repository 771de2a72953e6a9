package dev.trivet.files.queue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.proto.api.WriteExtentResponse;
import dev.trivet.proto.files.ExtentRange;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.journal.ExtentTerms;
import dev.trivet.proto.journal.JournalRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The file data of one write operation, which must not change any more. It is sent inline unless it
 * was uploaded. The bytes are retained until the commit, because an upload can expire.
 */
public final class Payload {
  /** The most that is sent inline. A larger payload must be uploaded before it is appended. */
  public static final int INLINE_BYTES = 256 * 1024;

  /** The cluster's limit for one inline slice. */
  private static final int SLICE_BYTES = 64 * 1024;

  /** The layout's epoch is in bytes 3 to 7 of an extent's id. */
  private static final long LAYOUT_EPOCH_BITS = (1L << 40) - 1;

  private record Location(WriteExtentResponse upload, long offset) {}

  private final List<FileRange> ranges;
  private final long sizeBytes;
  private volatile @Nullable Location location;

  /**
   * @param ranges at least one; disjoint and in order
   */
  public Payload(List<FileRange> ranges) {
    this.ranges = List.copyOf(ranges);
    this.sizeBytes = ranges.stream().mapToLong(FileRange::length).sum();
  }

  public long sizeBytes() {
    return sizeBytes;
  }

  public boolean fitsInline() {
    return sizeBytes <= INLINE_BYTES;
  }

  /** Stores the bytes as an extent of their own. Blocks. */
  public void upload(CommitTarget target) {
    setExtent(target.upload(buffers()), 0);
  }

  List<ByteBuffer> buffers() {
    return ranges.stream().map(FileRange::bytes).toList();
  }

  List<FileRange> ranges() {
    return ranges;
  }

  int rangeCount() {
    return ranges.size();
  }

  void setExtent(WriteExtentResponse upload, long offset) {
    location = new Location(upload, offset);
  }

  /** This payload as it is now, whatever {@link #replaceExtent} does later. */
  Payload snapshot() {
    if (location == null) {
      return this;
    }
    Payload copy = new Payload(ranges);
    copy.location = location;
    return copy;
  }

  /**
   * Whether it is inline, or the cluster keeps and accepts its extent until the journal is closed.
   */
  boolean meetsTermsOf(JournalRecord journal) {
    Location stored = location;
    if (stored == null) {
      return true;
    }
    ExtentTerms terms = journal.getExtentTerms();
    long ageMillis = terms.getOpenedMillis() - stored.upload().getUploadBeganMillis();
    long epoch =
        stored.upload().getExtent().getId().asReadOnlyByteBuffer().getLong() & LAYOUT_EPOCH_BITS;
    return journal.hasExtentTerms()
        && ageMillis <= terms.getMaxUploadAgeMillis()
        && (terms.getFirstLayoutEpoch() == 0
            || (terms.getFirstLayoutEpoch() <= epoch && epoch <= terms.getLastLayoutEpoch()));
  }

  /** Recovers from an expired upload. May block. */
  void replaceExtent(CommitTarget target) {
    if (fitsInline()) {
      location = null;
    } else {
      upload(target);
    }
  }

  long inlineBytes() {
    return location == null ? sizeBytes : 0;
  }

  /** {@link Long#MAX_VALUE} if the payload is inline. */
  long uploadBeganMillis() {
    Location stored = location;
    return stored == null ? Long.MAX_VALUE : stored.upload().getUploadBeganMillis();
  }

  List<Slice> slices() {
    Location stored = location;
    return stored == null ? inlineSlices() : extentSlices(stored);
  }

  private List<Slice> inlineSlices() {
    List<Slice> slices = new ArrayList<>();
    for (FileRange range : ranges) {
      ByteString all = UnsafeByteOperations.unsafeWrap(range.bytes());
      for (int at = 0; at < all.size(); at += SLICE_BYTES) {
        ByteString bytes = all.substring(at, Math.min(all.size(), at + SLICE_BYTES));
        slices.add(slice(range.offset() + at, bytes.size()).setInline(bytes).build());
      }
    }
    return slices;
  }

  /** One slice for each run of adjacent ranges. */
  private List<Slice> extentSlices(Location stored) {
    ExtentRange.Builder source =
        ExtentRange.newBuilder()
            .setExtentId(stored.upload().getExtent().getId())
            .setSizeBytes(stored.upload().getExtent().getSizeBytes());
    List<Slice> slices = new ArrayList<>();
    long at = stored.offset();
    int next = 0;
    while (next < ranges.size()) {
      long start = ranges.get(next).offset();
      long end = start;
      while (next < ranges.size() && ranges.get(next).offset() == end) {
        end = ranges.get(next++).end();
      }
      slices.add(slice(start, end - start).setExtent(source.setOffset(at).build()).build());
      at += end - start;
    }
    return slices;
  }

  private static Slice.Builder slice(long offset, long length) {
    return Slice.newBuilder().setOffset(offset).setLength(length);
  }
}
