package dev.trivet.cleaner;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.files.Xattr;
import dev.trivet.proto.log.ExtentRecord;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.state.volumes.VolumeView;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The assertions of {@link SnapshotModelTest}. */
final class SnapshotChecks {
  /** Small, so that reads start in the middle of directories and slices. */
  private static final int PAGE_ENTRIES = 2;

  private static final int PAGE_BYTES = 700;

  private SnapshotChecks() {}

  /** Reads a view as a mount would; returns the attributes of every path. */
  static Map<String, Attributes> assertHolds(
      VolumeView view, ModelTree model, MemoryExtents extents) {
    Map<String, Attributes> found = new TreeMap<>();
    walk(view, "", VolumeQueries.attributes(view.rows(), view.id(), 1), found);
    assertThat(found.keySet()).isEqualTo(model.paths.keySet());
    found.forEach(
        (path, attributes) -> assertThat(attributes.getInode()).isEqualTo(model.inode(path)));
    model.files.forEach((inode, file) -> {
      assertThat(content(view, inode, extents).toByteArray())
          .as("content of file %d", inode)
          .isEqualTo(file.content().toByteArray());
      List<Xattr> xattrs =
          VolumeQueries.xattrs(view.rows(), view.id(), inode).toMessage().getXattrsList();
      assertThat(xattrs.isEmpty() ? ByteString.EMPTY : xattrs.getFirst().getValue())
          .isEqualTo(file.xattr());
    });
    return found;
  }

  /** Each extent counts exactly the live and saved slices that name it. */
  static void assertReferencesAreExact(Rows rows) {
    Map<ExtentId, Long> named = new HashMap<>();
    CopyOnWriteRows.forEachExtent(rows, (_, extent) -> named.merge(extent, 1L, Long::sum));
    for (Slice slice : parsed(rows, Table.SLICE, new byte[0], Slice.parser())) {
      if (slice.hasExtent()) {
        named.merge(SliceCopier.extentOf(slice), 1L, Long::sum);
      }
    }
    Map<ExtentId, Long> counted = new HashMap<>();
    try (Cursor cursor = rows.scan(Table.EXTENT, new byte[0], null)) {
      while (cursor.next()) {
        long references = parse(cursor.value(), ExtentRecord.parser()).getReferences();
        if (references > 0) {
          counted.put(ExtentId.of(ByteString.copyFrom(cursor.key())), references);
        }
      }
    }
    assertThat(counted).isEqualTo(named);
  }

  /** A snapshot of an unfinished clone keeps its origin's orphans, whose data is never copied. */
  static boolean hasOrphanWithoutData(VolumeView view) {
    return parsed(view.rows(), Table.INODE, new byte[0], InodeRecord.parser()).stream()
        .map(InodeRecord::getAttributes)
        .filter(inode -> inode.getLinks() == 0 && inode.getStoredBytes() > 0)
        .anyMatch(inode ->
            VolumeQueries.slices(view.rows(), view.id(), inode.getInode(), 0, Long.MAX_VALUE, 1)
                .isEmpty());
  }

  /** Once the sweep is done, some snapshot reads each saved row. */
  static void assertEverySavedRowIsNeeded(Rows rows) {
    byte[] previous = null;
    try (Cursor cursor = rows.scan(Table.SAVED_ROW, new byte[0], null)) {
      while (cursor.next()) {
        byte[] key = cursor.key();
        ByteBuffer row = ByteBuffer.wrap(CopyOnWriteRows.rowKeyOf(key));
        long after =
            previous != null && CopyOnWriteRows.isSameRow(previous, key)
                ? CopyOnWriteRows.generationOf(previous)
                : 0;
        assertThat(SnapshotTable.all(rows, row.getLong(0)))
            .as("the snapshots that might read a saved row")
            .anyMatch(each ->
                each.getGeneration() > after
                    && each.getGeneration() <= CopyOnWriteRows.generationOf(key)
                    && each.getNextInode() > row.getLong(Long.BYTES));
        previous = key;
      }
    }
  }

  /** Once the sweep is done, a volume has exactly the rows of its files, and counts them. */
  static void assertNothingElseIsStored(Rows rows, VolumeRecord volume, ModelTree model) {
    byte[] prefix = ByteBuffer.allocate(8).putLong(volume.getId()).array();
    List<InodeRecord> inodes = parsed(rows, Table.INODE, prefix, InodeRecord.parser());
    long sliceBytes =
        parsed(rows, Table.SLICE, prefix, Slice.parser()).stream()
            .mapToLong(Slice::getLength)
            .sum();
    long xattrBytes = inodes.stream().mapToLong(each -> each.getAttributes().getXattrBytes()).sum();
    assertThat(inodes).hasSize(model.inodeCount());
    assertThat(volume.getInodeCount()).isEqualTo(model.inodeCount());
    assertThat(volume.getUsedBytes()).isEqualTo(sliceBytes + xattrBytes);
    assertThat(values(rows, Table.DENTRY, prefix)).hasSize(model.paths.size() - 1);
    assertThat(values(rows, Table.XATTR, prefix))
        .hasSize((int) model.files.values().stream().filter(f -> !f.xattr().isEmpty()).count());
    if (volume.getSnapshots().getNewestGeneration() == 0) {
      assertThat(values(rows, Table.SAVED_ROW, prefix)).isEmpty();
      assertThat(volume.getSnapshotBytes()).isZero();
    }
  }

