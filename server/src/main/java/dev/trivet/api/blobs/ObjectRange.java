package dev.trivet.api.blobs;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.proto.blobs.Checksum;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Piece;
import dev.trivet.proto.files.Slice;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.objects.Parts;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.store.Rows;
import java.util.List;

/** A range of one version's bytes. Read or hold it soon: deleted extents are kept only briefly. */
public final class ObjectRange {
  private final ExtentStorage extents;
  private final ByteString inline;
  private final List<Piece> pieces;
  private final long length;

  private ObjectRange(ExtentStorage extents, ByteString inline, List<Piece> pieces, long length) {
    this.extents = extents;
    this.inline = inline;
    this.pieces = pieces;
    this.length = length;
  }

  /** Takes everything that must come from the same view as the manifest. */
  static ObjectRange of(
      Rows rows,
      ExtentStorage extents,
      String bucket,
      Manifest manifest,
      long offset,
      long length) {
    long size = manifest.getSizeBytes();
    if (offset < 0 || offset > size || length < 0 || length > size - offset) {
      throw ErrorCode.INVALID_RANGE.exception(
          "offset " + Long.toUnsignedString(offset) + ", the blob has " + size + " bytes");
    }
    if (manifest.getIsInline()) {
      Slice content = SmallObjects.of(bucket).require(rows, manifest);
      if (content.hasExtent()) {
        Piece piece =
            Piece.newBuilder()
                .setExtent(SmallObjects.packOf(content))
                .setOffset(content.getExtent().getOffset() + offset)
                .setLength(length)
                .build();
        return new ObjectRange(
            extents, ByteString.EMPTY, length == 0 ? List.of() : List.of(piece), length);
      }
      ByteString whole = content.getInline();
      return new ObjectRange(
          extents, whole.substring((int) offset, (int) (offset + length)), List.of(), length);
    }
    return new ObjectRange(
        extents, ByteString.EMPTY, Parts.pieces(rows, manifest, offset, length), length);
  }

  public long length() {
    return length;
  }

  /**
   * Keeps the bytes although the version is deleted, for a reader that may wait before it reads.
   */
  public ExtentStorage.Hold hold() {
    return extents.hold(pieces.stream().map(ObjectRange::id).toList());
  }

  /** Passes the verified bytes to the sink in order. Blocks while the sink does. */
  public void read(ExtentStorage.Sink sink) {
    if (pieces.isEmpty()) {
      if (!inline.isEmpty()) {
        sink.accept(inline);
      }
      return;
    }
    try (ExtentStorage.Hold _ = hold()) {
      for (Piece piece : pieces) {
        extents.read(id(piece), piece.getOffset(), piece.getLength(), sink);
      }
    }
  }

  /** Reads the range to compute its checksum. */
  public Checksum checksum(Checksum.Algorithm algorithm) {
    ContentDigests digests = new ContentDigests(false, false, algorithm);
    read(digests::update);
    return digests.finish().getChecksum();
  }

  List<Piece> pieces() {
    return pieces;
  }

  private static ExtentId id(Piece piece) {
    return ExtentId.of(piece.getExtent().getId());
  }
}
