package dev.trivet.extents;

import static com.google.common.base.Preconditions.checkState;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.extents.io.BlockChecksums;
import dev.trivet.extents.io.ByteArrays;
import dev.trivet.extents.io.Chunk;
import dev.trivet.extents.io.Crc64Nvme;
import dev.trivet.extents.io.DirectWriter;
import dev.trivet.extents.io.DiskThreads.Pending;
import dev.trivet.frames.ExtentFrames;
import dev.trivet.state.entry.ExtentId;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Writes an extent file under a temporary name, and renames it once all of it is durable. An
 * earlier failure leaves nothing behind.
 *
 * <p>Confined to one thread.
 */
final class ExtentWriter implements AutoCloseable {
  /** The maximum size of one {@link #append(ByteString)}. */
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
  private final long beganMillis;

  /** Null until the first bytes show whether the extent is large. */
  private @Nullable Format format;

  /** Null after {@link #skipCrc64}. */
  private @Nullable Crc64Nvme payload = new Crc64Nvme();

  private final DirectWriter file;

  private Pending syncing = Pending.NONE;
  private long size;
  private long sizeAtLastSync;

  private boolean mayUseReserve;
  private boolean isBroken;
  private boolean isEnded;

  private record Format(int version, BlockChecksums checksums) {}

  private ExtentWriter(
      LocalExtents owner,
      Disk disk,
      ExtentId id,
      Path whole,
      Path part,
      FileChannel channel,
      long beganMillis) {
    this.owner = owner;
    this.disk = disk;
    this.id = id;
    this.whole = whole;
    this.part = part;
    this.channel = channel;
    this.file = new DirectWriter(part, channel);
    this.beganMillis = beganMillis;
  }

  static ExtentWriter create(
      LocalExtents owner, Disk disk, ExtentId id, Path whole, long beganMillis) {
    Path part = whole.resolveSibling(whole.getFileName() + ExtentDirectory.PART);
    try {
      return disk.call(() -> {
        // Truncates a leftover that could not be removed. The owner prevents concurrent
        // writers.
        FileChannel channel =
            FileChannel.open(
                part,
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.WRITE);
        return new ExtentWriter(owner, disk, id, whole, part, channel, beganMillis);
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

  /** Whether a payload write has failed, so that nothing more can be appended. */
  boolean isBroken() {
    return isBroken;
  }

  /** Adds to the payload at most {@link #MAX_APPEND_BYTES}. */
  void append(ByteString bytes) {
    if (bytes.size() > MAX_APPEND_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a frame has at most " + MAX_APPEND_BYTES + " bytes, got " + bytes.size());
    }
    ByteArrays.forEach(
        bytes,
        (array, offset, length) ->
            append(Chunk.of(size, ByteBuffer.wrap(array, offset, length), null)));
  }

  /** Writes the next chunk from its own buffer, which is free again when this returns. */
  void append(Chunk chunk) {
    checkState(!isEnded && chunk.offset() == size, "a chunk of extent %s is out of order", id);
    int length = chunk.length();
    if (size + length > ExtentFormat.MAX_PAYLOAD_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an extent has at most "
              + ExtentFormat.MAX_PAYLOAD_BYTES
              + " bytes, got "
              + (size + length));
    }
    owner.space().requireRoom(length, mayUseReserve);
    if (payload != null) {
      payload.update(chunk.data());
    }
    Format chosen = chooseFormat(length);
    chosen.checksums().add(chunk);
    try {
      maybeStartSync();
      write(chunk.data(), ExtentFormat.payloadOffset(chosen.version()) + size);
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
    Format chosen = chooseFormat(0);
    try {
      // The kernel reports a failed write-back only once, so the last sync alone proves nothing.
      syncing.await();
      disk.sync(() -> {
        file.close();
        writeHeaderAndTrailer(chosen, crc64);
        channel.force(true);
        channel.close();
        Files.move(part, whole, StandardCopyOption.ATOMIC_MOVE);
        syncDirectory();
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
  private void syncDirectory() throws IOException {
    try {
      Directories.sync(whole.toAbsolutePath().resolveSibling("."));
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
      LocalExtents.LOG.warn("{} could not be removed", part, e);
    } finally {
      owner.gaveUp(id);
    }
  }

  private void removePart() throws IOException {
    try (channel;
        file) {
      Files.deleteIfExists(part);
    }
  }

  private Format chooseFormat(int knownBytes) {
    if (format == null) {
      int version = ExtentFormat.versionFor(knownBytes);
      format = new Format(version, new BlockChecksums(ExtentFormat.blockBytes(version)));
    }
    return format;
  }

  private void write(ByteBuffer bytes, long offset) throws IOException {
    // A small extent stays in the page cache, from which it is often read soon.
    boolean isLarge = size + bytes.remaining() >= ExtentFrames.MAX_DATA_BYTES;
    if (isLarge && DirectWriter.isAligned(bytes, offset)) {
      disk.writeDirect(file::write, bytes, offset);
    } else {
      disk.writeCached(() -> writeCached(bytes, offset));
    }
  }

  /**
   * The JDK would copy heap bytes to a direct buffer of their size, and keep one for each thread.
   */
  private void writeCached(ByteBuffer bytes, long offset) throws IOException {
    if (bytes.isDirect() || bytes.remaining() <= ExtentFrames.BLOCK_BYTES) {
      file.writeCached(bytes, offset);
      return;
    }
    var _ =
        disk.withBuffer(buffer -> {
          for (int at = 0; at < bytes.limit(); at += buffer.capacity()) {
            int step = Math.min(buffer.capacity(), bytes.limit() - at);
            file.writeCached(buffer.limit(step).put(0, bytes, at, step), offset + at);
          }
          return true;
        });
  }

  private void writeHeaderAndTrailer(Format chosen, long crc64) throws IOException {
    int payloadOffset = ExtentFormat.payloadOffset(chosen.version());
    ByteBuffer header = ExtentFormat.header(chosen.version(), id, beganMillis);
    writeCached(ByteBuffer.allocate(payloadOffset).put(header).clear(), 0);
    writeCached(
        ExtentFormat.trailer(chosen.checksums().finish(), size, crc64), payloadOffset + size);
  }

  private void maybeStartSync() throws IOException {
    if (size - sizeAtLastSync >= SYNC_EVERY_BYTES) {
      syncing.await();
      syncing = disk.startSync(() -> channel.force(false));
      sizeAtLastSync = size;
    }
  }
}
