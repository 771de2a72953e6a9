package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.Repository;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Xattr;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads the data of a backup's files from the repository. Not thread-safe. */
final class FileContents {
  /**
   * This many slices are sorted by extent, so that a fragmented file does not reread its pieces.
   */
  private static final int SORTED_SLICES = 100_000;

  /** Receives the ranges of a file that are not holes, in any order. */
  interface Sink {
    void accept(long offset, ByteString bytes);
  }

  private final Repository repository;
  private final SavedVolume volume;
  private final ExtentPieces pieces;

  FileContents(Repository repository, Salvage salvage, SavedVolume volume) {
    this.repository = repository;
    this.volume = volume;
    this.pieces = new ExtentPieces(salvage, repository.progress());
  }

  List<Xattr> xattrs(SavedFile file) {
    return volume.xattrs(file);
  }

  /** Throws REPOSITORY_DAMAGED if some of the data is lost. */
  void read(SavedFile file, Sink sink) {
    Iterator<Slice> slices = volume.slices(file).iterator();
    while (slices.hasNext()) {
      Map<ByteString, List<Slice>> byExtent = new LinkedHashMap<>();
      for (int count = 0; count < SORTED_SLICES && slices.hasNext(); count++) {
        Slice slice = slices.next();
        repository.progress().expect(slice.getLength());
        if (slice.hasExtent()) {
          byExtent
              .computeIfAbsent(slice.getExtent().getExtentId(), _ -> new ArrayList<>())
              .add(slice);
          continue;
        }
        if (slice.hasInline()) {
          sink.accept(slice.getOffset(), slice.getInline());
        }
        repository.progress().advance(slice.getLength());
      }
      for (List<Slice> ofExtent : byExtent.values()) {
        ofExtent.sort(Comparator.comparingLong(slice -> slice.getExtent().getOffset()));
        ofExtent.forEach(slice -> read(slice, sink));
      }
    }
  }

  private void read(Slice slice, Sink sink) {
    ExtentSize extent = volume.extent(slice.getExtent().getExtentId());
    pieces.read(
        extent == null ? ExtentSize.getDefaultInstance() : extent,
        slice.getExtent().getOffset(),
        slice.getLength(),
        (offset, bytes) -> sink.accept(slice.getOffset() + offset, bytes));
  }
}
