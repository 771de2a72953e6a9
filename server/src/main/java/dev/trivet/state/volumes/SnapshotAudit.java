package dev.trivet.state.volumes;

import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.state.volumes.layers.Layers;
import dev.trivet.state.volumes.layers.SnapshotTable;
import dev.trivet.store.Cursor;
import dev.trivet.store.RowHash;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Checks all snapshots of a volume by reading each live and each saved row once.
 *
 * <p>In a consistent tree three kinds of counts balance: a file's stored bytes and its slices, an
 * inode's links and its names, and a directory's links and its subdirectories. Each row adds its
 * side to a sum, weighted by a hash of the inode, so the sum of a consistent tree is zero. A row is
 * seen by a range of consecutive snapshots, so one addition serves all of them.
 *
 * <p>A sum that is not zero does not say what is wrong. A snapshot of an unfinished clone may even
 * be intact, because it sees parts of its origin's deleted files. The caller walks the snapshot to
 * find out.
 */
public final class SnapshotAudit {
  private static final List<Table> TABLES = List.of(Table.INODE, Table.DENTRY, Table.SLICE);

  private final Rows store;
  private final Rows live;
  private final long volume;
  private final List<VolumeSnapshot> snapshots;
  private final boolean hasDeletedFiles;

  /** The difference between each snapshot's sum and its predecessor's. */
  private final long[] differences;

  private SnapshotAudit(Rows store, VolumeRecord volume) {
    this.store = store;
    this.live = Layers.live(store, volume);
    this.volume = volume.getId();
    this.snapshots = SnapshotTable.named(store, volume.getId());
    this.hasDeletedFiles = VolumeQueries.hasSweepBacklog(store);
    this.differences = new long[snapshots.size() + 1];
  }

  /** The named snapshots whose counts do not balance. The rows must not change meanwhile. */
  public static List<VolumeSnapshot> suspects(Rows store, VolumeRecord volume) {
    SnapshotAudit audit = new SnapshotAudit(store, volume);
    return audit.snapshots.isEmpty() ? List.of() : audit.run();
  }

  private List<VolumeSnapshot> run() {
    TABLES.forEach(this::addLive);
    addSaved();
    List<VolumeSnapshot> suspects = new ArrayList<>();
    long sum = 0;
    for (int i = 0; i < snapshots.size(); i++) {
      sum += differences[i];
      if (sum != 0) {
        suspects.add(snapshots.get(i));
      }
    }
    return suspects;
  }

  private void addLive(Table table) {
    byte[] end = VolumeRows.pair(volume, snapshots.getLast().getNextInode());
    try (Cursor cursor = live.scan(table, VolumeRows.number(volume), end)) {
      while (cursor.next()) {
        byte[] key = cursor.key();
        add(key, weigh(table, key, cursor.value()), 0, lastGeneration(table, key));
      }
    }
  }

  /** A saved row takes the place of the live one in the snapshots that it serves. */
  private void addSaved() {
    byte[] previous = null;
    try (Cursor cursor =
        store.scan(Table.SAVED_ROW, VolumeRows.number(volume), VolumeRows.number(volume + 1))) {
      while (cursor.next()) {
        byte[] savedKey = cursor.key();
        Table table = CopyOnWriteRows.tableOf(savedKey);
        byte[] key = CopyOnWriteRows.rowKeyOf(savedKey);
        long after =
            previous != null && CopyOnWriteRows.isSameRow(previous, savedKey)
                ? CopyOnWriteRows.generationOf(previous)
                : 0;
        long weight = weigh(table, key, cursor.value()) - weigh(table, key, live.get(table, key));
        add(
            key,
            weight,
            after,
            Math.min(CopyOnWriteRows.generationOf(savedKey), lastGeneration(table, key)));
        previous = savedKey;
      }
    }
  }

  /** The slices of a deleted file stay until they are swept, but later snapshots lack the file. */
  private long lastGeneration(Table table, byte[] key) {
    return table == Table.SLICE && hasDeletedFiles
        ? VolumeGarbageCollector.lastGenerationOf(store, volume, VolumeRows.second(key))
        : Long.MAX_VALUE;
  }

  /** Adds to the snapshots in a range of generations that are not older than the row's file. */
  private void add(byte[] key, long weight, long after, long upTo) {
    int from =
        Math.max(
            firstAbove(after, VolumeSnapshot::getGeneration),
            firstAbove(VolumeRows.second(key), VolumeSnapshot::getNextInode));
    int to = firstAbove(upTo, VolumeSnapshot::getGeneration);
    if (from < to) {
      differences[from] += weight;
      differences[to] -= weight;
    }
  }

  /** A binary search by a field that never falls from one snapshot to the next. */
  private int firstAbove(long value, ToLongFunction<VolumeSnapshot> field) {
    int low = 0;
    int high = snapshots.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (field.applyAsLong(snapshots.get(middle)) > value) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  private static long weigh(Table table, byte[] key, byte @Nullable [] value) {
    if (value == null || value.length == 0) {
      return 0;
    }
    long number = VolumeRows.second(key);
    return switch (table) {
      case SLICE ->
          VolumeRows.parse(table, value, Slice.parser()).getLength() * hash(Table.SLICE, number);
      case DENTRY -> hash(Table.DENTRY, VolumeRows.number(value));
      case INODE -> weighInode(number, VolumeRows.parse(table, value, InodeRecord.parser()));
      default -> 0;
    };
  }

  private static long weighInode(long number, InodeRecord inode) {
    Attributes attributes = inode.getAttributes();
    long links = attributes.getLinks();
    if (!Modes.isDirectory(attributes)) {
      long content = inode.getContent() == 0 ? number : inode.getContent();
      return -links * hash(Table.DENTRY, number)
          - attributes.getStoredBytes() * hash(Table.SLICE, content);
    }
    if (links == 0) {
      return 0;
    }
    long asChild =
        number == InodeRules.ROOT
            ? 0
            : hash(Table.INODE, inode.getParent()) - hash(Table.DENTRY, number);
    return asChild - (links - 2) * hash(Table.INODE, number);
  }

  /** The weight of one counted row of a table. It is odd, so that no wrong count can cancel out. */
  private static long hash(Table counted, long number) {
    return RowHash.of(counted, VolumeRows.number(number)) | 1;
  }
}
