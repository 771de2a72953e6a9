package dev.trivet.state.standby;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import dev.trivet.proto.files.Slice;
import dev.trivet.proto.standby.ChunkRecord;
import dev.trivet.proto.standby.StandbyRecord;
import dev.trivet.proto.standby.StandbyStatus.Phase;
import dev.trivet.state.backup.RestoreJobs;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.state.keys.StandbyKeys;
import dev.trivet.state.objects.ExtentReferences;
import dev.trivet.state.objects.ObjectQueries;
import dev.trivet.state.objects.Parts;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.objects.StandbyBucket;
import dev.trivet.state.staging.StagedRows;
import dev.trivet.state.volumes.layers.CopyOnWriteRows;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The leader's part of a standby's update, in bounded steps. It needs neither the follower nor the
 * repository.
 */
public final class StandbyWork {
  // The limits are part of the log's format.
  private static final int MAX_STEP_ROWS = 4096;
  private static final int BYTES_PER_ROW = 1024;

  private final EntryContext context;
  private final Batch rows;
  private final StandbyRecord.Builder record;
  private final long update;
  private final StagedRows staged;
  private final ChunkTable chunks;

  /** The rows that this step may still visit. A large row counts as several. */
  private long budget;

  private StandbyWork(EntryContext context, int limit) {
    this.context = context;
    this.rows = context.rows();
    this.record = StandbyState.read(rows).toBuilder();
    this.update = record.getStatus().getUpdateNumber();
    this.staged = new StagedRows(rows, update);
    this.chunks = new ChunkTable(rows);
    this.budget = Math.clamp(Integer.toUnsignedLong(limit), 1, MAX_STEP_ROWS);
  }

  public static boolean hasBacklog(Rows rows) {
    StandbyRecord record = StandbyState.read(rows);
    return switch (record.getStatus().getPhase()) {
      case DISCARDING, COMPARING, MERGING, RELEASING -> true;
      case PROMOTED -> record.getHasLeftovers();
      case NONE, IDLE, RECEIVING, UNRECOGNIZED -> false;
    };
  }

  /** Visits about {@code limit} rows, and at most one chunk's rows beyond that. */
  public static void step(EntryContext context, int limit) {
    if (hasBacklog(context.rows())) {
      new StandbyWork(context, limit).run();
    }
  }

  private void run() {
    switch (record.getStatus().getPhase()) {
      case DISCARDING -> {
        if (!record.getIsInSecondPass()) {
          record.setIsInSecondPass(
              delete(staged.changes(record.getPosition().toByteArray()), StagedRows::addressAt));
        } else if (removeChunks(chunk -> chunk.getAddedIn() == update, _ -> {})) {
          // The extents stay, because the next backup probably has most of them.
          StandbyState.enter(record, Phase.IDLE);
        }
      }
      case COMPARING -> {
        if (removeChunks(chunk -> chunk.getListedIn() != update, this::stageDeletion)) {
          Switchover.run(context, staged, record);
          StandbyState.enter(record, Phase.MERGING);
        }
      }
      case MERGING -> {
        if (merge()) {
          StandbyState.enter(record, Phase.RELEASING);
        }
      }
      case RELEASING -> {
        if (freeUnused()) {
          StandbyState.enter(record, Phase.IDLE);
        }
      }
      case PROMOTED ->
          record.setHasLeftovers(
              !delete(
                  rows.scan(Table.STANDBY, record.getPosition().toByteArray(), null), Cursor::key));
      case NONE, IDLE, RECEIVING, UNRECOGNIZED ->
          throw new IllegalStateException("the standby has no work");
    }
    StandbyState.write(rows, record);
  }

  /** Like the other loops, this returns whether it has reached the end. */
  private boolean delete(Cursor cursor, Function<Cursor, byte[]> position) {
    try (cursor) {
      while (cursor.next()) {
        if (budget <= 0) {
          record.setPosition(ByteString.copyFrom(position.apply(cursor)));
          return false;
        }
        charge(cursor.value());
        rows.delete(Table.STANDBY, cursor.key());
      }
      record.clearPosition();
      return true;
    }
  }

  private boolean removeChunks(Predicate<ChunkRecord> isObsolete, Consumer<byte[]> addresses) {
    try (Cursor cursor = chunks.scan(record.getPosition())) {
      while (cursor.next()) {
        ByteString id = ChunkTable.idAt(cursor);
        if (budget-- <= 0) {
          record.setPosition(id);
          return false;
        }
        if (isObsolete.test(StandbyState.parse(ChunkRecord.parser(), cursor.value()))) {
          for (ByteString address : chunks.remove(id)) {
            addresses.accept(address.toByteArray());
            budget--;
          }
        }
      }
      return true;
    }
  }

