package dev.trivet.api.scrub;

import dev.trivet.store.Cursor;
import dev.trivet.store.ForwardingCursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import dev.trivet.store.Table;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Rows for a long scan in the background. While clients commit, its thread rests as long as it has
 * worked. It gives up when it is interrupted or the store is about to be replaced or closed.
 * Confined to one thread.
 */
final class PacedRows implements Rows {
  private static final long WORK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** The longest rest, so that a stall of the process is not doubled. */
  private static final long MAX_REST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Rows rows;
  private final Store store;
  private final BooleanSupplier isServingCommits;
  private long workingSince = System.nanoTime();

  PacedRows(Rows rows, Store store, BooleanSupplier isServingCommits) {
    this.isServingCommits = isServingCommits;
    this.rows = rows;
    this.store = store;
  }

  @Override
  public byte @Nullable [] get(Table table, byte[] key) {
    pace();
    return rows.get(table, key);
  }

  @Override
  public Cursor scan(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    return new PacedCursor(rows.scan(table, fromInclusive, toExclusive));
  }

  @Override
  public Cursor scanBackward(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    return new PacedCursor(rows.scanBackward(table, fromInclusive, toExclusive));
  }

  private void pace() {
    long worked = System.nanoTime() - workingSince;
    if (worked < WORK_NANOS) {
      return;
    }
    if (store.isWaitingForViews()) {
      throw new CancellationException("the node received a snapshot of the store");
    }
    try {
      // Even a sleep of no time reports an interrupt.
      Thread.sleep(
          Duration.ofNanos(isServingCommits.getAsBoolean() ? Math.min(worked, MAX_REST_NANOS) : 0));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new CancellationException("the node stopped");
    }
    workingSince = System.nanoTime();
  }

  private final class PacedCursor extends ForwardingCursor {

    PacedCursor(Cursor cursor) {
      super(cursor);
    }

    @Override
    public boolean next() {
      pace();
      return super.next();
    }
  }
}
