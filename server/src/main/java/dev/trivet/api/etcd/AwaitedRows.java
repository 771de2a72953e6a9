package dev.trivet.api.etcd;

import dev.trivet.errors.ErrorCode;
import dev.trivet.store.Cursor;
import dev.trivet.store.ForwardingCursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import io.grpc.Context;
import org.jspecify.annotations.Nullable;

/**
 * Rows whose scans stop soon after the caller cancels, so that an abandoned count of millions of
 * keys does not hold a CPU and the view. Scans also yield to other calls: virtual threads are not
 * preempted, and there are only as many carrier threads as processors.
 */
final class AwaitedRows implements Rows {
  /** The number of rows between cancellation checks and yields. */
  private static final int STEPS_AT_ONCE = 1_024;

  private final Rows rows;
  private final Context caller;

  AwaitedRows(Rows rows, Context caller) {
    this.rows = rows;
    this.caller = caller;
  }

  @Override
  public byte @Nullable [] get(Table table, byte[] key) {
    return rows.get(table, key);
  }

  @Override
  public Cursor scan(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    return new Walk(rows.scan(table, fromInclusive, toExclusive));
  }

  @Override
  public Cursor scanBackward(Table table, byte[] fromInclusive, byte @Nullable [] toExclusive) {
    return new Walk(rows.scanBackward(table, fromInclusive, toExclusive));
  }

  private final class Walk extends ForwardingCursor {
    private int steps;

    Walk(Cursor cursor) {
      super(cursor);
    }

    @Override
    @SuppressWarnings("ThreadPriorityCheck") // The only way to release a carrier.
    public boolean next() {
      steps++;
      if (steps == STEPS_AT_ONCE) {
        steps = 0;
        if (caller.isCancelled()) {
          throw ErrorCode.DEADLINE_EXCEEDED.exception("the client cancelled the request");
        }
        Thread.yield();
      }
      return super.next();
    }
  }
}
