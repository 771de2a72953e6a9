package dev.trivet.extents;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.io.ByteArrays;
import dev.trivet.extents.io.Crc64Nvme;
import dev.trivet.extents.io.DirectWriter;
import dev.trivet.extents.io.DiskThreads.Pending;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Folders;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes an extent file under a temporary name, and renames it once all of it is durable. An
 * earlier failure leaves nothing behind.
 *
 * <p>Confined to one thread.
 */
final class ExtentWriter implements AutoCloseable {
  /** The maximum size of one {@link #append}. */
  static final int MAX_APPEND_BYTES = Disk.BUFFER_BYTES;

  /**
   * A background sync starts after this many bytes, once the previous one has ended. So at most
   * twice as many are unsynced; a final fsync of 1 GiB would exceed the callers' timeouts.
   */
  private static final long SYNC_EVERY_BYTES = 8 << 20;

  private final LocalExtents owner;
  private final Disk disk;
  private final ExtentId id;
  private final Path part;
  private final Path whole;
  private final FileChannel channel;
  private final int version;
  private final int blockBytes;
  private final ByteArrayOutputStream blockChecksums = new ByteArrayOutputStream();
  private final CRC32C block = new CRC32C();

  /** Null after {@link #skipCrc64}. */
  private @Nullable Crc64Nvme payload = new Crc64Nvme();

  /** Null if none was free. Each append is then written at once, through the page cache. */
  private final @Nullable DirectWriter direct;

  private Pending syncing = Pending.NONE;
  private long size;
  private long sizeAtLastSync;
  private int bytesInBlock;
  private boolean mayUseReserve;
  private boolean isBroken;
  private boolean isEnded;

  private ExtentWriter(
      LocalExtents owner, Disk disk, ExtentId id, Path whole, Path part, FileChannel channel) {
    this.owner = owner;
    this.disk = disk;
    this.id = id;
    this.whole = whole;
    this.part = part;
    this.channel = channel;
    this.direct = disk.directWriters().tryOpen(part, channel);
    this.version = owner.formatVersion();
    this.blockBytes = ExtentFormat.blockBytes(version);
  }

  static ExtentWriter create(
      LocalExtents owner, Disk disk, ExtentId id, Path whole, long beganMillis) {
    Path part = whole.resolveSibling(whole.getFileName() + ExtentDirectory.PART);
    try {
      return disk.call(
          () -> {
            // Truncates a leftover that could not be removed. The owner prevents concurrent
            // writers.
            FileChannel channel =
                FileChannel.open(
                    part,
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.WRITE);
            ExtentWriter writer = new ExtentWriter(owner, disk, id, whole, part, channel);
            try {
              writer.putHeader(ExtentFormat.header(writer.version, id, beganMillis));
            } catch (IOException e) {
              writer.removePart(e);
              throw e;
            }
            return writer;
          });
    } catch (IOException e) {
      throw Disk.failure("creating " + part, e);
    }
  }

  /**
   * Makes {@link #complete} store the given CRC64 without recomputing it, which costs more than all
   * else that a replica does with a byte. For an upload, whose sender computed it from the same
   * frames that are verified here by offset and CRC32C.
   */
  void skipCrc64() {
    payload = null;
  }

  void setMayUseReserve(boolean mayUseReserve) {
    this.mayUseReserve = mayUseReserve;
  }

  /** Payload so far. */
  long size() {
    return size;
  }

  /** Whether it is one of the few writers that overlap the disk's work with the caller's. */
  boolean isPipelined() {
    return direct != null;
  }

  /** Whether a payload write has failed, so that nothing more can be appended. */
  boolean isBroken() {
    return isBroken;
  }