  /**
   * The file data that a volume's live and saved slices keep on disk, byte by byte. Extents that
   * other volumes refer to stay in any case and are left out.
   */
  static long heldBytes(Rows rows, long volume) {
    Map<ExtentId, BitSet> used = new HashMap<>();
    long inlineBytes = 0;
    for (Slice slice : slices(rows, Table.SLICE, Table.SAVED_ROW).getOrDefault(volume, List.of())) {
      inlineBytes += slice.getInline().size();
      if (slice.hasExtent()) {
        int from = (int) slice.getExtent().getOffset();
        used.computeIfAbsent(SliceCopier.extentOf(slice), _ -> new BitSet())
            .set(from, from + (int) slice.getLength());
      }
    }
    used.keySet().removeAll(extentsOfOthers(rows, volume));
    return inlineBytes + used.values().stream().mapToLong(BitSet::cardinality).sum();
  }

  static boolean sharesSavedExtent(Rows rows, long volume) {
    return slices(rows, Table.SAVED_ROW).getOrDefault(volume, List.of()).stream()
        .filter(Slice::hasExtent)
        .map(SliceCopier::extentOf)
        .anyMatch(extentsOfOthers(rows, volume)::contains);
  }

  private static List<ExtentId> extentsOfOthers(Rows rows, long volume) {
    Map<Long, List<Slice>> others = slices(rows, Table.SLICE, Table.SAVED_ROW);
    others.remove(volume);
    return others.values().stream()
        .flatMap(List::stream)
        .filter(Slice::hasExtent)
        .map(SliceCopier::extentOf)
        .toList();
  }

  /** By volume id. */
  private static Map<Long, List<Slice>> slices(Rows rows, Table... tables) {
    Map<Long, List<Slice>> slices = new HashMap<>();
    for (Table table : tables) {
      try (Cursor cursor = rows.scan(table, new byte[0], null)) {
        while (cursor.next()) {
          if (CopyOnWriteRows.isSlice(table, cursor.key())) {
            slices
                .computeIfAbsent(ByteBuffer.wrap(cursor.key()).getLong(), _ -> new ArrayList<>())
                .add(parse(cursor.value(), Slice.parser()));
          }
        }
      }
    }
    return slices;
  }

  /** The values of the rows whose keys start with a prefix. */
  static List<byte[]> values(Rows rows, Table table, byte[] prefix) {
    List<byte[]> values = new ArrayList<>();
    try (Cursor cursor = rows.scan(table, prefix, null)) {
      while (cursor.next()
          && ByteString.copyFrom(cursor.key()).startsWith(ByteString.copyFrom(prefix))) {
        values.add(cursor.value());
      }
    }
    return values;
  }

  private static void walk(
      VolumeView view, String path, Attributes inode, Map<String, Attributes> found) {
    assertThat(found.put(path, inode)).as("an earlier entry %s", path).isNull();
    ByteString after = ByteString.EMPTY;
    boolean hasMore = (inode.getMode() & 0170000) == 0040000;
    while (hasMore) {
      VolumeQueries.Page page =
          VolumeQueries.readDirectory(
              view.rows(), view.id(), inode.getInode(), after, PAGE_ENTRIES);
      for (DirectoryEntry entry : page.entries()) {
        after = entry.getName();
        assertThat(VolumeQueries.lookup(view.rows(), view.id(), inode.getInode(), after))
            .isEqualTo(entry.getAttributes());
        walk(view, path + "/" + after.toStringUtf8(), entry.getAttributes(), found);
      }
      hasMore = page.more();
    }
  }

  private static ByteString content(VolumeView view, long inode, MemoryExtents extents) {
    Attributes attributes = VolumeQueries.attributes(view.rows(), view.id(), inode);
    byte[] bytes = new byte[(int) attributes.getSizeBytes()];
    long storedBytes = 0;
    for (int from = 0; from < bytes.length; from += PAGE_BYTES) {
      for (Slice slice :
          VolumeQueries.slices(view.rows(), view.id(), inode, from, PAGE_BYTES, 1_000)) {
        int offset = (int) slice.getOffset();
        storedBytes += slice.getLength();
        if (slice.hasExtent()) {
          extents.read(
              SliceCopier.extentOf(slice),
              slice.getExtent().getOffset(),
              slice.getLength(),
              part -> part.copyTo(bytes, offset));
        } else {
          slice.getInline().copyTo(bytes, offset);
        }
      }
    }
    assertThat(storedBytes).isEqualTo(attributes.getStoredBytes());
    return ByteString.copyFrom(bytes);
  }

  private static <M> List<M> parsed(Rows rows, Table table, byte[] prefix, Parser<M> parser) {
    return values(rows, table, prefix).stream().map(row -> parse(row, parser)).toList();
  }

  private static <M> M parse(byte[] row, Parser<M> parser) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