  /** A row of a former chunk stays only if a new chunk has it too. */
  private void stageDeletion(byte[] address) {
    if (!staged.isStaged(address)) {
      Table table = StagedRows.tableOf(address);
      staged.stage(rows, table, StagedRows.keyOf(address), null);
      if (table == Table.HISTORY) {
        new StandbyKeys(rows, staged).removed(StagedRows.keyOf(address));
      }
    }
  }

  private boolean merge() {
    try (Cursor changes = staged.changes(record.getPosition().toByteArray())) {
      while (changes.next()) {
        byte[] address = StagedRows.addressAt(changes);
        if (budget <= 0) {
          record.setPosition(ByteString.copyFrom(address));
          return false;
        }
        byte[] change = changes.value();
        charge(change);
        replace(StagedRows.tableOf(address), StagedRows.keyOf(address), StagedRows.valueOf(change));
        rows.delete(Table.STANDBY, changes.key());
      }
      return true;
    }
  }

  private void replace(Table table, byte[] key, byte @Nullable [] value) {
    byte[] before = rows.get(table, key);
    if (Arrays.equals(before, value)) {
      return;
    }
    if (before != null) {
      charge(before);
    }
    if (value == null) {
      rows.delete(table, key);
    } else {
      rows.put(table, key, value);
    }
    boolean isSlice = CopyOnWriteRows.isSlice(table, key);
    if (!isSlice && table != Table.OBJECT && table != Table.OBJECT_VERSION) {
      return;
    }
    if (value != null) {
      retain(isSlice, key, value);
    }
    if (before != null) {
      release(isSlice, before);
    }
  }

  private void retain(boolean isSlice, byte[] key, byte[] row) {
    if (isSlice) {
      long volume = ByteBuffer.wrap(key).getLong();
      // A pack of small objects has no owner.
      extentOf(row)
          .ifPresent(id ->
              ExtentReferences.retainRestored(
                  context, id, SmallObjects.isPseudoVolume(volume) ? 0 : volume));
    } else {
      StandbyBucket.retain(context, row);
    }
  }

  private void release(boolean isSlice, byte[] row) {
    if (isSlice) {
      extentOf(row).ifPresent(id -> ExtentReferences.release(context, id));
    } else {
      StandbyBucket.release(context, row);
    }
  }

  private static Optional<ExtentId> extentOf(byte[] row) {
    Slice slice = StandbyState.parse(Slice.parser(), row);
    return slice.hasExtent()
        ? Optional.of(ExtentId.of(slice.getExtent().getExtentId()))
        : Optional.empty();
  }

  /** Frees what only the job refers to. Parts come first, because they hold extents. */
  private boolean freeUnused() {
    if (Parts.hasSweepBacklog(rows)) {
      Parts.sweep(context);
      return false;
    }
    if (!record.getIsInSecondPass()) {
      record.setIsInSecondPass(
          removeMappings(
              RestoreJobs.Mapping.PARTS,
              id -> StandbyBucket.releaseIfUnused(rows, ByteBuffer.wrap(id).getLong())));
      return false;
    }
    return removeMappings(RestoreJobs.Mapping.EXTENT, id -> releaseIfUnused(ExtentId.of(id)));
  }

  private boolean releaseIfUnused(ExtentId id) {
    boolean isUnused = requireNonNull(ObjectQueries.extent(rows, id)).getReferences() == 1;
    if (isUnused) {
      ExtentReferences.release(context, id);
    }
    return isUnused;
  }

  private boolean removeMappings(RestoreJobs.Mapping mapping, Predicate<byte[]> isReleased) {
    long job = record.getStatus().getJob();
    byte[] from =
        record.getPosition().isEmpty()
            ? mapping.key(job, new byte[0])
            : record.getPosition().toByteArray();
    try (Cursor cursor = rows.scan(Table.RESTORE, from, mapping.key(job + 1, new byte[0]))) {
      while (cursor.next()) {
        if (budget-- <= 0) {
          record.setPosition(ByteString.copyFrom(cursor.key()));
          return false;
        }
        if (isReleased.test(cursor.value())) {
          rows.delete(Table.RESTORE, cursor.key());
        }
      }
    }
    record.clearPosition();
    return true;
  }

  private void charge(byte[] row) {
    budget -= 1 + row.length / BYTES_PER_ROW;
  }
}
