package dev.trivet.backup.repository;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.SectionIndex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/**
 * A metadata or data file that a backup refers to. In format 2 it may be stored compressed under a
 * longer name, or in a pack.
 *
 * @param sizeBytes of its payload
 */
public record StoredFile(String name, long sizeBytes) {
  /** An extent is stored in pieces of this size; the last may be shorter. */
  public static final int PIECE_BYTES = 4 << 20;

  static final String METADATA = "meta";
  static final String DATA = "data";

  private static final int HASH_BYTES = 32;

  public static StoredFile of(MetadataFile file) {
    return new StoredFile(name(METADATA, file.getHash()), file.getSizeBytes());
  }

  boolean isMetadata() {
    return name.startsWith(METADATA);
  }

  /** In the order of their bytes. */
  public static List<StoredFile> piecesOf(ExtentSize extent) {
    List<StoredFile> pieces = new ArrayList<>();
    for (long at = 0; at < extent.getSizeBytes(); at += PIECE_BYTES) {
      pieces.add(piece(extent, pieces.size()));
    }
    return pieces;
  }

  static StoredFile piece(ExtentSize extent, int number) {
    long left = extent.getSizeBytes() - (long) number * PIECE_BYTES;
    return new StoredFile(pieceName(extent.getId(), number), Math.min(PIECE_BYTES, left));
  }

  static String pieceName(ByteString extentId, int number) {
    return name(DATA, extentId) + "." + number;
  }

  /** A section's chunks and pieces, computed during the iteration. A lost extent has none. */
  static Iterable<StoredFile> eachOf(SectionIndex section) {
    Set<ByteString> lost = Set.copyOf(section.getLostExtentsList());
    return Iterables.concat(
        Iterables.transform(section.getChunksList(), StoredFile::of),
        FluentIterable.from(section.getExtentsList())
            .filter(extent -> !lost.contains(extent.getId()))
            .transformAndConcat(StoredFile::piecesOf));
  }

  /** A name in half the space: the hash, or the extent's id and the piece's number. */
  static ByteString keyOf(String name) {
    int dot = name.indexOf('.');
    byte[] id =
        HexFormat.of().parseHex(name, name.lastIndexOf('/') + 1, dot < 0 ? name.length() : dot);
    return ByteString.copyFrom(
        dot < 0
            ? id
            : ByteBuffer.allocate(id.length + Integer.BYTES)
                .put(id)
                .putInt(Integer.parseInt(name.substring(dot + 1)))
                .array());
  }

  static String nameOf(ByteString key) {
    int idBytes = key.size() - Integer.BYTES;
    return key.size() == HASH_BYTES
        ? name(METADATA, key)
        : pieceName(
            key.substring(0, idBytes), key.substring(idBytes).asReadOnlyByteBuffer().getInt());
  }

  static String name(String directory, ByteString id) {
    String hex = HexFormat.of().formatHex(id.toByteArray());
    return directory + "/" + hex.substring(0, Math.min(2, hex.length())) + "/" + hex;
  }
}
