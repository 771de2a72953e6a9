package dev.trivet.backup;

import com.google.common.collect.Iterables;
import com.google.common.graph.Traverser;
import dev.trivet.backup.repository.Sections;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.backup.BackupIndex;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.tree.PrintedNames;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Names the files and blobs whose data an incomplete backup lacks. */
public final class LostData {
  static final int MAX_NAMES = 1000;

  private static final int MAX_NAME_CHARS = 2048;

  private LostData() {}

  /** Notes in each section of the index what uses its lost extents. */
  static void name(BackupIndex.Builder index, IndexDraft draft, ChunkReader chunks) {
    int named = 0;
    for (int number = 0; number < index.getSectionsCount(); number++) {
      SectionIndex.Builder section = index.getSectionsBuilder(number);
      Iterable<SectionIndex> parts = draft.partsOf(number);
      if (Iterables.all(parts, part -> part.getLostExtentsCount() == 0)) {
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
      name(section.getSection(), parts, chunks, sink);
      named += section.getLostNamesCount();
    }
  }

  /** Names what uses the lost extents of a section, or {@linkplain Salvage#isStandIn stand-ins}. */
  static void name(
      Section section, Iterable<SectionIndex> parts, ChunkReader chunks, Consumer<String> sink) {
    if (section.getKind() == Section.Kind.VOLUME) {
      try (SavedVolume volume = new SavedVolume(section, parts, chunks);
          DiskMap ofFiles = new DiskMap()) {
        nameFiles(volume, ofFiles, sink);
      }
    } else {
      try (SavedBucket bucket = new SavedBucket(section, parts, chunks::read)) {
        bucket.forEach(blob -> {
          if (bucket.lacksDataOf(blob)) {
            sink.accept(bucket.nameOf(blob));
          }
        });
      }
    }
  }

  private static void nameFiles(SavedVolume volume, DiskMap ofFiles, Consumer<String> sink) {
    Section section = volume.section();
    Traverser<SavedFile> files =
        Traverser.forTree(file ->
            file.isDirectory()
                ? () -> volume.children(file, _ -> true, /* byInode= */ false)
                : List.of());
    for (SavedFile file : files.depthFirstPreOrder(volume.root())) {
      if (volume.lacksDataOf(file)) {
        volume.lostExtents(file).forEach(ofFiles::add);
        sink.accept(nameOf(section, file));
      }
    }
    if (ofFiles.size() < volume.lostExtentCount()) {
      sink.accept("data of snapshots or deleted files of " + Sections.describe(section));
    }
  }

  /** As a scrub names it. */
  static String nameOf(Section volume, SavedFile file) {
    return "file " + volume.getName() + ":" + file.path();
  }

  /** A name must not forge a line, control the terminal, or fill the index. */
  public static String printable(String name) {
    String text = PrintedNames.printable(name);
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
