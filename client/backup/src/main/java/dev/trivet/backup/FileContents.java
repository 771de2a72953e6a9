package dev.trivet.backup;

import static dev.trivet.backup.repository.StoredFile.PIECE_BYTES;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.backup.internal.ContentReader;
import dev.trivet.backup.repository.Repository;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Xattr;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/** Reads the data of a backup's files from the repository. Not thread-safe. */
final class FileContents {
  private static final int CACHED_PIECES = 8;

  /**
   * This many slices are sorted by extent, so that a fragmented file does not reread its pieces.
   */
  private static final int SORTED_SLICES = 100_000;

  /** Receives the ranges of a file that are not holes, in any order. */
  interface Sink {
    void accept(long offset, ByteString bytes);
  }

  private record Piece(ExtentSize extent, int number) {}

  private final Repository repository;
  private final SavedVolume volume;
  private final ContentReader reader;
  private final SequencedMap<Piece, byte[]> recent = new LinkedHashMap<>();

  FileContents(Repository repository, ContentReader reader, SavedVolume volume) {
    this.repository = repository;
    this.volume = volume;
    this.reader = reader;
  }

  List<Xattr> xattrs(SavedFile file) {
    return volume.xattrs(file);
  }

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
    long start = slice.getExtent().getOffset();
    if (extent == null || start + slice.getLength() > extent.getSizeBytes()) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(
          "a file of the backup refers to data that its index does not list");
    }
    for (long done = 0; done < slice.getLength(); ) {
      byte[] piece = piece(new Piece(extent, (int) ((start + done) / PIECE_BYTES)));
      int from = (int) ((start + done) % PIECE_BYTES);
      int length = (int) Math.min(piece.length - from, slice.getLength() - done);
      sink.accept(slice.getOffset() + done, UnsafeByteOperations.unsafeWrap(piece, from, length));
      repository.progress().advance(length);
      done += length;
    }
  }

  private byte[] piece(Piece wanted) {
    byte[] cached = recent.get(wanted);
    byte[] piece = cached == null ? reader.read(wanted.extent(), wanted.number()) : cached;
    recent.putLast(wanted, piece);
    if (recent.size() > CACHED_PIECES) {
      recent.pollFirstEntry();
    }
    return piece;
  }
}
