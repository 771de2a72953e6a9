package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.InodeRules;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Xattr;
import dev.trivet.proto.files.XattrList;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.snapshot.SnapshotRow;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The files of a volume in a backup, without its snapshots. The rows are those that the server's
 * {@code SavedVolumes} writes. Not thread-safe.
 */
final class SavedVolume {
  /** Receives the names of a walk. {@code S} is what it needs to know about a directory. */
  interface Visitor<S> {
    /** Returns null unless the file is a directory that is to be entered. */
    @Nullable S visit(S parent, SavedFile file);

    /** Called after the last name in a directory. */
    default void leave(S state, SavedFile directory) {}
  }

  private record Level<S>(SavedFile directory, S state, Iterator<SnapshotRow> entries) {}

  private final SectionIndex section;
  private final ChunkReader chunks;
  private final Set<ByteString> lost;
  private final Map<String, List<ChunkReader.Span>> spans = new HashMap<>();

  SavedVolume(SectionIndex section, ChunkReader chunks) {
    this.section = section;
    this.chunks = chunks;
    this.lost = Set.copyOf(section.getLostExtentsList());
  }

  SectionIndex section() {
    return section;
  }

  /** If so, its files are a mixture of two states until a cluster finishes the rollback. */
  boolean isBeingRolledBack() {
    return section.getChunksList().reversed().stream()
        .flatMap(chunk -> chunks.read(chunk).getTablesList().stream())
        .filter(table -> table.getTable().equals("volume"))
        .limit(1)
        .map(table -> ChunkReader.value(table.getRows(0), VolumeRecord.parser()))
        .anyMatch(volume -> volume.getSnapshots().getRollbackGeneration() != 0);
  }

  SavedFile root() {
    InodeRecord root = inode(InodeRules.ROOT);
    if (root == null) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception("the backup's volume has no root directory");
    }
    return new SavedFile(null, ByteString.EMPTY, root);
  }

  /** Null if there is no such name. */
  @Nullable SavedFile lookup(SavedFile directory, ByteString name) {
    return rows("dentry", directory.inode())
        .filter(entry -> nameOf(entry).equals(name))
        .findFirst()
        .map(entry -> child(directory, entry))
        .orElse(null);
  }

  /**
   * Visits the names below the root, depth first.
   *
   * @param only by the inode of a directory: the names to visit in it, if not all
   */
  <S> void walk(Map<Long, Set<ByteString>> only, S root, Visitor<S> visitor) {
    Deque<Level<S>> open = new ArrayDeque<>();
    open.push(enter(root(), root, only));
    while (!open.isEmpty()) {
      Level<S> level = open.getFirst();
      if (!level.entries().hasNext()) {
        visitor.leave(level.state(), open.pop().directory());
        continue;
      }
      SavedFile file = child(level.directory(), level.entries().next());
      S state = file == null ? null : visitor.visit(level.state(), file);
      if (file != null && state != null) {
        open.push(enter(file, state, only));
      }
    }
  }

  private <S> Level<S> enter(SavedFile directory, S state, Map<Long, Set<ByteString>> only) {
    Set<ByteString> names = only.get(directory.inode());
    Predicate<SnapshotRow> isWanted = entry -> names == null || names.contains(nameOf(entry));
    return new Level<>(
        directory, state, rows("dentry", directory.inode()).filter(isWanted).iterator());
  }

  /** Null for an entry that contradicts its inode, as during a rollback. So no walk has a cycle. */
  private @Nullable SavedFile child(SavedFile directory, SnapshotRow entry) {
    ByteString name = nameOf(entry);
    // A restore joins these names to local paths.
    if (name.toStringUtf8().matches("(?s)\\.{0,2}|.*[/\0].*")) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(
          "the backup has an invalid name in the directory " + directory.path());
    }
    long number = ChunkReader.number(entry.getValue());
    InodeRecord inode = number == InodeRules.ROOT ? null : inode(number);
    if (inode == null
        || (SavedFile.isDirectory(inode.getAttributes())
            && inode.getParent() != directory.inode())) {
      return null;
    }
    return new SavedFile(directory, name, inode);
  }

  List<Xattr> xattrs(SavedFile file) {
    return file.attributes().getXattrBytes() == 0
        ? List.of()
        : rows("xattr", file.inode())
            .flatMap(row -> ChunkReader.value(row, XattrList.parser()).getXattrsList().stream())
            .toList();
  }

  /** In any order. */
  Stream<Slice> slices(SavedFile file) {
    long content = file.record().getContent() == 0 ? file.inode() : file.record().getContent();
    return file.isRegular()
        ? rows("slice", content).map(row -> ChunkReader.value(row, Slice.parser()))
        : Stream.empty();
  }

  /** The extents of a file that the backup lacks. */
  List<ByteString> lostExtents(SavedFile file) {
    return lost.isEmpty()
        ? List.of()
        : slices(file)
            .map(slice -> slice.getExtent().getExtentId())
            .filter(lost::contains)
            .distinct()
            .toList();
  }

  private @Nullable InodeRecord inode(long number) {
    return rows("inode", number)
        .map(row -> ChunkReader.value(row, InodeRecord.parser()))
        .findFirst()
        .orElse(null);
  }

  private Stream<SnapshotRow> rows(String table, long number) {
    return spans.computeIfAbsent(table, this::spansOf).stream()
        .filter(span -> span.first() <= number && number <= span.last())
        .flatMap(span -> chunks.rows(span.chunk(), table, number).stream());
  }

  private List<ChunkReader.Span> spansOf(String table) {
    return section.getChunksList().stream()
        .map(chunk -> chunks.span(chunk, table))
        .filter(span -> span.first() <= span.last())
        .toList();
  }

  private static ByteString nameOf(SnapshotRow entry) {
    return entry.getKey().substring(Long.BYTES);
  }
}
