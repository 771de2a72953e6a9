package dev.trivet.replicate.ratis;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The index of the last entry whose fsync has returned. A power cut can leave any sector of the
 * entries after it blank, even with intact ones behind. Up to it, a blank sector is damage.
 *
 * <p>The index is written after each fsync of the log and before its entries are acknowledged, so
 * it is exact when only the process has died. It goes into the open segment, whose next fsync takes
 * it along. After a power cut it therefore lacks at most the last fsync that was acknowledged.
 *
 * <p>It also goes into the file {@code synced}, which is synced when the log is idle, and before
 * the segment loses its mark. That file durably says whether a segment has a mark, so a segment
 * that is missing or too short is noticed even if the file's index is old.
 *
 * <p>Below feature level 11 there is only the file. Its fsync then runs concurrently with the log's
 * next one, whose entries wait for both.
 *
 * <p>Invariant: no index on disk is above the log's last durable entry. Thread-safe.
 */
public final class SyncMark {
  /** The log counts as idle if no entry was synced between two checks. */
  private static final long IDLE_CHECK_MILLIS = 50;

  private final Path log;
  private final BooleanSupplier mayMarkSegments;
  private final ExecutorService syncs =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("raft-sync-mark").factory());
  private final Executor idleChecks =
      CompletableFuture.delayedExecutor(IDLE_CHECK_MILLIS, TimeUnit.MILLISECONDS, syncs);

  /** The fsync for which the next entries wait. Confined to Ratis's log thread. */
  private Future<?> lastSync = CompletableFuture.completedFuture(null);

  private volatile @Nullable IOException failure;

  // Guarded by this object's monitor.
  private long index;
  private @Nullable FileChannel channel;
  private boolean isIdleCheckPending;
  private boolean isClosed;

  /** The segment whose mark the file promises. */
  private @Nullable SegmentChannel marked;

  /**
   * Continues the mark in a directory of log segments, after {@link TornTail} has checked it.
   *
   * @param mayMarkSegments whether the cluster's feature level allows that format
   */
  public SyncMark(Path log, BooleanSupplier mayMarkSegments) throws IOException {
    this.log = log;
    this.mayMarkSegments = mayMarkSegments;
    this.index = MarkFiles.read(log);
  }

  /**
   * Rejects a log whose last segments are missing. {@link TornTail} checks an open one that exists.
   *
   * @param snapshot the index of the last entry in the newest snapshot; -1 if there is none
   * @throws dev.trivet.errors.TrivetException DATA_CORRUPT
   */
  public static void requireSegments(Path log, long snapshot) throws IOException {
    List<Segment> segments = Segment.in(log);
    // The open segment counts as endless.
    long last = segments.isEmpty() ? snapshot : Math.max(snapshot, segments.getLast().lastIndex());
    long synced = MarkFiles.read(log);
    if (last < synced) {
      throw ErrorCode.DATA_CORRUPT.exception(
          "%s lacks the entries %d to %d%s".formatted(log, last + 1, synced, TornTail.REMEDY));
    }
  }

  /** The open segment is durable up to an entry. Called on Ratis's log thread. */
  public void synced(long last, SegmentChannel segment) throws IOException {
    try {
      var _ = Uninterruptibles.getUninterruptibly(lastSync);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e);
    }
    if (failure != null) {
      throw new IOException("failed to sync " + log.resolve(MarkFiles.NAME), failure);
    }
    write(last, segment);
  }

  private synchronized void write(long last, SegmentChannel segment) throws IOException {
    if (isClosed) {
      return;
    }
    index = last;
    if (channel == null) {
      channel = MarkFiles.open(log);
    }
    FileChannel file = channel;
    MarkFiles.writeIndex(file, index);
    if (segment.equals(marked)) {
      segment.writeMark(MarkFiles.encode(index));
      if (!isIdleCheckPending) {
        checkLater(file);
      }
    } else if (mayMarkSegments.getAsBoolean()) {
      segment.addMark(MarkFiles.encode(index), this::withdrawPromise);
      marked = segment;
      MarkFiles.promiseMark(file);
    } else {
      lastSync = syncs.submit(() -> sync(file));
    }
  }

  private void checkLater(FileChannel file) {
    long seen = index;
    isIdleCheckPending = true;
    idleChecks.execute(() -> syncIfIdle(file, seen));
  }

  private void syncIfIdle(FileChannel file, long seen) {
    synchronized (this) {
      isIdleCheckPending = false;
      if (index != seen && !isClosed) {
        checkLater(file);
        return;
      }
    }
    sync(file);
  }

  private void sync(FileChannel file) {
    try {
      file.force(false);
    } catch (ClosedChannelException _) {
      // The node is stopping.
    } catch (IOException e) {
      failure = e;
    }
  }

  /** From now on the file alone has the index, and the segment may lose its mark. */
  private synchronized void withdrawPromise() throws IOException {
    if (marked != null) {
      MarkFiles.store(log, index);
      marked = null;
    }
  }

  /**
   * Ratis is about to remove the entries after an index. No write of the log is pending. It first
   * closes the open segment, which removes the mark there.
   */
  public synchronized void lowerTo(long lastKept) throws IOException {
    if (index > lastKept) {
      index = lastKept;
      MarkFiles.store(log, index);
      marked = null;
    }
  }

  /** Writes no further index, except that a truncation still lowers it. */
  public synchronized void close() throws IOException {
    isClosed = true;
    syncs.shutdown();
    if (channel != null) {
      channel.close();
    }
  }
}
