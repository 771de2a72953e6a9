package dev.trivet.backup.format;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.trivet.proto.backup.BackupHead;
import dev.trivet.proto.backup.BackupIndex;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.definitions.Definitions;
import dev.trivet.proto.snapshot.SnapshotEnd;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The index of a backup of either format, without its lists of chunks and extents in parsed form.
 */
public record SavedIndex(
    BackupHead head,
    List<SavedSection> sections,
    SnapshotEnd end,
    Definitions definitions,
    List<Section> leftOut) {
  /** Parses a {@code BackupIndex}. The result shares the array. */
  public static SavedIndex parse(byte[] payload) throws IOException {
    ByteString bytes = UnsafeByteOperations.unsafeWrap(payload);
    BackupIndex.Builder rest = BackupIndex.newBuilder();
    List<SavedSection> sections = new ArrayList<>();
    for (CodedInputStream in = bytes.newCodedInput(); !in.isAtEnd(); ) {
      int start = in.getTotalBytesRead();
      int tag = in.readTag();
      if (WireFormat.getTagFieldNumber(tag) == BackupIndex.SECTIONS_FIELD_NUMBER) {
        int length = in.readRawVarint32();
        in.skipRawBytes(length);
        int end = in.getTotalBytesRead();
        sections.add(SavedSection.parse(bytes.substring(end - length, end)));
      } else {
        var _ = in.skipField(tag);
        rest.mergeFrom(bytes.substring(start, in.getTotalBytesRead()));
      }
    }
    return new SavedIndex(
        rest.getHead(),
        List.copyOf(sections),
        rest.getEnd(),
        rest.getDefinitions(),
        rest.getLeftOutList());
  }

  /** The {@link SavedSection#header} of each section. */
  public List<SectionIndex> headers() {
    return sections.stream().map(SavedSection::header).toList();
  }
}
