package dev.trivet.nio.internal;

import static com.google.common.base.Preconditions.checkArgument;

import dev.trivet.nio.internal.vfs.Handle;
import dev.trivet.nio.internal.vfs.OpenMode;
import dev.trivet.nio.internal.vfs.TransferBuffer;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.AsynchronousCloseException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.NonReadableChannelException;
import java.nio.channels.NonWritableChannelException;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.nio.file.ClosedFileSystemException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A channel to a file of a volume. Thread-safe.
 *
 * <p>An interrupted thread closes the channel itself. With {@link #begin}, the interrupting thread
 * would do that, and wait for the cluster.
 */
final class VolumeChannel extends FileChannel {
  interface Step<T> {
    T run() throws IOException;
  }

  /** As in the JDK, an unreachable channel is closed. A lock keeps its channel reachable. */
  private static final Cleaner CLEANER = Cleaner.create();

  final VolumeFileSystem fileSystem;
  final Handle handle;

  private final OpenMode mode;
  private final boolean closesOnInterrupt;
  private final Cleaner.Cleanable cleanup;
  private final ReentrantLock positionLock = new ReentrantLock();

  /** Used only within {@link #positioned}. */
  private long position;

  private VolumeChannel(VolumeFileSystem fileSystem, Handle handle, boolean closesOnInterrupt) {
    this.fileSystem = fileSystem;
    this.handle = handle;
    this.mode = handle.mode();
    this.closesOnInterrupt = closesOnInterrupt;
    this.cleanup = CLEANER.register(this, handle::closeIfLeaked);
  }

  static VolumeChannel open(
      VolumePath path, OpenMode mode, int permissions, boolean closesOnInterrupt)
      throws IOException {
    VolumeFileSystem files = path.getFileSystem();
    return files.track(
        new VolumeChannel(
            files, files.names.open(path.toString(), mode, permissions), closesOnInterrupt));
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    requireReadable();
    return positioned(() -> {
      int count = readAt(position, target);
      position += Math.max(0, count);
      return count;
    });
  }

  @Override
  public long read(ByteBuffer[] targets, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, targets.length);
    requireReadable();
    return positioned(() -> {
      long total = 0;
      for (int i = offset; i < offset + length; i++) {
        int count = read(targets[i]);
        if (count < 0 && total == 0) {
          return -1L;
        }
        total += Math.max(0, count);
        if (targets[i].hasRemaining()) {
          break;
        }
      }
      return total;
    });
  }

  @Override
  public int read(ByteBuffer target, long offset) throws IOException {
    requireNotNegative(offset);
    requireReadable();
    return blocking(() -> readAt(offset, target));
  }

  private int readAt(long offset, ByteBuffer target) throws IOException {
    checkArgument(!target.isReadOnly(), "the buffer is read-only");
    if (!target.hasRemaining()) {
      return 0;
    }
    int count = handle.read(offset, target);
    return count == 0 ? -1 : count;
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    requireWritable();
    return positioned(() -> {
      int start = source.position();
      try {
        return writeAt(position, source);
      } finally {
        position += source.position() - start;
      }
    });
  }

  /** Joins small buffers, so that another appender cannot come between them. */
  @Override
  public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
    Objects.checkFromIndexSize(offset, length, sources.length);
    requireWritable();
    List<ByteBuffer> parts = Arrays.asList(sources).subList(offset, offset + length);
    long total = parts.stream().mapToLong(ByteBuffer::remaining).sum();
    return positioned(() -> {
      if (total <= Handle.MAX_TRANSFER_BYTES) {
        writeJoined(parts, ByteBuffer.allocate((int) total));
      } else {
        for (ByteBuffer part : parts) {
          write(part);
        }
      }
      return total;
    });
  }

  private void writeJoined(List<ByteBuffer> parts, ByteBuffer joined) throws IOException {
    parts.forEach(part -> joined.put(part.duplicate()));
    try {
      write(joined.flip());
    } finally {
      int written = joined.position();
      for (ByteBuffer part : parts) {
        int count = Math.min(written, part.remaining());
        part.position(part.position() + count);
        written -= count;
      }
    }
  }

  @Override
  public int write(ByteBuffer source, long offset) throws IOException {
    requireNotNegative(offset);
    requireWritable();
    return blocking(() -> writeAt(offset, source));
  }

  /** Writes everything or throws, because many programs ignore the count. */
  private int writeAt(long offset, ByteBuffer source) throws IOException {
    int count = 0;
    while (source.hasRemaining()) {
      count += handle.write(offset + count, source);
    }
    if (mode.isSynchronous()) {
      handle.sync();
    }
    return count;
  }

  @Override
  public long position() throws IOException {
    requireOpen();
    return positioned(() -> mode.appends() ? handle.size() : position);
  }

  @Override
  public FileChannel position(long offset) throws IOException {
    requireOpen();
    requireNotNegative(offset);
    return positioned(() -> {
      position = offset;
      return this;
    });
  }

  @Override
  public long size() throws IOException {
    requireOpen();
    return blocking(handle::size);
  }

  @Override
  public FileChannel truncate(long size) throws IOException {
    requireOpen();
    requireNotNegative(size);
    requireWritable();
    return positioned(() -> {
      handle.truncate(size);
      position = Math.min(position, size);
      if (mode.isSynchronous()) {
        handle.sync();
      }
      return this;
    });
  }

  @Override
  public void force(boolean withMetadata) throws IOException {
    requireOpen();
    blocking(() -> {
      handle.sync();
      return this;
    });
  }

  @Override
  public long transferTo(long offset, long count, WritableByteChannel target) throws IOException {
    if (!target.isOpen()) {
      throw new ClosedChannelException();
    }
    requireReadable();
    if (target instanceof VolumeChannel channel) {
      channel.requireWritable();
    }
    requireNotNegative(Math.min(offset, count));
    long length = Math.clamp(size() - offset, 0, count);
    long done = 0;
    try (TransferBuffer buffer = new TransferBuffer(length)) {
      while (read(buffer.clear(length - done), offset + done) > 0) {
        done += target.write(buffer.bytes().flip());
        if (buffer.bytes().hasRemaining()) {
          break;
        }
      }
    }
    return done;
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long offset, long count) throws IOException {
    if (!source.isOpen()) {
      throw new ClosedChannelException();
    }
    requireWritable();
    requireNotNegative(Math.min(offset, count));
    long length =
        source instanceof VolumeChannel file
            ? Math.clamp(file.size() - file.position(), 0, count)
            : count;
    long done = 0;
    try (TransferBuffer buffer = new TransferBuffer(length)) {
      while (source.read(buffer.clear(length - done)) > 0) {
        done += write(buffer.bytes().flip(), offset + done);
      }
    }
    return done;
  }

  /** Copies a file into this empty one. A large one of the same volume shares its extents. */
  void fillFrom(VolumeChannel source) throws IOException {
    long size = source.size();
    boolean shares = size >= Handle.MAX_TRANSFER_BYTES && handle.canShare(source.handle);
    long done = 0;
    for (long count = 1; count > 0 && done < size; done += count) {
      count =
          shares
              ? handle.share(source.handle, done, size - done)
              : source.transferTo(done, size - done, this);
    }
  }

  @Override
  public MappedByteBuffer map(FileChannel.MapMode mapMode, long offset, long size) {
    throw new UnsupportedOperationException("a volume's files can be mapped only through a mount");
  }

  @Override
  public FileLock lock(long offset, long size, boolean isShared) throws IOException {
    VolumeLock lock = newLock(offset, size, isShared);
    lock.acquire(true);
    return lock;
  }

  @Override
  public @Nullable FileLock tryLock(long offset, long size, boolean isShared) throws IOException {
    VolumeLock lock = newLock(offset, size, isShared);
    return lock.acquire(false) ? lock : null;
  }

  private VolumeLock newLock(long offset, long size, boolean isShared) throws IOException {
    if (isShared) {
      requireReadable();
    } else {
      requireWritable();
    }
    return new VolumeLock(this, offset, size, isShared);
  }

  @Override
  protected void implCloseChannel() throws IOException {
    try {
      if (fileSystem.isOpen()) {
        handle.close();
      }
    } finally {
      fileSystem.locks.removeAll(handle.inode(), this);
      fileSystem.untrack(this);
      cleanup.clean();
    }
  }

  private <T> T positioned(Step<T> step) throws IOException {
    return blocking(() -> {
      lockPosition();
      try {
        return step.run();
      } finally {
        positionLock.unlock();
      }
    });
  }

  private void lockPosition() throws InterruptedIOException {
    try {
      if (!positionLock.tryLock()) {
        positionLock.lockInterruptibly();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while another thread used the channel");
    }
  }

  /** Runs a step by the rules of {@link java.nio.channels.InterruptibleChannel}. */
  <T> T blocking(Step<T> step) throws IOException {
    closeIfInterrupted();
    try {
      return step.run();
    } catch (InterruptedIOException e) {
      closeIfInterrupted();
      throw e;
    } catch (ClosedFileSystemException e) {
      IOException failure = new AsynchronousCloseException();
      failure.initCause(e);
      throw failure;
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  private void closeIfInterrupted() throws ClosedByInterruptException {
    if (closesOnInterrupt && Thread.currentThread().isInterrupted()) {
      ClosedByInterruptException failure = new ClosedByInterruptException();
      try {
        close();
      } catch (IOException e) {
        failure.addSuppressed(e);
      }
      throw failure;
    }
  }

  void requireOpen() throws ClosedChannelException {
    if (!isOpen()) {
      throw new ClosedChannelException();
    }
  }

  private void requireReadable() throws ClosedChannelException {
    requireOpen();
    if (!mode.reads()) {
      throw new NonReadableChannelException();
    }
  }

  private void requireWritable() throws ClosedChannelException {
    requireOpen();
    if (!mode.writes()) {
      throw new NonWritableChannelException();
    }
  }

  private static void requireNotNegative(long value) {
    checkArgument(value >= 0, "a position or size cannot be negative, got %s", value);
  }
}
