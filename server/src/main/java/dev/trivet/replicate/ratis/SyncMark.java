package dev.trivet.replicate.ratis;

import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.errors.ErrorCode;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The file {@code synced}: the index of the last entry whose fsync has returned. A power cut can
 * leave any sector of the entries after it blank, even with intact ones behind. Up to it, a blank
 * sector is damage.
 *
 * <p>The index is written after each fsync of the log and before its entries are acknowledged, so
 * it is exact when only the process has died. Its own fsync would delay every commit, so that runs
 * concurrently with the log's next one, whose entries wait for both. After a power cut, the index
 * therefore lacks at most the last fsync that was acknowledged.
 *
 * <p>Invariant: the index on disk is never above the log's last durable entry. It is lowered and
 * synced before Ratis truncates the log.
 *
 * <p>Layout, big-endian: magic (8 bytes), index (8), CRC32C of both (4). Thread-safe.
 */
public final class SyncMark {
  static final String NAME = "synced";

  private static final long MAGIC = 0x5452_4956_5359_4e31L;
  private static final int BYTES = 20;
  private static final long NO_ENTRY = -1;

  private final Path file;
  private final ExecutorService syncs =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("raft-sync-mark").factory());

  /** The fsync of the last index. Confined to Ratis's log thread. */
  private Future<?> lastSync = CompletableFuture.completedFuture(null);

  // Guarded by this object's monitor.
  private long index;
  private @Nullable FileChannel channel;
  private boolean isClosed;

  /** Continues the mark in a directory of log segments. */
  public SyncMark(Path log) throws IOException {
    this.file = log.resolve(NAME);
    this.index = read(log);
  }

  /** The index in a directory; -1 if the file is missing or damaged, which proves nothing. */
  public static long read(Path log) throws IOException {
    Path file = log.resolve(NAME);
    if (!Files.exists(file) || Files.size(file) != BYTES) {
      return NO_ENTRY;
    }
    ByteBuffer stored = ByteBuffer.wrap(Files.readAllBytes(file));
    long found = stored.getLong(Long.BYTES);
    return stored.equals(encode(found)) ? found : NO_ENTRY;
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
    long synced = read(log);
    if (last < synced) {
      throw ErrorCode.DATA_CORRUPT.exception(
          "%s lacks the entries %d to %d%s".formatted(log, last + 1, synced, TornTail.REMEDY));
    }
  }

  /** Durably sets the index of a log that is not running. */
  static void set(Path log, long index) throws IOException {
    try (FileChannel opened = open(log.resolve(NAME))) {
      write(opened, index);
      opened.force(false);
    }
    Directories.sync(log);
  }

  /** The log is durable up to an entry. Called on Ratis's log thread. */
  public void synced(long last) throws IOException {
    try {
      var _ = Uninterruptibles.getUninterruptibly(lastSync);
    } catch (ExecutionException e) {
      throw new IOException("failed to sync " + file, e.getCause());
    }
    note(last);
  }

  private synchronized void note(long last) throws IOException {
    if (isClosed) {
      return;
    }
    index = last;
    if (channel == null) {
      channel = open(file);
    }
    FileChannel written = channel;
    write(written, index);
    lastSync =
        syncs.submit(() -> {
          try {
            written.force(false);
          } catch (ClosedChannelException _) {
            // The node is stopping.
          }
          return null;
        });
  }

  /** Ratis is about to remove the entries after an index. No write of the log is pending. */
  public synchronized void lowerTo(long lastKept) throws IOException {
    if (index > lastKept) {
      index = lastKept;
      // A channel of its own, because an interrupt of this thread would close it.
      try (FileChannel opened = open(file)) {
        write(opened, index);
        opened.force(false);
      }
    }
  }

  /** Leaves the file alone from now on, except that a truncation still lowers the index. */
  public synchronized void close() throws IOException {
    isClosed = true;
    syncs.shutdown();
    if (channel != null) {
      channel.close();
    }
  }

  private static FileChannel open(Path file) throws IOException {
    return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
  }

  private static void write(FileChannel target, long index) throws IOException {
    for (ByteBuffer bytes = encode(index); bytes.hasRemaining(); ) {
      target.write(bytes, bytes.position());
    }
  }

  private static ByteBuffer encode(long index) {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(MAGIC).putLong(index);
    CRC32C checksum = new CRC32C();
    checksum.update(bytes.array(), 0, bytes.position());
    return bytes.putInt((int) checksum.getValue()).flip();
  }
}
