package dev.trivet.backup;

import static java.util.Comparator.comparingLong;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterators;
import com.google.protobuf.ByteString;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.common.ByteRanges;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Xattr;
import dev.trivet.proto.files.XattrList;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.snapshot.SnapshotRow;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The files of a volume in a backup, without its snapshots. The rows are those that the server's
 * {@code SavedVolumes} writes. If they have {@linkplain Salvage#isGap gaps}, a file counts as
 * intact only if its rows add up. Not thread-safe.
 */
final class SavedVolume implements AutoCloseable {
  /** A larger directory is sorted in parts of this size, which bounds the memory. */
  private static final int SORTED_NAMES = 16_384;

  private final Section section;
  private final ChunkReader chunks;
  private final DiskMap extentSizes = new DiskMap();
  private final DiskMap lost = new DiskMap();
  private final Map<String, ChunkSpans> spans = new HashMap<>();
  private boolean isBeingRolledBack;
  private boolean hasGap;

  /** Whether a gap lies between the last readable inode and the first rows after the names. */
  private boolean mayLackNames;

  private boolean isPastNames;

  /** Reads each chunk that the reader has not seen yet. */
  SavedVolume(Section section, Iterable<SectionIndex> parts, ChunkReader chunks) {
    this.section = section;
    this.chunks = chunks;
    ChunkReader.TABLES.forEach(table -> spans.put(table, new ChunkSpans()));
    try {
      for (SectionIndex part : parts) {
        part.getChunksList().forEach(this::add);
        part.getExtentsList()
            .forEach(
                extent -> extentSizes.put(extent.getId(), DiskMap.bytes(extent.getSizeBytes())));
        part.getLostExtentsList().forEach(lost::add);
      }
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private void add(MetadataFile chunk) {
    spans.forEach((table, ofTable) -> ofTable.add(chunks.span(chunk, table)));
    if (has(chunk, ChunkReader.GAP)) {
      hasGap = true;
      mayLackNames |= !isPastNames;
    } else if (has(chunk, "inode")) {
      mayLackNames = false;
    }
    isPastNames |= has(chunk, "slice") || has(chunk, "xattr") || has(chunk, "volume");
    if (has(chunk, "volume")) {
      isBeingRolledBack =
          chunks.read(chunk).getTablesList().stream()
              .filter(table -> table.getTable().equals("volume"))
              .map(table -> ChunkReader.value(table.getRows(0), VolumeRecord.parser()))
              .anyMatch(volume -> volume.getSnapshots().getRollbackGeneration() != 0);
    }
  }

  private boolean has(MetadataFile chunk, String table) {
    ChunkReader.Span span = chunks.span(chunk, table);
    return span.first() <= span.last();
  }

  /** Whether a walk may miss files. */
  boolean mayLackNames() {
    return mayLackNames;
  }

  boolean hasNames() {
    return rows("dentry", InodeRules.ROOT).findAny().isPresent();
  }

  Section section() {
    return section;
  }

  /** Null if the index does not list the extent. */
  @Nullable ExtentSize extent(ByteString id) {
    ByteString size = extentSizes.get(id);
    return size == null ? null : RowData.sizeOf(id, DiskMap.number(size));
  }

  long lostExtentCount() {
    return lost.size();
  }

  /** Whether some of its rows cannot be read. */
  boolean hasGap() {
    return hasGap;
  }

  /** The files are a mixture of two states until a cluster finishes a rollback. */
  void requireOneState(String description) {
    if (isBeingRolledBack) {
      throw ErrorCode.RESTORE_REFUSED.exception(
          description + " was being rolled back, so it can be restored only as a whole");
    }
  }

  SavedFile root() {
    InodeRecord root = inode(InodeRules.ROOT);
    root = root == null && hasGap ? standIn(InodeRules.ROOT, InodeRules.ROOT) : root;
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
   * The files in a directory that have a wanted name.
   *
   * @param byInode whether to list them as they were created, and not by name. Files that were
   *     created together share extents, so a copy in that order reads each extent about once
   */
  Iterator<SavedFile> children(
      SavedFile directory, Predicate<ByteString> isWanted, boolean byInode) {
    Stream<SnapshotRow> entries =
        rows("dentry", directory.inode()).filter(entry -> isWanted.test(nameOf(entry)));
    if (byInode) {
      Comparator<SnapshotRow> order = comparingLong(entry -> DiskMap.number(entry.getValue()));
      entries =
          entries
              .gather(Gatherers.windowFixed(SORTED_NAMES))
              .flatMap(window -> window.stream().sorted(order));
    }
    Iterator<@Nullable SavedFile> files =
        Iterators.transform(entries.iterator(), entry -> child(directory, entry));
    return Iterators.filter(files, SavedFile.class);
  }

  /** Null for an entry that contradicts its inode, as during a rollback. So no walk has a cycle. */
  private @Nullable SavedFile child(SavedFile directory, SnapshotRow entry) {
    ByteString name = nameOf(entry);
    // A restore joins these names to local paths.
    if (name.toStringUtf8().matches("(?s)\\.{0,2}|.*[/\0].*")) {
      throw ErrorCode.REPOSITORY_DAMAGED.exception(
          "the backup has an invalid name in the directory " + directory.path());
    }
    long number = DiskMap.number(entry.getValue());
    InodeRecord inode = number == InodeRules.ROOT ? null : inode(number);
    if (inode == null && hasGap && !directory.isWithin(number)) {
      inode = standIn(number, directory.inode());
    }
    if (inode == null
        || (Modes.isDirectory(inode.getAttributes()) && inode.getParent() != directory.inode())) {
      return null;
    }
    return new SavedFile(directory, name, inode);
  }

  /** For an inode that is in a gap: a private directory if it has names, or else one of no type. */
  private InodeRecord standIn(long number, long parent) {
    boolean isDirectory = number == InodeRules.ROOT || rows("dentry", number).findAny().isPresent();
    Attributes.Builder attributes =
        Attributes.newBuilder().setInode(number).setMode(isDirectory ? Modes.DIRECTORY | 0700 : 0);
    return InodeRecord.newBuilder().setParent(parent).setAttributes(attributes).build();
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
    // A node removes the rows of a large punched or truncated range in steps.
    ByteRanges discarded = ByteRanges.ofBounds(file.record().getDiscardedRangesList());
    return sliceRows(file).filter(slice -> !discarded.covers(slice.getOffset(), 1));
  }

  private Stream<Slice> sliceRows(SavedFile file) {
    long content = file.record().getContent() == 0 ? file.inode() : file.record().getContent();
    return file.isRegular()
        ? rows("slice", content).map(row -> ChunkReader.value(row, Slice.parser()))
        : Stream.empty();
  }

  /** The extents of a file that the backup lacks, once for each slice. */
  Stream<ByteString> lostExtents(SavedFile file) {
    return slices(file)
        .map(slice -> slice.getExtent().getExtentId())
        .filter(id -> Salvage.isStandIn(id) || (lost.size() > 0 && lost.contains(id)));
  }

  boolean lacksDataOf(SavedFile file) {
    return (hasGap && lacksRowsOf(file)) || lostExtents(file).findAny().isPresent();
  }

  private boolean lacksRowsOf(SavedFile file) {
    Attributes saved = file.attributes();
    return !file.isDirectory()
        && (lacksAttributesOf(file)
            || (file.isRegular()
                && sliceRows(file).mapToLong(Slice::getLength).sum() != saved.getStoredBytes())
            || slices(file)
                .anyMatch(
                    slice -> slice.hasExtent() && extent(slice.getExtent().getExtentId()) == null));
  }

  /** Whether its inode or its extended attributes are in a gap. */
  boolean lacksAttributesOf(SavedFile file) {
    return hasGap
        && (file.isStandIn() || (file.attributes().getXattrBytes() > 0 && xattrs(file).isEmpty()));
  }

  private @Nullable InodeRecord inode(long number) {
    return rows("inode", number)
        .map(row -> ChunkReader.value(row, InodeRecord.parser()))
        .findFirst()
        .orElse(null);
  }

  private Stream<SnapshotRow> rows(String table, long number) {
    return requireNonNull(spans.get(table))
        .find(number)
        .flatMap(chunk -> chunks.rows(chunk, table, number).stream());
  }

  @Override
  public void close() {
    extentSizes.close();
    lost.close();
    spans.values().forEach(ChunkSpans::close);
  }

  private static ByteString nameOf(SnapshotRow entry) {
    return entry.getKey().substring(Long.BYTES);
  }
}
