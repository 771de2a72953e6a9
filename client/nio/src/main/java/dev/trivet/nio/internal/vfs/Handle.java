package dev.trivet.nio.internal.vfs;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.TrivetException;
import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.mount.posix.FileSystem;
import dev.trivet.mount.posix.Privileges;
import dev.trivet.posix.FileLimits;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.sharing.LockRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousCloseException;
import java.nio.file.ClosedFileSystemException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open file or directory. The core never gets a program's buffer, because a call may go on after
 * its caller has left. Thread-safe.
 */
public final class Handle {
  private static final Logger LOG = LoggerFactory.getLogger(Handle.class);

  /** The most that one call reads or writes. A larger array is humongous in a small heap. */
  public static final int MAX_TRANSFER_BYTES = 256 << 10;

  /** Larger reads bypass the cache. */
  private static final int MAX_CACHED_READ_BYTES = 64 << 10;

  private static final int COPY_RANGE_LEVEL = 2;
  private static final AtomicLong NUMBERS = new AtomicLong();

  private record Size(long version, long bytes) {}

  private record Window(long end, int bytes) {}

  private final Volume volume;
  private final String path;
  private final long inode;
  private final boolean isDirectory;
  private final OpenMode mode;
  private final long number = NUMBERS.incrementAndGet();

  /**
   * Calls hold the read lock while they use the core's handle, and closing takes the write lock.
   */
  private final ReentrantReadWriteLock users = new ReentrantReadWriteLock();

  private volatile boolean isClosed;
  private volatile boolean hasLocked;
  private volatile Size size = new Size(-1, 0);

  /** The last read from the core. One that continues it is twice as large. */
  private volatile Window window = new Window(-1, 0);

  Handle(Volume volume, String path, Attributes file, OpenMode mode) {
    this.volume = volume;
    this.path = path;
    this.inode = file.getInode();
    this.isDirectory = Modes.isDirectory(file);
    this.mode = mode;
  }

  public long inode() {
    return inode;
  }

  public OpenMode mode() {
    return mode;
  }

  public long size() throws IOException {
    Size known = size;
    return known.version() == volume.blocks.version(inode) && volume.core.session().isCertain()
        ? known.bytes()
        : call(Calls.Kind.QUERY, this::loadSize);
  }

  long loadSize(FileSystem files) {
    Size loaded = new Size(volume.blocks.version(inode), files.attributes(inode).getSizeBytes());
    size = loaded;
    return loaded.bytes();
  }

  /** Fills the target, unless the file ends first, and returns the number of bytes. */
  public int read(long offset, ByteBuffer target) throws IOException {
    if (isDirectory) {
      throw new IOException(path + " is a directory");
    }
    int start = target.position();
    int count = 0;
    try {
      while (target.hasRemaining()) {
        ByteBuffer part = fetch(offset + count, Math.min(target.remaining(), MAX_TRANSFER_BYTES));
        if (!part.hasRemaining()) {
          break;
        }
        count += part.remaining();
        target.put(part);
      }
      return count;
    } catch (IOException e) {
      // The channel's position does not move either, so the read can be repeated.
      target.position(start);
      throw e;
    }
  }

  /** The bytes of a range; fewer at the end of the file. */
  private ByteBuffer fetch(long offset, int wanted) throws IOException {
    int length = Math.clamp(size() - offset, 0, wanted);
    if (length == 0) {
      return ByteBuffer.allocate(0);
    }
    if (length > MAX_CACHED_READ_BYTES) {
      return load(offset, length);
    }
    long version = volume.blocks.version(inode);
    ByteBuffer cached = volume.blocks.get(inode, version, offset, length);
    if (cached != null && volume.core.session().isCertain()) {
      return cached;
    }
    int skipped = (int) (offset % BlockCache.BLOCK_BYTES);
    long start = offset - skipped;
    int bytes = Math.ceilDiv(skipped + length, BlockCache.BLOCK_BYTES) * BlockCache.BLOCK_BYTES;
    Window last = window;
    if (start <= last.end() && last.end() < offset + length) {
      bytes = Math.clamp(2L * last.bytes(), bytes, MAX_TRANSFER_BYTES);
    }
    window = new Window(start + bytes, bytes);
    ByteBuffer loaded = load(start, bytes);
    volume.blocks.put(inode, version, start, loaded);
    return loaded
        .limit(Math.min(loaded.limit(), skipped + length))
        .position(Math.min(loaded.limit(), skipped));
  }

  private ByteBuffer load(long offset, int length) throws IOException {
    return call(
        Calls.Kind.QUERY,
        files -> {
          ByteBuffer buffer = ByteBuffer.allocate(length);
          files.read(inode, offset, buffer);
          return buffer.flip();
        });
  }

  /**
   * Writes up to {@link #MAX_TRANSFER_BYTES}, and returns the number of bytes.
   *
   * @param offset ignored if the handle appends
   */
  public int write(long offset, ByteBuffer source) throws IOException {
    if (mode.appends()) {
      // In smaller parts, another append could come between them.
      return write(offset, source, new byte[Math.min(source.remaining(), MAX_TRANSFER_BYTES)]);
    }
    try (TransferBuffer buffer = new TransferBuffer(source.remaining())) {
      return write(offset, source, buffer.bytes().array());
    }
  }

