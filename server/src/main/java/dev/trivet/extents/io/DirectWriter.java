package dev.trivet.extents.io;

import dev.trivet.peer.frames.BufferQuota;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes aligned buffers to a file with {@code O_DIRECT}, where the file system allows it.
 * Allocating and writing back cached pages costs more CPU time than all else that a replica does
 * with the bytes. Nothing is durable before the caller syncs the file.
 *
 * <p>A replica writes one chunk of 1 MiB while the next arrives in its socket, and syncs in the
 * background every 8 MiB. Extents under 1 MiB and chunks on the heap use the page cache.
 *
 * <p>Used by one thread at a time.
 */
public final class DirectWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DirectWriter.class);

  private final Path path;
  private final FileChannel cached;

  /** Opened by the first write. */
  private @Nullable FileChannel direct;

  private boolean isUnsupported;

  /**
   * Opens nothing yet.
   *
   * @param cached the file at {@code path}; the caller syncs and closes it
   */
  public DirectWriter(Path path, FileChannel cached) {
    this.path = path;
    this.cached = cached;
  }

  /** Whether {@link #write} can take these bytes at a file offset. */
  public static boolean isAligned(ByteBuffer bytes, long offset) {
    return bytes.isDirect()
        && bytes.alignmentOffset(bytes.position(), BufferQuota.ALIGNMENT) == 0
        && bytes.remaining() % BufferQuota.ALIGNMENT == 0
        && offset % BufferQuota.ALIGNMENT == 0;
  }

  /** Writes {@link #isAligned aligned} bytes. Their position does not change. */
  public void write(ByteBuffer bytes, long offset) throws IOException {
    if (direct != null) {
      writeFully(direct, bytes, offset);
    } else if (isUnsupported || !tryDirect(bytes, offset)) {
      writeCached(bytes, offset);
    }
  }

  /** Writes any bytes through the page cache. Their position does not change. */
  public void writeCached(ByteBuffer bytes, long offset) throws IOException {
    writeFully(cached, bytes, offset);
  }

  @Override
  public void close() throws IOException {
    FileChannel open = direct;
    direct = null;
    if (open != null) {
      open.close();
    }
  }

  /** A file system may reject the option, or only the alignment of a write. */
  private boolean tryDirect(ByteBuffer bytes, long offset) throws IOException {
    try {
      direct = FileChannel.open(path, StandardOpenOption.WRITE, directOption());
      writeFully(direct, bytes, offset);
      return true;
    } catch (IOException | UnsupportedOperationException | ReflectiveOperationException e) {
      LOG.debug("writing {} through the page cache", path, e);
      isUnsupported = true;
      close();
      return false;
    }
  }

  /** The JDK exports this constant, but naming it causes a warning that cannot be suppressed. */
  private static OpenOption directOption() throws ReflectiveOperationException {
    return (OpenOption)
        Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
  }

  private static void writeFully(FileChannel channel, ByteBuffer bytes, long offset)
      throws IOException {
    ByteBuffer rest = bytes.slice();
    while (rest.hasRemaining()) {
      channel.write(rest, offset + rest.position());
    }
  }
}
