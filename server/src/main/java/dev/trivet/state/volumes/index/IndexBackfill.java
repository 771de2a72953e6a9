package dev.trivet.state.volumes.index;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.Counter;
import dev.trivet.state.objects.SmallObjects;
import dev.trivet.state.volumes.layers.StepBudget;
import dev.trivet.store.Batch;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the rows that were written below feature level 7, in bounded steps. It then marks the
 * small objects of that time for packing.
 *
 * <p>Invariant: while the backfill has a position, exactly the rows before it are indexed.
 *
 * <p>The leader takes steps of 1,000 rows. Until they end, the cleaner waits, and a snapshot's
 * deletion reads all saved rows of its volume.
 */
public final class IndexBackfill {
  private static final byte[] POSITION = "space-backfill".getBytes(US_ASCII);
  private static final byte[] START = {};

  /** The order is part of the stored format. */
  private static final List<Table> TABLES =
      List.of(Table.SLICE, Table.SAVED_ROW, Table.OBJECT, Table.OBJECT_VERSION);

  private IndexBackfill() {}

  /**
   * Whether a step has work. From level 10 on, a space alarm does not stop it, because the cleaner
   * needs the index to free space.
   */
  public static boolean hasBacklog(Rows rows) {
    return position(rows) != null
        && (Counter.SPACE_ALARMS.in(rows) == 0
            || FeatureLevel.in(rows) >= FeatureLevel.VERSION_0_7);
  }

  /**
   * Indexes up to this many rows. It must precede the command's own changes of indexed rows, which
   * would otherwise be counted twice.
   */
  public static void step(Batch rows, int limit) {
    byte[] position = position(rows);
    if (position == null || !hasBacklog(rows)) {
      return;
    }
    IndexWriter writer = new IndexWriter(rows);
    byte[] next = index(rows, writer, position, new StepBudget(limit));
    writer.finish();
    if (next == null) {
      rows.delete(Table.META, POSITION);
    } else {
      rows.put(Table.META, POSITION, next);
    }
  }

  /** A cluster without data needs no backfill. */
  static void start(Batch rows) {
    for (Table table : TABLES) {
      try (Cursor cursor = rows.scan(table, START, null)) {
        if (cursor.next()) {
          rows.put(Table.META, POSITION, positionOf(table, START));
          return;
        }
      }
    }
  }

  /** Null unless a backfill is in progress. */
  static byte @Nullable [] position(Rows rows) {
    return rows.get(Table.META, POSITION);
  }

  static byte[] positionOf(Table table, byte[] key) {
    return ByteBuffer.allocate(1 + key.length).put((byte) TABLES.indexOf(table)).put(key).array();
  }

  static boolean hasPassed(byte @Nullable [] backfill, byte[] row) {
    return backfill == null || Arrays.compareUnsigned(row, backfill) < 0;
  }

  /** Returns where to continue; null at the end. */
  private static byte @Nullable [] index(
      Batch rows, IndexWriter writer, byte[] position, StepBudget budget) {
    byte[] from = Arrays.copyOfRange(position, 1, position.length);
    for (Table table : TABLES.subList(position[0], TABLES.size())) {
      try (Cursor cursor = rows.scan(table, from, null)) {
        while (cursor.next()) {
          if (budget.isSpent()) {
            return positionOf(table, cursor.key());
          }
          byte[] value = cursor.value();
          if (IndexedRow.TABLES.contains(table)) {
            writer.change(IndexedRow.ABSENT, IndexedRow.of(table, cursor.key(), value));
          } else {
            SmallObjects.markStored(rows, cursor.key(), value);
          }
          budget.spend(value.length);
        }
      }
      from = START;
    }
    return null;
  }
}
