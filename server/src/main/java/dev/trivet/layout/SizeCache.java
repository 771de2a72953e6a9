package dev.trivet.layout;

import dev.trivet.store.ReadView;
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
  public synchronized PartitionSizes get() {
    long began = nanoTime.getAsLong();
    if (sizes == null || began - expiresNanos >= 0) {
      try (ReadView view = store.view()) {
        sizes = PartitionSizes.in(view);
      }
      expiresNanos = began + Math.min(MAX_AGE_NANOS, REUSE_FACTOR * (nanoTime.getAsLong() - began));
    }
    return sizes;
  }
}
