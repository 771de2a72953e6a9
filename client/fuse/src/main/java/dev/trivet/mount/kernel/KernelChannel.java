package dev.trivet.mount.kernel;

import com.google.common.collect.RangeSet;
import dev.trivet.common.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * Messages to the kernel outside a running request: notifications, and responses that were deferred
 * with {@link Request#defer}. They are discarded once the mount has ended. Thread-safe.
 */
public final class KernelChannel {
  private static final int HEADER_BYTES = 16;
  private static final int FUSE_NOTIFY_INVAL_INODE = 2;
  private static final int FUSE_NOTIFY_INVAL_ENTRY = 3;

  /** Leaves mounts below the name in place. Ignored before Linux 6.2. */
  private static final int FUSE_EXPIRE_ONLY = 1;

  private final Path directory;
  private final int descriptor;
  private final RunningRequests running;
  private final DirtyPages dirtyPages;
  private final RequestReaders readers;

  /** Keeps the descriptor from being closed, and its number reused, during a write. */
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

  private volatile boolean isClosed;

  KernelChannel(
      Path directory,
      int descriptor,
      RunningRequests running,
      DirtyPages dirtyPages,
      RequestReaders readers) {
    this.readers = readers;
    this.directory = directory;
    this.dirtyPages = dirtyPages;
    this.descriptor = descriptor;
    this.running = running;
  }

  /** Where the volume was mounted. */
  public Path directory() {
    return directory;
  }

  /** Makes the kernel ask for an inode's attributes and ACLs again. Does not block. */
  public void dropAttributes(long inode) {
    var _ = tryDropAttributes(inode);
  }

  /** As {@link #dropAttributes}; returns false if the kernel does not know the inode. */
  public boolean tryDropAttributes(long inode) {
    return invalidate(inode, -1, 0);
  }

  /**
   * Drops the cached listing of a directory. Waits while a program's read copies from it. No
   * request holds its pages, unlike those of a file.
   */
  public void dropListing(long directory) {
    var _ = invalidate(directory, 0, 0);
  }

  /**
   * Makes the kernel look a name up again. Waits uninterruptibly for the directory's lock, so it
   * must not be called for a request that is being handled.
   */
  public void expireName(long parent, byte[] name) {
    // fuse_notify_inval_entry_out, and the name with a NUL.
    ByteBuffer body = ByteBuffer.allocate(16 + name.length + 1).order(ByteOrder.nativeOrder());
    body.putLong(parent).putInt(name.length).putInt(FUSE_EXPIRE_ONLY).put(name).put((byte) 0);
    var _ = send(FUSE_NOTIFY_INVAL_ENTRY, 0, body.flip());
  }

  /**
   * Writes back and drops the pages that overlap a range of a file. Waits uninterruptibly for the
   * requests that hold them, so a process that is killed meanwhile does not end until the mount is
   * aborted or resumed. Use it only when those requests cannot take long.
   *
   * @param length 0 for all up to the end of the file
   */
  public void dropPages(long inode, long offset, long length) {
    var _ = invalidate(inode, offset, length);
  }

  /**
   * The bytes of a file for whose pages {@link #dropPages} would wait, because a running request
   * holds them. It misses the requests that are {@linkplain #isBacklogged not read yet}.
   */
  public RangeSet<Long> heldPages(long inode) {
    return running.heldPages(inode, Libc.call("getpagesize"));
  }

  private boolean invalidate(long inode, long offset, long length) {
    // fuse_notify_inval_inode_out. A length of 0 reaches to the end of the file.
    ByteBuffer body = ByteBuffer.allocate(24).order(ByteOrder.nativeOrder());
    return send(
        FUSE_NOTIFY_INVAL_INODE, 0, body.putLong(inode).putLong(offset).putLong(length).flip());
  }

  /** Sends the deferred response to a write. */
  public void respondWritten(long unique, int bytes) {
    ByteBuffer body = ByteBuffer.allocate(8).order(ByteOrder.nativeOrder());
    FuseReplies.written(body, bytes);
    var _ = send(0, unique, body.flip());
  }

  /**
   * Sends a deferred response without a body.
   *
   * @param errno positive, or 0 for success
   */
  public void respond(long unique, int errno) {
    var _ = send(-errno, unique, ByteBuffer.allocate(0));
  }

  /**
   * Watches the caller of a deferred request until {@link #unwatch}.
   *
   * @param release called, possibly several times, once the caller must not wait any longer
   */
  public void watch(long unique, int pid, Runnable release) {
    running.watchDeferred(unique, pid, release);
  }

  public void unwatch(long unique) {
    running.endDeferred(unique);
  }

  /** As {@link DirtyPages#writeBack}. At most two requests of a mount may wait for it at a time. */
  public CompletableFuture<Boolean> writeBackPages() {
    return dirtyPages.writeBack();
  }

  /** Whether a request only serves {@link #writeBackPages}. */
  public boolean isWritingBackPages(Request request) {
    return dirtyPages.isOwn(request);
  }

  /** Whether no thread is free to read, so that new requests wait in the kernel. */
  public boolean isBacklogged() {
    return !readers.isReading();
  }

  /** Whether the mount has ended. */
  public boolean isClosed() {
    return isClosed;
  }

  /** Whether the caller of a request has received a signal. */
  public boolean isInterrupted(long unique) {
    return running.isInterrupted(unique);
  }

  /** Returns false if the kernel does not know the inode, or has stopped waiting. */
  private boolean send(int code, long unique, ByteBuffer body) {
    lock.readLock().lock();
    try (Arena arena = Arena.ofConfined()) {
      if (isClosed) {
        return false;
      }
      int length = HEADER_BYTES + body.remaining();
      MemorySegment out = arena.allocate(length, 8);
      ByteBuffer message = out.asByteBuffer().order(ByteOrder.nativeOrder());
      message.putInt(length).putInt(code).putLong(unique).put(body);
      return DeviceCalls.write(arena.allocate(Libc.CALL_STATE), descriptor, out, length) >= 0;
    } finally {
      lock.readLock().unlock();
    }
  }

  /** Must be called before the descriptor is closed. */
  void close() {
    lock.writeLock().lock();
    try {
      isClosed = true;
    } finally {
      lock.writeLock().unlock();
    }
  }
}
