package dev.trivet.state.volumes.index;

import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.store.Batch;
import dev.trivet.store.Table;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the index in step with a batch. Every batch that changes slices or saved rows needs one.
 * Only a command's net change of a row reaches the index, so overwriting an inline page again costs
 * nothing there, and neither does a command that is rolled back.
 *
 * <p>The index's keys are written without a look-up, and live bytes are counted in the extent's own
 * row.
 */
public final class IndexUpdater {
  private final Batch rows;

  /** By position. It holds no data, and only the rows of one command. */
  private final Map<byte[], RowChange> changes = new TreeMap<>(Arrays::compareUnsigned);

  private boolean isEnabled;

  private static final class RowChange {
    final IndexedRow before;
    IndexedRow now = IndexedRow.ABSENT;

    RowChange(IndexedRow before) {
      this.before = before;
    }
  }

  private IndexUpdater(Batch rows) {
    this.rows = rows;
  }

  /** Starts to observe a batch, if the feature level has an index. */
  public static IndexUpdater of(Batch rows) {
    IndexUpdater updater = new IndexUpdater(rows);
    updater.maybeEnable();
    return updater;
  }

  /** Call after a command that may have raised the feature level. */
  public void levelChanged() {
    if (!isEnabled) {
      maybeEnable();
      if (isEnabled) {
        IndexBackfill.start(rows);
      }
    }
  }

  /** Updates the index. Call after each command, once it cannot be rolled back. */
  public void flush() {
    if (changes.isEmpty()) {
      return;
    }
    byte[] backfill = IndexBackfill.position(rows);
    IndexWriter writer = new IndexWriter(rows);
    changes.forEach((position, change) -> {
      if (IndexBackfill.hasPassed(backfill, position)) {
        writer.change(change.before, change.now);
      }
    });
    changes.clear();
    writer.finish();
  }

  private void maybeEnable() {
    isEnabled = FeatureLevel.in(rows) >= FeatureLevel.LARGE_DATA;
    if (isEnabled) {
      rows.observe(this::written);
    }
  }

  private void written(Table table, byte[] key, byte @Nullable [] before, byte @Nullable [] now) {
    if (IndexedRow.TABLES.contains(table)) {
      RowChange change =
          changes.computeIfAbsent(
              IndexBackfill.positionOf(table, key),
              _ -> new RowChange(IndexedRow.of(table, key, before)));
      change.now = IndexedRow.of(table, key, now);
    }
  }
}
