package dev.trivet.replicate.snapshot;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a snapshot that would fill this node's disk, before any of it is written. A snapshot may
 * use the disk's reserve: it replaces the old store, and a full node learns of deletions only by
 * catching up. Thread-safe.
 */
public final class SnapshotSpaceCheck {
  /** For opening the new store, and for the log that follows. */
  private static final long MARGIN_BYTES = 32L << 20;

  /** A leader retries more often than this for as long as the snapshot is needed. */
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private record Shortfall(long bytes, long nanos) {}

  private volatile @Nullable Shortfall last;

  /** Throws unless a snapshot of this size fits. */
  void require(long snapshotBytes, long freeBytes) throws IOException {
    long lacking = snapshotBytes + MARGIN_BYTES - freeBytes;
    last = lacking > 0 ? new Shortfall(lacking, System.nanoTime()) : null;
    if (lacking > 0) {
      throw new IOException(
          "No space left on device: the snapshot needs %d bytes, and %d are free"
              .formatted(snapshotBytes + MARGIN_BYTES, freeBytes));
    }
  }

  /** How many bytes were lacking for a snapshot that was just offered; 0 if none was rejected. */
  public long shortfallBytes() {
    Shortfall known = last;
    return known != null && System.nanoTime() - known.nanos() < REPORT_NANOS ? known.bytes() : 0;
  }
}
