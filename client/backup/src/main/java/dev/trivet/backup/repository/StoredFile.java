package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.SectionIndex;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;

/**
 * A metadata or data file that a backup refers to.
 *
 * @param sizeBytes of its payload
 */
public record StoredFile(String name, long sizeBytes) {
  /** An extent is stored in pieces of this size; the last may be shorter. */
  public static final int PIECE_BYTES = 4 << 20;

  static final String METADATA = "meta";
  static final String DATA = "data";

  public static StoredFile of(MetadataFile file) {
    return new StoredFile(name(METADATA, file.getHash()), file.getSizeBytes());
  }

  /** In the order of their bytes. */
  public static List<StoredFile> piecesOf(ExtentSize extent) {
    List<StoredFile> pieces = new ArrayList<>();
    String name = name(DATA, extent.getId());
    for (long at = 0; at < extent.getSizeBytes(); at += PIECE_BYTES) {
      long size = Math.min(PIECE_BYTES, extent.getSizeBytes() - at);
      pieces.add(new StoredFile(name + "." + pieces.size(), size));
    }
    return pieces;
  }

  /** A section's chunks and pieces. A lost extent has none. */
  public static List<StoredFile> allOf(SectionIndex section) {
    List<StoredFile> files = new ArrayList<>();
    section.getChunksList().forEach(chunk -> files.add(of(chunk)));
    Set<ByteString> lost = Set.copyOf(section.getLostExtentsList());
    section.getExtentsList().stream()
        .filter(extent -> !lost.contains(extent.getId()))
        .forEach(extent -> files.addAll(piecesOf(extent)));
    return files;
  }

  private static String name(String directory, ByteString id) {
    String hex = HexFormat.of().formatHex(id.toByteArray());
    return directory + "/" + hex.substring(0, Math.min(2, hex.length())) + "/" + hex;
  }
}
