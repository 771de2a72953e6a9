package dev.trivet.backup.format;

import com.google.common.collect.Iterables;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * One section of an index, as a sequence of parts. A part lists a bounded number of chunks and
 * extents, and which of those extents are lost. In format 2 each part is a file. In format 1 the
 * lists are inline, and are cut into parts here. Immutable.
 */
public final class SavedSection {
  private static final int FIELDS_PER_PART = 4096;

  private final SectionIndex header;
  private final List<ByteString> inline;
  private final Set<ByteString> lostInline;

  private SavedSection(SectionIndex header, List<ByteString> inline, Set<ByteString> lostInline) {
    this.header = header;
    this.inline = inline;
    this.lostInline = lostInline;
  }

  /** Any run of whole fields of a protobuf message is a valid message. */
  static SavedSection parse(ByteString bytes) throws IOException {
    SectionIndex.Builder header = SectionIndex.newBuilder();
    List<ByteString> inline = new ArrayList<>();
    for (CodedInputStream in = bytes.newCodedInput(); !in.isAtEnd(); ) {
      int start = in.getTotalBytesRead();
      for (int count = 0; count < FIELDS_PER_PART && !in.isAtEnd(); count++) {
        var _ = in.skipField(in.readTag());
      }
      ByteString fields = bytes.substring(start, in.getTotalBytesRead());
      header.mergeFrom(fields);
      if (header.getChunksCount() + header.getExtentsCount() > 0) {
        inline.add(fields);
      }
      header.clearChunks().clearExtents();
    }
    Set<ByteString> lost = Set.copyOf(header.getLostExtentsList());
    return new SavedSection(header.clearLostExtents().build(), inline, lost);
  }

  /** Everything but the chunks, the extents and the ids of lost extents. */
  public SectionIndex header() {
    return header;
  }

  public Section section() {
    return header.getSection();
  }

  /** All parts in order. Each is read when the iteration reaches it. */
  public Iterable<SectionIndex> parts(Function<MetadataFile, byte[]> source) {
    return Iterables.concat(
        inlineParts(),
        Iterables.transform(header.getPartsList(), file -> parsePart(source.apply(file))));
  }

  /** The parts that are not files. */
  public Iterable<SectionIndex> inlineParts() {
    return Iterables.transform(inline, this::inlinePart);
  }

  private SectionIndex inlinePart(ByteString fields) {
    SectionIndex lists = parsePart(fields.toByteArray());
    return SectionIndex.newBuilder()
        .addAllChunks(lists.getChunksList())
        .addAllExtents(lists.getExtentsList())
        .addAllLostExtents(
            lists.getExtentsList().stream()
                .map(ExtentSize::getId)
                .filter(lostInline::contains)
                .toList())
        .build();
  }

  public static SectionIndex parsePart(byte[] payload) {
    try {
      return SectionIndex.parseFrom(payload);
    } catch (InvalidProtocolBufferException e) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(
          "a part of the backup's index cannot be parsed", e);
    }
  }
}
