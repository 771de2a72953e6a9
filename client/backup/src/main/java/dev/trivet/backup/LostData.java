package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.Sections;
import dev.trivet.objects.Manifests;
import dev.trivet.proto.backup.BackupIndex;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.SavedObject;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.blobs.Manifest;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Names the files and blobs whose data an incomplete backup lacks. */
public final class LostData {
  static final int MAX_NAMES = 1000;

  private static final int MAX_NAME_CHARS = 2048;

  private LostData() {}

  /** Notes in each section which of its extents are lost, and what uses them. */
  static BackupIndex mark(BackupIndex index, Set<ByteString> lost, ChunkReader chunks) {
    BackupIndex.Builder marked = index.toBuilder();
    int named = 0;
    for (SectionIndex.Builder section : marked.getSectionsBuilderList()) {
      section.getExtentsList().stream()
          .map(ExtentSize::getId)
          .filter(lost::contains)
          .forEach(section::addLostExtents);
      if (section.getLostExtentsCount() == 0) {
        continue;
      }
      int room = MAX_NAMES - named;
      Consumer<String> sink =
          name -> {
            section.setLostTotal(section.getLostTotal() + 1);
            if (section.getLostNamesCount() < room) {
              section.addLostNames(name);
            }
          };
      if (section.getSection().getKind() == Section.Kind.VOLUME) {
        nameFiles(new SavedVolume(section.build(), chunks), sink);
      } else {
        nameBlobs(section.build(), chunks, sink);
      }
      named += section.getLostNamesCount();
    }
    return marked.build();
  }

  private static void nameFiles(SavedVolume volume, Consumer<String> sink) {
    Section section = volume.section().getSection();
    Set<ByteString> unnamed = new HashSet<>(volume.section().getLostExtentsList());
    volume.walk(
        Map.of(),
        section,
        (_, file) -> {
          List<ByteString> lost = volume.lostExtents(file);
          if (!lost.isEmpty()) {
            lost.forEach(unnamed::remove);
            sink.accept(nameOf(section, file));
          }
          return file.isDirectory() ? section : null;
        });
    if (!unnamed.isEmpty()) {
      sink.accept("data of snapshots or deleted files of " + Sections.describe(section));
    }
  }

  /** As a scrub names it. */
  static String nameOf(Section volume, SavedFile file) {
    return "file " + volume.getName() + ":" + file.path();
  }

  /** The parts of an object precede it. */
  private static void nameBlobs(SectionIndex bucket, ChunkReader chunks, Consumer<String> sink) {
    Set<ByteString> lost = Set.copyOf(bucket.getLostExtentsList());
    Set<Long> lostParts = new HashSet<>();
    for (MetadataFile chunk : bucket.getChunksList()) {
      for (SnapshotRows rows : chunks.read(chunk).getTablesList()) {
        String table = rows.getTable();
        for (SnapshotRow row : rows.getRowsList()) {
          if (table.equals("part")) {
            if (ChunkReader.value(row, Part.parser()).getPiecesList().stream()
                .anyMatch(piece -> lost.contains(piece.getExtent().getId()))) {
              lostParts.add(ChunkReader.number(row.getKey()));
            }
          } else if (table.equals("object") || table.equals("object-version")) {
            Manifest blob = ChunkReader.value(row, SavedObject.parser()).getManifest();
            if (lostParts.contains(blob.getPartsId())
                || blob.getExtentsList().stream().anyMatch(each -> lost.contains(each.getId()))) {
              sink.accept(
                  "blob %s/%s%s"
                      .formatted(
                          bucket.getSection().getName(),
                          printable(row.getKey().toStringUtf8()),
                          table.equals("object")
                              ? ""
                              : " (version " + Manifests.versionId(blob) + ")"));
            }
          }
        }
      }
    }
  }

  /** A name must not forge a line, control the terminal, or fill the index. */
  static String printable(String name) {
    String text = name.replaceAll("\\p{Cc}", "?");
    return text.length() > MAX_NAME_CHARS ? text.substring(0, MAX_NAME_CHARS) + "..." : text;
  }

  /** One line about an incomplete backup. */
  public static String describe(BackupSummary backup) {
    return "backup %s is incomplete: the cluster had lost the data of %s"
        .formatted(backup.getId(), count(backup.getLostTotal()));
  }

  public static String count(long total) {
    return total == 1 ? "1 file or blob" : total + " files or blobs";
  }

  static List<String> lines(List<SectionIndex> sections) {
    return lines(
        sections.stream().flatMap(each -> each.getLostNamesList().stream()).toList(),
        sections.stream().mapToLong(SectionIndex::getLostTotal).sum());
  }

  /** A line for each name, and one for those that are only counted. */
  public static List<String> lines(List<String> names, long total) {
    List<String> lines = new ArrayList<>();
    names.forEach(name -> lines.add("lost " + name));
    if (total > names.size()) {
      lines.add("and " + (total - names.size()) + " more that are lost");
    }
    return lines;
  }
}