  private int write(long offset, ByteBuffer source, byte[] copy) throws IOException {
    source.get(source.position(), copy);
    int count =
        call(
            Calls.Kind.CHANGE,
            files ->
                volume.modify(
                    inode,
                    () -> {
                      Privileges.drop(files, inode, true);
                      if (mode.appends()) {
                        return files.append(inode, ByteBuffer.wrap(copy));
                      }
                      FileLimits.requireSize(offset + copy.length);
                      return files.write(inode, offset, ByteBuffer.wrap(copy), true);
                    }));
    source.position(source.position() + count);
    return count;
  }

  /** Whether {@link #share} works with this source. */
  public boolean canShare(Handle source) {
    return source.volume == volume && volume.core.session().featureLevel() >= COPY_RANGE_LEVEL;
  }

  /** Copies a part of a range by sharing its extents. Returns its length; 0 at the source's end. */
  public long share(Handle source, long offset, long length) throws IOException {
    CopyRange range =
        CopyRange.newBuilder()
            .setSourceInode(source.inode)
            .setSourceOffset(offset)
            .setTargetInode(inode)
            .setTargetOffset(offset)
            .setLength(length)
            .build();
    return call(Calls.Kind.CHANGE, files -> volume.modify(inode, () -> files.copy(range)));
  }

  /** Never makes the file longer. */
  public void truncate(long length) throws IOException {
    if (length < size()) {
      call(Calls.Kind.CHANGE, files -> shrink(files, length));
    }
  }

  Attributes shrink(FileSystem files, long length) {
    return volume.modify(
        inode,
        () -> {
          Privileges.drop(files, inode, true);
          return files.setAttributes(
              SetAttributes.newBuilder().setInode(inode).setSizeBytes(length).build());
        });
  }

  /** As fsync(2). */
  public void sync() throws IOException {
    call(
        Calls.Kind.QUERY,
        files -> {
          if (isDirectory) {
            files.syncDirectory(inode);
          } else {
            files.sync(inode);
          }
          return true;
        });
  }

  /**
   * Takes a lock of fcntl(2) against other mounts.
   *
   * @param waits whether to wait a moment for a conflicting lock to end
   */
  public boolean lock(LockRange range, boolean waits) throws IOException {
    hasLocked = true;
    Duration wait =
        waits
            ? Duration.ofMillis(Math.min(500, volume.settings.timeout().toMillis() / 4))
            : Duration.ZERO;
    return volume.call(
        Calls.Kind.CHANGE,
        path,
        whileOpen(isAbandoned -> volume.core.lock(inode, number, range, wait)),
        isTaken -> volume.core.unlock(inode, number, range));
  }

  public void unlock(LockRange range) throws IOException {
    volume.perform(Calls.Kind.RELEASE, path, files -> volume.core.unlock(inode, number, range));
  }

  private <T> T call(Calls.Kind kind, Volume.Action<T> action) throws IOException {
    return volume.call(kind, path, whileOpen(isAbandoned -> volume.core.use(action)), result -> {});
  }

  private <T> Calls.Task<T> whileOpen(Calls.Task<T> task) {
    return isAbandoned -> {
      users.readLock().lock();
      try {
        if (isClosed) {
          throw new AsynchronousCloseException();
        }
        return task.run(isAbandoned);
      } finally {
        users.readLock().unlock();
      }
    };
  }

  /** As close(2). Called once. The handle and its locks are freed even if this fails. */
  public void close() throws IOException {
    isClosed = true;
    if (!mode.writes() && !hasLocked && users.writeLock().tryLock()) {
      users.writeLock().unlock();
      try {
        discard();
      } catch (TrivetException | ErrnoException e) {
        throw Errnos.toException(e, path, null);
      }
    } else {
      volume.call(Calls.Kind.RELEASE, path, isAbandoned -> flushAndFree(), result -> {});
    }
  }

  /**
   * Closes a handle that the program has dropped. If its writes cannot be stored, it stays open, so
   * that the next sync of the volume retries them or reports the failure.
   */
  public void closeIfLeaked() {
    if (isClosed) {
      return;
    }
    try {
      if (mode.writes()) {
        call(Calls.Kind.QUERY, this::flush);
      }
      close();
    } catch (IOException | ClosedFileSystemException e) {
      LOG.debug(getMarker("Handle.leaked-file-not-closed"), "failed to close {}", path, e);
    }
  }

  private boolean flush(FileSystem files) {
    if (mode.writes()) {
      files.flush(inode, Futures::join);
    }
    return true;
  }

  private boolean flushAndFree() throws IOException {
    users.writeLock().lock();
    try {
      return volume.core.use(this::flush);
    } finally {
      users.writeLock().unlock();
      try {
        volume.core.unlockAll(inode, number);
      } finally {
        discard();
      }
    }
  }

  /** Frees the core's handle. Does not block. */
  void discard() {
    if (!isDirectory) {
      volume.core.closeFile(inode);
    }
  }
}
