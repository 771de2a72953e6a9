package dev.trivet.localio;

import static java.util.Objects.requireNonNull;

import dev.trivet.parallel.Background;
import java.io.Closeable;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Syncs a large file in the background while it is written, so that the disk does not wait for the
 * last byte. Confined to one thread.
 */
public final class EarlySync implements Closeable {
  private static final long STEP_BYTES = 16 << 20;

  private final FileChannel file;
  private long unsyncedBytes;
  private @Nullable Background<Boolean> running;

  public EarlySync(FileChannel file) {
    this.file = file;
  }

  /** Appends to the file, and counts the bytes. */
  public OutputStream stream() {
    return new FilterOutputStream(Channels.newOutputStream(file)) {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        out.write(bytes, offset, length);
        wrote(length);
      }

      @Override
      public void close() {
        // The file's owner syncs and closes it.
      }
    };
  }

  public void wrote(long bytes) throws IOException {
    unsyncedBytes += bytes;
    if (unsyncedBytes >= STEP_BYTES && (running == null || running.result().isDone())) {
      awaitRunning();
      unsyncedBytes = 0;
      running =
          new Background<>(
              CompletableFuture.supplyAsync(
                  this::sync, task -> Thread.ofPlatform().daemon().name("early-sync").start(task)));
    }
  }

  private boolean sync() {
    try {
      file.force(false);
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The kernel reports a failure only once, so the final sync would not. */
  private void awaitRunning() throws IOException {
    Background<Boolean> last = running;
    running = null;
    try {
      if (last != null) {
        var _ = last.await();
      }
    } catch (UncheckedIOException e) {
      throw requireNonNull(e.getCause());
    }
  }

  @Override
  public void close() throws IOException {
    awaitRunning();
  }
}
