package dev.trivet.files.data;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.common.BoundedMap;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongUnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prefetches the stored content of files that are read sequentially.
 *
 * <p>The window grows with the bytes read in sequence, up to {@link #MAX_WINDOW_BYTES}. Prefetched
 * chunks are valid only for the content version that was current before they were requested. A
 * chunk is freed when it has been read, when its file changes, or after {@link #LIFETIME}, so
 * nothing needs closing. Without memory, or after a failure, reads go to the source. Thread-safe.
 */
final class ReadAhead {
  private static final Logger LOG = LoggerFactory.getLogger(ReadAhead.class);

  static final int CHUNK_BYTES = 1 << 20;
  static final int MAX_WINDOW_BYTES = 8 << 20;

  /** A shorter run is more likely a few adjacent pages than a scan. */
  private static final int MIN_RUN_BYTES = 512 << 10;

  /** The kernel's requests may arrive out of order by this many. */
  private static final int REORDERED_REQUESTS = 4;

  private static final int MAX_FILES = 64;
  private static final Duration LIFETIME = Duration.ofSeconds(5);

  /** Reads stored content. */
  interface Source {
    /**
     * Fills the buffer from its position, which it does not move.
     *
     * @return the number of bytes; fewer than fit at the end of the file
     */
    int read(long inode, long offset, ByteBuffer target);
  }

  private final Source source;
  private final LongUnaryOperator versions;
  private final BufferPool memory;
  private final Executor executor;

  /** By inode, least recently read first. The monitor also guards their fields. */
  @GuardedBy("this") private final SequencedMap<Long, Scan> scans = new BoundedMap<>(MAX_FILES, Scan::reset);

  /**
   * @param versions the content version of an inode
   * @param memory of buffers of {@link #CHUNK_BYTES}
   */
  ReadAhead(Source source, LongUnaryOperator versions, BufferPool memory, Executor executor) {
    this.source = source;
    this.versions = versions;
    this.memory = memory;
    this.executor = executor;
  }

  /**
   * How many chunks a process with this heap can afford. Its direct memory is three quarters of its
   * heap, and a chunk in flight also occupies gRPC's buffers, before and after decryption. When
   * direct memory runs out, the network threads sleep and session renewals time out.
   */
  static int chunksFor(long heapBytes) {
    return Math.clamp((heapBytes - (64 << 20)) / (6L * CHUNK_BYTES), 4, 32);
  }

  /** As {@link Source#read}. */
  int read(long inode, long offset, ByteBuffer target) {
    List<Chunk> chunks = plan(inode, offset, target.remaining());
    int filled = 0;
    for (Chunk chunk : chunks) {
      int count = chunk.copy(offset + filled, rest(target, filled));
      if (count == Chunk.GONE) {
        restart(inode);
        break;
      }
      filled += count;
      if (chunk.isLast) {
        return filled;
      }
    }
    if (filled < target.remaining()) {
      filled += source.read(inode, offset + filled, rest(target, filled));
    }
    return filled;
  }

  private static ByteBuffer rest(ByteBuffer target, int filled) {
    return target.slice(target.position() + filled, target.remaining() - filled);
  }

  /** Extends the window, and returns the consecutive chunks with which the range begins. */
  private synchronized List<Chunk> plan(long inode, long offset, int length) {
    Scan scan = scans.computeIfAbsent(inode, _ -> new Scan());
    scans.putLast(inode, scan);
    long version = versions.applyAsLong(inode);
    long end = offset + length;
    long tolerance = (long) REORDERED_REQUESTS * length;
    if (scan.version != version || Math.abs(offset - scan.readEnd) > tolerance) {
      scan.reset();
      scan.version = version;
      scan.readEnd = offset;
    }
    scan.runBytes += Math.clamp(end - scan.readEnd, 0, length);
    scan.readEnd = Math.max(scan.readEnd, end);
    while (!scan.chunks.isEmpty() && scan.chunks.getFirst().end() + tolerance < offset) {
      scan.chunks.removeFirst().free();
    }
    if (scan.runBytes >= MIN_RUN_BYTES && scan.runBytes > length) {
      extend(inode, scan);
    }
    List<Chunk> covering = new ArrayList<>();
    long at = offset;
    for (Chunk chunk : scan.chunks) {
      if (at < end && chunk.offset <= at && at < chunk.end()) {
        covering.add(chunk);
        at = chunk.end();
      }
    }
    return covering;
  }

  @GuardedBy("this") private void extend(long inode, Scan scan) {
    if (scan.chunks.stream().anyMatch(chunk -> chunk.isLast)) {
      return;
    }
    long next = Math.max(scan.readEnd, scan.chunks.isEmpty() ? 0 : scan.chunks.getLast().end());
    long windowEnd = scan.readEnd + Math.min(2 * scan.runBytes, MAX_WINDOW_BYTES);
    for (; next + CHUNK_BYTES <= windowEnd; next += CHUNK_BYTES) {
      ByteBuffer buffer = memory.take();
      if (buffer == null) {
        return;
      }
      Chunk chunk = new Chunk(next, buffer);
      scan.chunks.add(chunk);
      executor.execute(() -> chunk.fetch(inode));
    }
  }

  private synchronized void restart(long inode) {
    Scan scan = scans.get(inode);
    if (scan != null) {
      scan.reset();
    }
  }

  /** The sequential reading of one file. */
  private static final class Scan {
    /** In ascending order. */
    final Deque<Chunk> chunks = new ArrayDeque<>();

    long version;
    long readEnd;
    long runBytes;

    void reset() {
      chunks.forEach(Chunk::free);
      chunks.clear();
      runBytes = 0;
    }
  }

  /** Holds one buffer of {@link #memory} until it is both fetched and freed. */
  private final class Chunk {
    static final int GONE = -1;

    final long offset;

    /** Whether the file ends in it. */
    volatile boolean isLast;

    private final CompletableFuture<Void> fetched = new CompletableFuture<>();
    private final ByteBuffer buffer;

    @GuardedBy("this") private int consumed;

    @GuardedBy("this") private boolean isFreed;

    Chunk(long offset, ByteBuffer buffer) {
      this.offset = offset;
      this.buffer = buffer;
    }

    long end() {
      return offset + CHUNK_BYTES;
    }

    void fetch(long inode) {
      int length = 0;
      try {
        length = source.read(inode, offset, buffer);
        buffer.limit(length);
        isLast = length < CHUNK_BYTES;
      } catch (RuntimeException e) {
        // The reader repeats the request and gets the error itself.
        LOG.debug("failed to prefetch inode {} at {}", inode, offset, e);
      } finally {
        if (length == 0) {
          release();
        } else {
          var _ = BackgroundThreads.after(LIFETIME, this::free);
        }
        fetched.complete(null);
      }
    }

    /** Waits for the bytes and returns how many it copied, or {@link #GONE}. */
    int copy(long from, ByteBuffer target) {
      fetched.join();
      synchronized (this) {
        if (isFreed) {
          return GONE;
        }
        int start = Math.min((int) (from - offset), buffer.limit());
        int count = Math.min(buffer.limit() - start, target.remaining());
        target.put(target.position(), buffer, start, count);
        consumed += count;
        if (consumed >= buffer.limit()) {
          release();
        }
        return count;
      }
    }

    void free() {
      var _ = fetched.thenRun(this::release);
    }

    private synchronized void release() {
      if (!isFreed) {
        isFreed = true;
        memory.giveBack(buffer);
      }
    }
  }
}
