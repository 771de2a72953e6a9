package dev.trivet.extents.io;

import com.google.protobuf.ByteString;
import dev.trivet.extents.io.DiskThreads.Pending;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a new file from its start, in chunks: the disk takes one while the caller fills the next.
 *
 * <p>Full chunks are written with {@code O_DIRECT} where the file system allows it. Allocating and
 * writing back cached pages costs more CPU time than all else that a replica does with the bytes.
 * The rest, and thus all of a small file, goes through the page cache. Nothing is durable before
 * the caller syncs the file.
 *
 * <p>Confined to one thread.
 */
public final class DirectWriter implements AutoCloseable {
  static final int CHUNK_BYTES = 1 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(DirectWriter.class);
  private static final int ALIGNMENT = 4096;

  private final Pool pool;
  private final Path path;
  private final FileChannel cached;
  private ByteBuffer filling;

  /** The file offset of {@code filling}; a multiple of the chunk size. */
  private long offset;

  private Pending writing = Pending.NONE;

  /** Set by the first write, if it could bypass the page cache. */
  private @Nullable FileChannel direct;

  private boolean isClosed;

  /** The memory and threads of a limited number of writers: two chunks each. Thread-safe. */
  public static final class Pool {
    private final Semaphore writers;
    private final DiskThreads threads;
    private final Deque<ByteBuffer> chunks = new ConcurrentLinkedDeque<>();

    public Pool(int maxWriters) {
      this.writers = new Semaphore(maxWriters);
      this.threads = new DiskThreads(maxWriters);
    }

    /**
     * Returns null if all writers are in use.
     *
     * @param channel the empty file at {@code path}; the caller syncs and closes it
     */
    public @Nullable DirectWriter tryOpen(Path path, FileChannel channel) {
      return writers.tryAcquire() ? new DirectWriter(this, path, channel) : null;
    }

    private ByteBuffer takeChunk() {
      ByteBuffer free = chunks.pollFirst();
      return free != null
          ? free.clear()
          : ByteBuffer.allocateDirect(CHUNK_BYTES + ALIGNMENT - 1).alignedSlice(ALIGNMENT);
    }
  }

  private DirectWriter(Pool pool, Path path, FileChannel cached) {
    this.pool = pool;
    this.path = path;
    this.cached = cached;
    this.filling = pool.takeChunk();
  }

  /**
   * Blocks while the disk is a chunk behind.
   *
   * @throws IOException if an earlier chunk could not be written
   */
  public void append(ByteString bytes) throws IOException {
    requireOpen();
    for (int at = 0; at < bytes.size(); ) {
      int step = Math.min(bytes.size() - at, filling.remaining());
      bytes.substring(at, at + step).copyTo(filling);
      at += step;
      if (!filling.hasRemaining()) {
        startWrite();
      }
    }
  }

  /**
   * Writes the rest, leaves the caller's channel at the end of the file, and closes this writer.
   */
  public void finish() throws IOException {
    requireOpen();
    writing.await();
    write(cached, filling.flip(), offset);
    cached.position(offset + filling.limit());
    close();
  }

  /** Waits for a running write, and discards what has not been written. */
  @Override
  public void close() throws IOException {
    if (isClosed) {
      return;
    }
    isClosed = true;
    writing.awaitEnd();
    pool.chunks.addFirst(filling);
    pool.writers.release();
    closeDirect();
  }

  private void startWrite() throws IOException {
    writing.await();
    ByteBuffer chunk = filling.flip();
    long chunkOffset = offset;
    filling = pool.takeChunk();
    offset += CHUNK_BYTES;
    writing = pool.threads.start(() -> writeChunk(chunk, chunkOffset));
  }

  private void writeChunk(ByteBuffer chunk, long chunkOffset) throws IOException {
    try {
      if (chunkOffset > 0 || !tryDirect(chunk)) {
        write(direct != null ? direct : cached, chunk.rewind(), chunkOffset);
      }
    } finally {
      pool.chunks.addFirst(chunk);
    }
  }

  /** A file system may reject the option, or only the alignment of a write. */
  private boolean tryDirect(ByteBuffer firstChunk) throws IOException {
    try {
      direct = FileChannel.open(path, StandardOpenOption.WRITE, directOption());
      write(direct, firstChunk, 0);
      return true;
    } catch (IOException | UnsupportedOperationException | ReflectiveOperationException e) {
      LOG.debug("writing {} through the page cache", path, e);
      closeDirect();
      return false;
    }
  }

  /** The JDK exports this constant, but naming it causes a warning that cannot be suppressed. */
  private static OpenOption directOption() throws ReflectiveOperationException {
    return (OpenOption)
        Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
  }

  private void closeDirect() throws IOException {
    if (direct != null) {
      direct.close();
      direct = null;
    }
  }

  /** After the close, the chunk may belong to another file. */
  private void requireOpen() {
    if (isClosed) {
      throw new IllegalStateException("the writer of " + path + " is closed");
    }
  }

  private static void write(FileChannel channel, ByteBuffer bytes, long offset) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes, offset + bytes.position());
    }
  }
}
