package dev.trivet.layout;

import dev.trivet.store.ReadView;
import dev.trivet.store.Rows;
import dev.trivet.store.Store;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Limits how often {@link PartitionSizes} are sampled. Thread-safe. */
public final class SizeCache implements Supplier<PartitionSizes> {
  /**
   * A sample is used for this many times as long as it took, which keeps the cost at 0.5 % of a
   * core.
   */
  private static final int REUSE_FACTOR = 200;

  private static final long MAX_AGE_NANOS = Duration.ofSeconds(15).toNanos();

  private final Store store;
  private final LongSupplier nanoTime;
  private @Nullable PartitionSizes sizes;
  private long expiresNanos;

  public SizeCache(Store store, LongSupplier nanoTime) {
    this.store = store;
    this.nanoTime = nanoTime;
  }

  @Override
  public PartitionSizes get() {
    try (ReadView view = store.view()) {
      return in(view);
    }
  }

  /** For a caller with an open view. A second view would block the installation of a snapshot. */
  public synchronized PartitionSizes in(Rows rows) {
    long began = nanoTime.getAsLong();
    if (sizes == null || began - expiresNanos >= 0) {
      sizes = PartitionSizes.in(rows);
      expiresNanos = began + Math.min(MAX_AGE_NANOS, REUSE_FACTOR * (nanoTime.getAsLong() - began));
    }
    return sizes;
  }
}
