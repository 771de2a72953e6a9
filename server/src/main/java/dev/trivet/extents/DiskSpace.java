package dev.trivet.extents;

import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.io.InodeGauge;
import dev.trivet.extents.io.Inodes;
import dev.trivet.extents.placement.ExtentCapacity;
import java.io.File;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The free space of a node's disk and its three thresholds. From the lowest up:
 *
 * <ol>
 *   <li>the reserve, below which writes of keys are rejected;
 *   <li>the hard limit, below which other extents and writes to volumes are rejected;
 *   <li>the soft limit, below which blobs, new volumes and new buckets are rejected, and mounts
 *       stop accepting data. What they have accepted may go down to half of the reserve.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class DiskSpace {
  /** A disk that cannot be measured, and so has no limits. */
  public static final DiskSpace UNKNOWN = new DiskSpace(() -> new Usage(0, 0, 0));

  /**
   * For keys, the Raft log and rows that are not flushed yet, once extents have filled the disk.
   */
  private static final long KEY_MARGIN_BYTES = 64L << 20;

  private static final long WRITE_BACK_MARGIN_BYTES = 128L << 20;

  /** What the cleaner leaves for the Raft log, however small the reserve is. */
  private static final long MIN_FREE_BYTES = 32L << 20;

  /** Room for two extents of the largest size. */
  private static final long LOW_BYTES = 2 * ExtentFormat.MAX_PAYLOAD_BYTES;

  /** A measurement is reused for this long, or until extents have taken {@link #REUSE_BYTES}. */
  private static final long REUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final long REUSE_BYTES = 8L << 20;

  /** Closer to the soft limit than this, the disk is measured for every call. */
  private static final long AMPLE_BYTES = 512L << 20;

  private final Supplier<Usage> gauge;

  /** Null if measurements are never reused. */
  private final @Nullable LongSupplier nanoTime;

  private volatile @Nullable Measurement last;

  private record Measurement(Usage usage, long nanos, AtomicLong takenBytes) {
    boolean isReusableAt(long nowNanos) {
      return nowNanos - nanos < REUSE_NANOS
          && takenBytes.get() < REUSE_BYTES
          && usage.aboveSoftLimit() > AMPLE_BYTES;
    }
  }

  /**
   * One measurement.
   *
   * @param totalBytes 0 if the disk could not be measured
   */
  public record Usage(long totalBytes, long freeBytes, long reserveBytes, Inodes inodes) {
    public Usage(long totalBytes, long freeBytes, long reserveBytes) {
      this(totalBytes, freeBytes, reserveBytes, Inodes.UNLIMITED);
    }

    /** The same disk, with no more free bytes than these inodes allow. */
    public Usage limitedBy(Inodes measured) {
      if (totalBytes == 0) {
        return this;
      }
      long allowed =
          measured.asFreeBytes(freeBytes - aboveHardLimit(), freeBytes - aboveSoftLimit());
      return new Usage(totalBytes, Math.min(freeBytes, allowed), reserveBytes, measured);
    }

    /** Negative below the limit. */
    public long aboveHardLimit() {
      if (totalBytes == 0) {
        return Long.MAX_VALUE;
      }
      // No disk is larger; the cap prevents an overflow.
      long reserve = Math.min(reserveBytes, Long.MAX_VALUE / 2);
      // The alarm for keys ends a tenth above the reserve, which must be below this limit.
      return freeBytes - reserve - Math.max(KEY_MARGIN_BYTES, reserve / 8);
    }

    /** Negative below the limit. */
    public long aboveSoftLimit() {
      return aboveHardLimit() - WRITE_BACK_MARGIN_BYTES;
    }

    /** How far below the hard limit the data may go that mounts have accepted. */
    public long reserveRoom() {
      return totalBytes == 0 ? 0 : Math.max(0, freeBytes - aboveHardLimit() - floor());
    }

    private long floor() {
      return Math.max(reserveBytes / 2, MIN_FREE_BYTES);
    }

    public ExtentCapacity room() {
      return new ExtentCapacity(totalBytes, aboveSoftLimit(), aboveHardLimit());
    }

    /** Whether the soft limit is close enough that deleted extents should be freed early. */
    boolean isLow() {
      return aboveSoftLimit() < Math.max(LOW_BYTES, totalBytes / 10);
    }

    /** Whether writers have stopped at the soft limit, or are about to. */
    public boolean isNearlyFull() {
      return room().isNearlyFull();
    }
  }

  /**
   * @param gauge is called for every write, so it must be fast
   */
  public DiskSpace(Supplier<Usage> gauge) {
    this(gauge, null);
  }

  DiskSpace(Supplier<Usage> gauge, @Nullable LongSupplier nanoTime) {
    this.gauge = gauge;
    this.nanoTime = nanoTime;
  }

  /** The file system that holds a directory. */
  public static DiskSpace of(Path directory, long reserveBytes) {
    File file = directory.toFile();
    InodeGauge inodes = new InodeGauge(directory);
    return new DiskSpace(
        () -> {
          long free = file.getUsableSpace();
          return new Usage(file.getTotalSpace(), free, reserveBytes).limitedBy(inodes.measure());
        },
        System::nanoTime);
  }

  /** Measures the disk, unless it had ample space a moment ago. */
  public Usage usage() {
    return measurement().usage();
  }

  /** The same measurement, relative to the limits. */
  public ExtentCapacity room() {
    return usage().room();
  }

  private Measurement measurement() {
    long now = nanoTime == null ? 0 : nanoTime.getAsLong();
    Measurement measurement = last;
    if (measurement == null || nanoTime == null || !measurement.isReusableAt(now)) {
      measurement = new Measurement(gauge.get(), now, new AtomicLong());
      last = measurement;
    }
    return measurement;
  }

  /** Throws {@code NO_SPACE} unless this many bytes fit above the hard limit. */
  void requireRoom(long bytes) {
    requireRoom(bytes, false);
  }

  /** The same; with {@code mayUseReserve} the limit is half of the reserve. */
  void requireRoom(long bytes, boolean mayUseReserve) {
    Measurement measurement = measurement();
    measurement.takenBytes().addAndGet(bytes);
    Usage usage = measurement.usage();
    boolean fitsInReserve = mayUseReserve && usage.freeBytes() - bytes >= usage.floor();
    if (usage.aboveHardLimit() < bytes && !fitsInReserve) {
      throw ErrorCode.NO_SPACE.exception(
          "the disk has "
              + (usage.inodes().areScarce()
                  ? usage.inodes().free() + " inodes"
                  : usage.freeBytes() + " bytes")
              + " free, which are reserved for keys and the log");
    }
  }
}
