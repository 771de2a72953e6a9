package dev.trivet.backup;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterables;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.backup.RowChunk;
import dev.trivet.proto.log.LeaseRecord;
import dev.trivet.proto.log.UserRecord;
import dev.trivet.proto.snapshot.SnapshotEnd;
import dev.trivet.proto.snapshot.SnapshotRow;
import dev.trivet.proto.snapshot.SnapshotRows;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * The keys in a backup's section of the cluster, which may have gaps. Its rows are the versions of
 * all keys in no useful order, and then the list of revisions. A version counts as a key's current
 * one only if no gap can hide a later one: all versions are readable, or the whole list is.
 */
final class SavedKeys implements AutoCloseable {
  /** In the order of the rows. Other tables follow. */
  private static final List<String> TABLES =
      List.of("history", "revisions", "lease", "auth-role", "auth-user");

  // The layout of the server's KeyRow and RevisionRow.
  private static final int KIND_OFFSET = 1;
  private static final int LEASE_OFFSET = 26;
  private static final int VALUE_OFFSET = 34;
  private static final int CHANGE_KIND_OFFSET = 12;
  private static final byte DELETION = 1;

  /** The zero byte and the one that end a key in the history, and the revision. */
  private static final int KEY_SUFFIX_BYTES = 2 + Long.BYTES;

  /** The last known change of a key. */
  private record Change(
      long revision, boolean isDeletion, boolean hasValue, long lease, ByteString key) {
    static Change parse(ByteString bytes) {
      ByteBuffer in = bytes.asReadOnlyByteBuffer();
      return new Change(
          in.getLong(), in.get() != 0, in.get() != 0, in.getLong(), ByteString.copyFrom(in));
    }

    ByteString toBytes() {
      ByteBuffer out = ByteBuffer.allocate(2 * Long.BYTES + 2).putLong(revision);
      out.put((byte) (isDeletion ? 1 : 0)).put((byte) (hasValue ? 1 : 0)).putLong(lease);
      return ByteString.copyFrom(out.array()).concat(key);
    }
  }

  private final Iterable<RowChunk> chunks;

  /** By the hash of a key. */
  private final DiskMap changes = new DiskMap();

  private final DiskMap leases = new DiskMap();

  /** The positions in {@link #TABLES} of the tables that a gap may have rows of. */
  private final Set<Integer> incomplete = new HashSet<>();

  private boolean hasRoot;

