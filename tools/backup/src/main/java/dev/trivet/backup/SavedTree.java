package dev.trivet.backup;

import com.google.common.collect.Iterators;
import com.google.common.collect.PeekingIterator;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.backup.repository.Progress;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Xattr;
import dev.trivet.tree.Range;
import dev.trivet.tree.TreeFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A backup's volume as the source of a copy. A read of lost or damaged data fails. */
final class SavedTree {
  /**
   * This many slices are sorted by extent, so that a fragmented file does not reread its pieces.
   */
  private static final int SORTED_SLICES = 100_000;

  /** A clone's own slices and those of its origin are two ascending runs. Other files have one. */
  private static final int MAX_RUNS = 16;

  private final Progress progress;
  private final SavedVolume volume;
  private final ExtentPieces pieces;

  /** By the inode of a directory: the names to list in it, if not all. */
  private final Map<Long, Set<ByteString>> only;

  SavedTree(
      SavedVolume volume, Salvage salvage, Progress progress, Map<Long, Set<ByteString>> only) {
    this.progress = progress;
    this.volume = volume;
    this.pieces = new ExtentPieces(salvage, progress);
    this.only = only;
  }

  /** Lists directories by name, unless the content of their files will be read. */
  TreeFile root(boolean wantsContent) {
    return new Node(volume.root(), wantsContent);
  }

  /** The backup's record of a file of this tree. */
  static SavedFile savedOf(TreeFile file) {
    return ((Node) file).saved;
  }

  private final class Node implements TreeFile {
    private final SavedFile saved;
    private final boolean wantsContent;

    /** The slices that {@link #read} has not passed yet; null before its first call. */
    private @Nullable PeekingIterator<Slice> unread;

    private boolean isChecked;

    Node(SavedFile saved, boolean wantsContent) {
      this.saved = saved;
      this.wantsContent = wantsContent;
    }

    @Override
    public ByteString name() {
      return saved.name();
    }

    @Override
    public Attributes attributes() {
      return saved.attributes();
    }

    @Override
    public List<Xattr> xattrs() {
      return volume.xattrs(saved);
    }

    @Override
    public Listing list() {
      Set<ByteString> names = only.get(saved.inode());
      Iterator<SavedFile> files =
          volume.children(
              saved, name -> names == null || names.contains(name), /* byInode= */ wantsContent);
      return () -> files.hasNext() ? new Node(files.next(), wantsContent) : null;
    }

    @Override
    public @Nullable TreeFile child(ByteString name) {
      SavedFile found = volume.lookup(saved, name);
      return found == null ? null : new Node(found, wantsContent);
    }

    /** Without reserved space, which reads as zeros. */
    private Stream<Slice> slices() {
      if (!isChecked && volume.lacksDataOf(saved)) {
        throw ErrorCode.DATA_LOST.exception("the backup lacks the data of " + saved.path());
      }
      isChecked = true;
      return volume.slices(saved).filter(slice -> slice.hasExtent() || slice.hasInline());
    }

    private Iterator<Slice> slicesInOrder() {
      List<Long> starts = new ArrayList<>();
      long count = 0;
      long last = Long.MAX_VALUE;
      for (Iterator<Slice> all = slices().iterator(); all.hasNext(); count++) {
        long offset = all.next().getOffset();
        if (offset < last && starts.add(count) && starts.size() > MAX_RUNS) {
          throw ErrorCode.REPOSITORY_DAMAGED.exception(saved.path() + " has its data in no order");
        }
        last = offset;
      }
      List<Iterator<Slice>> runs = new ArrayList<>();
      for (long start : starts.reversed()) {
        runs.add(slices().limit(count).skip(start).iterator());
        count = start;
      }
      return Iterators.mergeSorted(runs, Comparator.comparingLong(Slice::getOffset));
    }

    @Override
    public List<Range> data() {
      List<Range> ranges = new ArrayList<>();
      long size = attributes().getSizeBytes();
      slicesInOrder()
          .forEachRemaining(each -> Range.append(ranges, each.getOffset(), endOf(each), size));
      return ranges;
    }

    @Override
    public ByteString read(long offset, int length) throws IOException {
      unread = unread == null ? Iterators.peekingIterator(slicesInOrder()) : unread;
      byte[] result = new byte[length];
      while (unread.hasNext() && unread.peek().getOffset() < offset + length) {
        Slice slice = unread.peek();
        long from = Math.max(offset, slice.getOffset());
        long to = Math.min(offset + length, endOf(slice));
        if (from < to) {
          progress.expect(to - from);
          copy(slice, from, to, (at, bytes) -> bytes.copyTo(result, (int) (at - offset)));
        }
        if (to < endOf(slice)) {
          break;
        }
        unread.next();
      }
      return UnsafeByteOperations.unsafeWrap(result);
    }

    @Override
    public long copyTo(Sink sink) throws IOException {
      for (Iterator<Slice> slices = slices().iterator(); slices.hasNext(); ) {
        Map<ByteString, List<Slice>> byExtent = new LinkedHashMap<>();
        for (int count = 0; count < SORTED_SLICES && slices.hasNext(); count++) {
          Slice slice = slices.next();
          progress.expect(slice.getLength());
          if (slice.hasInline()) {
            copy(slice, slice.getOffset(), endOf(slice), sink);
          } else {
            byExtent
                .computeIfAbsent(slice.getExtent().getExtentId(), _ -> new ArrayList<>())
                .add(slice);
          }
        }
        byExtent
            .values()
            .forEach(ofExtent ->
                ofExtent.sort(Comparator.comparingLong(slice -> slice.getExtent().getOffset())));
        PeekingIterator<List<Slice>> extents =
            Iterators.peekingIterator(byExtent.values().iterator());
        while (extents.hasNext()) {
          List<Slice> ofExtent = extents.next();
          if (extents.hasNext()) {
            Slice following = extents.peek().getFirst();
            pieces.prefetch(extentOf(following), following.getExtent().getOffset());
          }
          for (Slice slice : ofExtent) {
            copy(slice, slice.getOffset(), endOf(slice), sink);
          }
        }
      }
      return attributes().getSizeBytes();
    }
  }

  private static long endOf(Slice slice) {
    return slice.getOffset() + slice.getLength();
  }

  /** One without bytes if the index does not list it. */
  private ExtentSize extentOf(Slice slice) {
    ExtentSize extent = volume.extent(slice.getExtent().getExtentId());
    return extent == null ? ExtentSize.getDefaultInstance() : extent;
  }

  /** Passes on the part of a slice between two offsets of its file. */
  private void copy(Slice slice, long from, long to, TreeFile.Sink sink) throws IOException {
    long skipped = from - slice.getOffset();
    if (slice.hasInline()) {
      sink.accept(from, slice.getInline().substring((int) skipped, (int) (to - slice.getOffset())));
      progress.advance(to - from);
      return;
    }
    pieces.read(
        extentOf(slice),
        slice.getExtent().getOffset() + skipped,
        to - from,
        (offset, bytes) -> sink.accept(from + offset, bytes));
  }
}
