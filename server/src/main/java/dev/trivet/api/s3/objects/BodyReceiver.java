package dev.trivet.api.s3.objects;

import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.api.blobs.ContentUpload;
import dev.trivet.api.s3.call.S3Call;
import dev.trivet.api.s3.call.Transfers;
import dev.trivet.api.s3.call.Transfers.Kind;
import dev.trivet.api.s3.call.Transfers.Permit;
import dev.trivet.api.s3.errors.S3Error;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.io.DiskThreads;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Moves request bodies into the extent store without letting slow clients occupy it.
 *
 * <p>A node has few upload slots, and each takes megabytes of buffers on every node. So only a few
 * fast bodies are streamed directly. Any other is spooled to an unlinked file, and each segment of
 * it then takes a slot only for as long as the disks need. Thread-safe.
 */
public final class BodyReceiver {
  /** S3's limit for one PUT or part. */
  static final long MAX_BYTES = 5L << 30;

  // Together they leave a quarter of the node's slots to gRPC uploads.
  private static final int MAX_DIRECT = 12;
  private static final int MAX_FLUSHING = 6;

  private static final int DIRECT_PIECE_BYTES = 256 << 10;
  private static final int SEGMENT_BYTES = 32 << 20;

  /** A client that takes longer for a piece is slow. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Path spoolDirectory;
  private final Transfers transfers;
  private final Semaphore direct = new Semaphore(MAX_DIRECT);
  private final Semaphore flushing = new Semaphore(MAX_FLUSHING, true);
  private final DiskThreads spoolThreads = new DiskThreads(MAX_FLUSHING);

  /**
   * @param spoolDirectory on the node's data disk
   */
  public BodyReceiver(Path spoolDirectory, Transfers transfers) {
    this.spoolDirectory = spoolDirectory;
    this.transfers = transfers;
  }

  /** Returns the announced size of an object's or part's body; -1 if it is sent in HTTP chunks. */
  static long requireLength(S3Call call) {
    long length = call.bodyLength();
    if (length == 0
        && call.headers().get("content-length") == null
        && call.headers().get("transfer-encoding") == null) {
      throw S3Error.MISSING_CONTENT_LENGTH.exception();
    }
    requireAllowed(length, MAX_BYTES);
    return length;
  }

  /**
   * Reads a body to its end into the upload, which holds no slot afterwards.
   *
   * @param length the announced size, or -1
   */
  void receive(InputStream body, long length, long maxBytes, ContentUpload upload) {
    boolean isSmall = length >= 0 && length <= Transfers.SMALL_BYTES;
    try (Permit _ = transfers.acquire(isSmall ? Kind.SMALL_UPLOAD : Kind.LARGE_UPLOAD)) {
      // One byte more, so that the first read finds the end of a small body.
      byte[] buffer = new byte[(isSmall ? (int) length : Transfers.SMALL_BYTES) + 1];
      long startNanos = System.nanoTime();
      int count = read(body, buffer);
      ByteBuffer first = ByteBuffer.wrap(buffer, 0, count);
      requireAllowed(count, maxBytes);
      if (count < buffer.length) {
        writeSmall(first, upload);
      } else if (System.nanoTime() - startNanos > SLOW_NANOS || !direct.tryAcquire()) {
        spool(body, buffer, count, maxBytes, upload);
      } else if (!stream(body, first, maxBytes, upload)) {
        spool(body, buffer, 0, maxBytes, upload);
      }
    }
  }

  private void writeSmall(ByteBuffer bytes, ContentUpload upload) {
    if (upload.staysInline(bytes.remaining())) {
      upload.write(bytes);
      return;
    }
    try (Permit _ = awaitFlushing()) {
      upload.write(bytes);
      upload.endExtent();
    }
  }

  /**
   * Releases a permit of {@code direct}. Returns false if it stopped because the client is slow.
   */
  private boolean stream(InputStream body, ByteBuffer first, long maxBytes, ContentUpload upload) {
    try {
      upload.write(first);
      while (true) {
        // A new array each time, because the replicas' queues keep it.
        byte[] piece = new byte[DIRECT_PIECE_BYTES];
        long startNanos = System.nanoTime();
        int count = read(body, piece);
        boolean isSlow = System.nanoTime() - startNanos > SLOW_NANOS;
        requireAllowed(upload.sizeBytes() + count, maxBytes);
        upload.write(UnsafeByteOperations.unsafeWrap(piece, 0, count));
        if (count < piece.length || isSlow) {
          upload.endExtent();
          return count < piece.length;
        }
      }
    } finally {
      direct.release();
    }
  }

  /**
   * @param unstored how many bytes at the start of {@code bytes} have been read but not stored
   */
  private void spool(
      InputStream body, byte[] bytes, int unstored, long maxBytes, ContentUpload upload) {
    ByteBuffer buffer = ByteBuffer.wrap(bytes, 0, unstored);
    // Linux unlinks it right after opening, so a crash leaves nothing behind.
    try (FileChannel file =
        spoolThreads.call(() ->
            FileChannel.open(
                spoolDirectory.resolve("upload-" + UUID.randomUUID()),
                StandardOpenOption.CREATE_NEW,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE))) {
      long spooled = 0;
      do {
        spooled += buffer.remaining();
        requireAllowed(upload.sizeBytes() + spooled, maxBytes);
        upload.requireSpace();
        while (buffer.hasRemaining()) {
          var _ = spoolThreads.call(() -> file.write(buffer));
        }
        if (spooled >= SEGMENT_BYTES) {
          flush(file, buffer, upload);
          spooled = 0;
        }
        buffer.clear().limit(read(body, bytes));
      } while (buffer.hasRemaining());
      flush(file, buffer, upload);
    } catch (IOException e) {
      upload.requireSpace();
      throw S3Error.SERVICE_UNAVAILABLE.exception(
          "Failed to buffer the upload on the node's disk: " + e.getClass().getSimpleName());
    }
  }

  private void flush(FileChannel file, ByteBuffer buffer, ContentUpload upload) throws IOException {
    try (Permit _ = awaitFlushing()) {
      file.position(0);
      while (spoolThreads.call(() -> file.read(buffer.clear())) >= 0) {
        upload.write(buffer.flip());
      }
      upload.endExtent();
    }
    spoolThreads.run(() -> file.truncate(0));
  }

  /** Needs no timeout: the holders depend only on disks and peers, which have their own. */
  private Permit awaitFlushing() {
    try {
      flushing.acquire();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw ErrorCode.STOPPING.exception();
    }
    return flushing::release;
  }

  /** Fills the buffer; returns less only at the verified end of the body. */
  private static int read(InputStream body, byte[] buffer) {
    try {
      return body.readNBytes(buffer, 0, buffer.length);
    } catch (IOException _) {
      throw S3Error.INCOMPLETE_BODY.exception();
    }
  }

  private static void requireAllowed(long sizeBytes, long maxBytes) {
    if (sizeBytes > maxBytes) {
      throw S3Error.ENTITY_TOO_LARGE.exception().with("MaxSizeAllowed", Long.toString(maxBytes));
    }
  }
}