  /** Reads all chunks, and does so again for each use. */
  SavedKeys(Iterable<RowChunk> chunks) {
    this.chunks = chunks;
    try {
      scan();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private void scan() {
    int last = 0;
    boolean isInGap = false;
    for (RowChunk chunk : chunks) {
      if (Salvage.isGap(chunk)) {
        isInGap = true;
        continue;
      }
      for (SnapshotRows table : chunk.getTablesList()) {
        int position =
            TABLES.contains(table.getTable()) ? TABLES.indexOf(table.getTable()) : TABLES.size();
        if (isInGap) {
          IntStream.rangeClosed(last, position).forEach(incomplete::add);
        }
        isInGap = false;
        last = position;
        table.getRowsList().forEach(row -> note(table.getTable(), row));
      }
    }
    if (isInGap) {
      IntStream.rangeClosed(last, TABLES.size()).forEach(incomplete::add);
    }
  }

  private void note(String table, SnapshotRow row) {
    ByteString value = row.getValue();
    switch (table) {
      case "history" ->
          note(
              new Change(
                  revisionOf(row),
                  value.byteAt(KIND_OFFSET) == DELETION,
                  true,
                  DiskMap.number(value.substring(LEASE_OFFSET)),
                  keyOf(row)));
      case "revisions" -> {
        ByteString change = row.getKey();
        boolean isDeletion =
            change.size() > CHANGE_KIND_OFFSET && change.byteAt(CHANGE_KIND_OFFSET) == DELETION;
        note(new Change(DiskMap.number(change), isDeletion, false, 0, value));
      }
      case "lease" -> {
        var _ = leases.add(DiskMap.bytes(ChunkReader.value(row, LeaseRecord.parser()).getId()));
      }
      case "auth-user" ->
          hasRoot |= ChunkReader.value(row, UserRecord.parser()).getName().equals("root");
      default -> {}
    }
  }

  private void note(Change change) {
    var _ =
        changes.update(
            hashOf(change.key()),
            known ->
                known != null && Change.parse(known).revision() >= change.revision()
                    ? known
                    : change.toBytes());
  }

  private boolean mayLack(String table) {
    return incomplete.contains(TABLES.indexOf(table));
  }

  /** A key without its lease would never expire. */
  private boolean isIntact(Change change) {
    return change.hasValue()
        && !change.isDeletion()
        && !(mayLack("history") && mayLack("revisions"))
        && (change.lease() == 0
            || !mayLack("lease")
            || leases.contains(DiskMap.bytes(change.lease())));
  }

  private boolean isCurrent(SnapshotRow version) {
    Change last = Change.parse(requireNonNull(changes.get(hashOf(keyOf(version)))));
    return last.revision() == revisionOf(version) && isIntact(last);
  }

  /** Visits each key that is intact, with its value. */
  void forEach(BiConsumer<ByteString, ByteString> visitor) {
    for (RowChunk chunk : chunks) {
      chunk.getTablesList().stream()
          .filter(table -> table.getTable().equals("history"))
          .flatMap(table -> table.getRowsList().stream())
          .filter(this::isCurrent)
          .forEach(row -> visitor.accept(keyOf(row), row.getValue().substring(VALUE_OFFSET)));
    }
  }

  /** The rows of a chunk that a cluster can take in spite of the gaps. They have no history. */
  RowChunk withoutHistory(RowChunk chunk) {
    RowChunk.Builder kept = RowChunk.newBuilder();
    for (SnapshotRows table :
        Salvage.isGap(chunk) ? List.<SnapshotRows>of() : chunk.getTablesList()) {
      switch (table.getTable()) {
        case "history" ->
            kept.addTables(
                table.toBuilder()
                    .clearRows()
                    .addAllRows(Iterables.filter(table.getRowsList(), this::isCurrent)));
        case "revisions" -> {}
        default -> kept.addTables(table);
      }
    }
    return kept.build();
  }

  /** The end that suits those rows. Authentication without root would lock everyone out. */
  SnapshotEnd endWithoutHistory(SnapshotEnd end) {
    return end.toBuilder()
        .setCompactedRevision(end.getRevision())
        .setIsAuthEnabled(end.getIsAuthEnabled() && hasRoot)
        .build();
  }

  /**
   * @param expected how many keys the cluster had
   */
  void nameLostKeys(long expected, Losses losses) {
    long unnamed = expected;
    for (DiskMap.Entry entry : changes) {
      Change last = Change.parse(entry.value());
      unnamed -= last.isDeletion() ? 0 : 1;
      if (!last.isDeletion() && !isIntact(last)) {
        losses.add("key " + LostData.printable(last.key().toStringUtf8()));
      }
    }
    if (unnamed > 0) {
      losses.add(unnamed + " keys, and their names");
    }
  }

  /** Names what else a restore of everything lacks. */
  void nameOtherLosses(SnapshotEnd end, Losses losses) {
    losses.add("the history of the keys");
    if (mayLack("auth-role") || mayLack("auth-user") || incomplete.contains(TABLES.size())) {
      losses.add("some or all users, roles, access keys and settings");
    }
    if (end.getIsAuthEnabled() && !hasRoot) {
      losses.add("the user root, so the restore has not turned authentication on");
    }
  }

  private static long revisionOf(SnapshotRow version) {
    return DiskMap.number(version.getKey().substring(version.getKey().size() - Long.BYTES));
  }

  /** The history has the byte 255 after each zero byte of a key. */
  private static ByteString keyOf(SnapshotRow version) {
    ByteString escaped = version.getKey();
    ByteString.Output key = ByteString.newOutput(escaped.size());
    for (int at = 0;
        at < escaped.size() - KEY_SUFFIX_BYTES;
        at += escaped.byteAt(at) == 0 ? 2 : 1) {
      key.write(escaped.byteAt(at));
    }
    return key.toByteString();
  }

  private static ByteString hashOf(ByteString key) {
    return ByteString.copyFrom(Hashing.sha256().hashBytes(key.toByteArray()).asBytes());
  }

  @Override
  public void close() {
    changes.close();
    leases.close();
  }
}
