package dev.trivet.backup;

import dev.trivet.backup.format.Salvaged;
import dev.trivet.backup.repository.Progress;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.errors.ErrorCode;
import dev.trivet.parallel.Background;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.tree.TreeFile;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/** Reads ranges of a backup's extents, and keeps the last few pieces. Not thread-safe. */
final class ExtentPieces {
  private static final int CACHED_PIECES = 8;

  private record Key(ExtentSize extent, int number) {}

  private final Salvage salvage;
  private final Progress progress;
  private final SequencedMap<Key, Background<Salvaged>> recent = new LinkedHashMap<>();

  ExtentPieces(Salvage salvage, Progress progress) {
    this.salvage = salvage;
    this.progress = progress;
  }

  /**
   * Passes the bytes on in order, with their offsets in the range. Throws REPOSITORY_DAMAGED before
   * the first that is lost.
   */
  void read(ExtentSize extent, long start, long length, TreeFile.Sink sink) throws IOException {
    if (start + length > extent.getSizeBytes()) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(
          "the backup refers to data that its index does not list");
    }
    for (long done = 0; done < length; ) {
      Background<Salvaged> loading =
          piece(new Key(extent, (int) ((start + done) / StoredFile.PIECE_BYTES)));
      int from = (int) ((start + done) % StoredFile.PIECE_BYTES);
      if (from + length - done > StoredFile.PIECE_BYTES) {
        prefetch(extent, start + done + StoredFile.PIECE_BYTES - from);
      }
      Salvaged piece = loading.await();
      int count = (int) Math.min(piece.bytes().size() - from, length - done);
      if (piece.lost().overlaps(from, count)) {
        throw ErrorCode.REPOSITORY_DAMAGED.exception(piece.problem());
      }
      sink.accept(done, piece.bytes().substring(from, from + count));
      progress.advance(count);
      done += count;
    }
  }

  /** Begins to load the piece with this byte, which will be read next. */
  void prefetch(ExtentSize extent, long offset) {
    if (offset < extent.getSizeBytes()) {
      var _ = piece(new Key(extent, (int) (offset / StoredFile.PIECE_BYTES)));
    }
  }

  private Background<Salvaged> piece(Key wanted) {
    Background<Salvaged> piece =
        recent.computeIfAbsent(
            wanted, _ -> Background.start(() -> salvage.piece(wanted.extent(), wanted.number())));
    recent.putLast(wanted, piece);
    if (recent.size() > CACHED_PIECES) {
      recent.pollFirstEntry();
    }
    return piece;
  }
}