  /** Adds to the payload at most {@link #MAX_APPEND_BYTES}. */
  void append(ByteString bytes) {
    int length = bytes.size();
    if (length > MAX_APPEND_BYTES || size + length > ExtentFormat.MAX_PAYLOAD_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a frame has at most "
              + MAX_APPEND_BYTES
              + " bytes and an extent "
              + ExtentFormat.MAX_PAYLOAD_BYTES
              + ", got "
              + length
              + " at "
              + size);
    }
    owner.space().requireRoom(length, mayUseReserve);
    if (payload != null) {
      ByteArrays.forEach(bytes, payload::update);
    }
    ByteArrays.forEach(bytes, this::updateBlockChecksums);
    try {
      maybeStartSync();
      if (direct != null) {
        direct.append(bytes);
      } else {
        var _ = disk.withBuffer(buffer -> write(bytes, buffer));
      }
      size += length;
    } catch (IOException e) {
      isBroken = true;
      throw Disk.failure("writing " + part, e);
    }
  }

  /**
   * Ends the payload and makes the file durable, including its directory entry.
   *
   * @throws dev.trivet.errors.TrivetException {@code BAD_DIGEST} if the payload's size or checksum
   *     is wrong
   */
  void complete(long expectedBytes, long expectedCrc64) {
    long crc64 = payload == null ? expectedCrc64 : payload.value();
    if (size != expectedBytes || crc64 != expectedCrc64) {
      throw ErrorCode.BAD_DIGEST.exception(
          String.format(
              "extent %s arrived with %d bytes and CRC64 %016x, announced were %d and %016x",
              id, size, crc64, expectedBytes, expectedCrc64));
    }
    if (bytesInBlock > 0) {
      endBlock();
    }
    try {
      // The kernel reports a failed write-back only once, so the last sync alone proves nothing.
      syncing.await();
      disk.sync(
          () -> {
            if (direct != null) {
              direct.finish();
            }
            put(ExtentFormat.trailer(blockChecksums.toByteArray(), size, crc64));
            channel.force(true);
            channel.close();
            Files.move(part, whole, StandardCopyOption.ATOMIC_MOVE);
            syncFolder();
          });
    } catch (IOException e) {
      throw Disk.failure("completing " + whole, e);
    }
    isEnded = true;
    owner.arrived(id, size);
  }

  /**
   * Syncs the directory. On a failure it removes the file, because the entry may not be durable and
   * will not be acknowledged.
   */
  private void syncFolder() throws IOException {
    try {
      Folders.sync(whole.toAbsolutePath().resolveSibling("."));
    } catch (IOException e) {
      Files.deleteIfExists(whole);
      throw e;
    }
  }

  /** Discards an incomplete file. */
  @Override
  public void close() {
    if (isEnded) {
      return;
    }
    isEnded = true;
    try {
      syncing.awaitEnd();
      disk.run(this::removePart);
    } catch (IOException e) {
      // The next start removes it.
      LocalExtents.LOG.warn(
          getMarker("ExtentWriter.could-not-be-removed"), "{} could not be removed", part, e);
    } finally {
      owner.gaveUp(id);
    }
  }

  private void removePart() throws IOException {
    try (channel;
        direct) {
      Files.deleteIfExists(part);
    }
  }

  private void removePart(IOException because) {
    try {
      removePart();
    } catch (IOException e) {
      because.addSuppressed(e);
    }
  }

  private void put(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
  }

  private void putHeader(ByteBuffer header) throws IOException {
    if (direct != null) {
      direct.append(ByteString.copyFrom(header));
    } else {
      put(header);
    }
  }

  private int write(ByteString bytes, ByteBuffer buffer) throws IOException {
    bytes.copyTo(buffer);
    put(buffer.flip());
    return bytes.size();
  }

  private void maybeStartSync() throws IOException {
    if (size - sizeAtLastSync >= SYNC_EVERY_BYTES) {
      syncing.await();
      syncing = disk.startSync(() -> channel.force(false));
      sizeAtLastSync = size;
    }
  }

  private void updateBlockChecksums(byte[] array, int offset, int length) {
    for (int at = 0; at < length; ) {
      int step = Math.min(length - at, blockBytes - bytesInBlock);
      block.update(array, offset + at, step);
      at += step;
      bytesInBlock += step;
      if (bytesInBlock == blockBytes) {
        endBlock();
      }
    }
  }

  private void endBlock() {
    blockChecksums.writeBytes(ByteBuffer.allocate(4).putInt((int) block.getValue()).array());
    block.reset();
    bytesInBlock = 0;
  }
}
