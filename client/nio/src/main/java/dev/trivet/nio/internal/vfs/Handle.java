package dev.trivet.nio.internal.vfs;

import dev.trivet.errors.Errno;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.SessionOutcome;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.posix.Privileges;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.threads.Threads;
import dev.trivet.posix.FileLimits;
import dev.trivet.posix.InodeRules;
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
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An open file or directory. The core never gets a program's buffer, because a call may go on after
 * its caller has left.
 *
 * <p>It moves to the volume's next session unless it has lost writes or locks. Otherwise every call
 * fails from then on. Thread-safe.
 */
public final class Handle {
  private static final Logger LOG = LoggerFactory.getLogger(Handle.class);

  /** The most that one call reads or writes. A larger array is humongous in a small heap. */
  public static final int MAX_TRANSFER_BYTES = 256 << 10;

  /** Larger reads bypass the cache. */
  private static final int MAX_CACHED_READ_BYTES = 64 << 10;

  private static final AtomicLong NUMBERS = new AtomicLong();

  private record Size(Session session, long version, long bytes) {}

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

  private final AtomicInteger heldLocks = new AtomicInteger();

  /** The session that has the file open. Replaced under the monitor of {@link #moving}. */
  private volatile Session bound;

  private final Object moving = new Object();

  /** Why the handle cannot move to another session; null if nothing is known against that. */
  private volatile @Nullable String loss;

  private volatile boolean isClosed;
  private final AtomicBoolean isDiscarded = new AtomicBoolean();
  private volatile boolean hasLocked;
  private volatile Size size;

  /** The last read from the core. One that continues it is twice as large. */
  private volatile Window window = new Window(-1, 0);

  Handle(Volume volume, Session session, String path, Attributes file, OpenMode mode) {
    this.bound = session;
    this.size = new Size(session, -1, 0);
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
    Session session = known.session();
    return known.version() == session.blocks.version(inode) && session.isCertain()
        ? known.bytes()
        : call(Calls.Kind.QUERY, this::loadSize);
  }

  long loadSize(Session session, FileSystem files) {
    Size loaded =
        new Size(session, session.blocks.version(inode), files.attributes(inode).getSizeBytes());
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
    Session session = bound;
    long version = session.blocks.version(inode);
    ByteBuffer cached = session.blocks.get(inode, version, offset, length);
    if (cached != null && session.isCertain()) {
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
    session.blocks.put(inode, version, start, loaded);
    return loaded
        .limit(Math.min(loaded.limit(), skipped + length))
        .position(Math.min(loaded.limit(), skipped));
  }

  private ByteBuffer load(long offset, int length) throws IOException {
    return call(
        Calls.Kind.QUERY,
        (session, files) -> {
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
      int count = write(offset, source, buffer.bytes().array());
      // After a failure, the call may still be reading it.
      buffer.recycle();
      return count;
    }
  }

  private int write(long offset, ByteBuffer source, byte[] copy) throws IOException {
    source.get(source.position(), copy);
    int count =
        call(
            Calls.Kind.CHANGE,
            (session, files) ->
                session.modify(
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
    return source.volume == volume;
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
    return call(
        Calls.Kind.CHANGE,
        (session, files) -> {
          source.moveTo(session, files);
          return session.modify(inode, () -> files.copy(range));
        });
  }

  /** Never makes the file longer. */
  public void truncate(long length) throws IOException {
    if (length < size()) {
      call(Calls.Kind.CHANGE, (session, files) -> shrink(session, files, length));
    }
  }

  Attributes shrink(Session session, FileSystem files, long length) {
    Attributes shrunk =
        session.modify(
            inode,
            () -> {
              Privileges.drop(files, inode, true);
              return files.setAttributes(
                  SetAttributes.newBuilder().setInode(inode).setSizeBytes(length).build());
            });
    if (length == 0) {
      volume.losses.forgetFile(inode);
    }
    return shrunk;
  }

  /** As fsync(2). It also reports what an earlier session has lost. */
  public void sync() throws IOException {
    call(
        Calls.Kind.QUERY,
        (session, files) -> {
          if (isDirectory) {
            files.syncDirectory(inode);
          } else {
            files.sync(inode);
          }
          return true;
        });
    try {
      if (!isDirectory) {
        volume.losses.requireIntact(inode);
      } else {
        volume.losses.directoryForced(/* coversOpenFiles= */ inode == InodeRules.ROOT);
      }
    } catch (TrivetException e) {
      throw Errnos.toException(e, path, null);
    }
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
    Thread caller = Thread.currentThread();
    Volume.Task<Boolean> take =
        session -> {
          boolean isTaken = session.core.lock(inode, number, range, wait);
          if (isTaken) {
            heldLocks.incrementAndGet();
            session.lockers.put(this, caller);
          }
          return isTaken;
        };
    return call(Calls.Kind.CHANGE, take, isTaken -> free(range, isTaken));
  }

  /** Fails if the lock was lost, because the program has then worked without it. */
  public void unlock(LockRange range) throws IOException {
    if (!release(isAbandoned -> bound.use((session, files) -> free(range, true)))) {
      throw failure("the channel's locks are lost");
    }
  }

  private boolean free(LockRange range, boolean isHeld) {
    bound.core.unlock(inode, number, range);
    if (isHeld && !bound.isOver() && heldLocks.decrementAndGet() == 0) {
      bound.lockers.remove(this);
    }
    return true;
  }

  /** Whether the locks that the handle has taken still exist. */
  public boolean keepsLocks() {
    boolean isOver = bound.isOver();
    if (isOver) {
      forgetLocks();
    }
    return !isOver;
  }

  private void forgetLocks() {
    bound.lockers.remove(this);
    if (bound.isOver() && !volume.isClosed()) {
      bound.outcome();
      volume.losses.forgetLocks(this);
    }
  }

  private <T> T call(Calls.Kind kind, Volume.Action<T> action) throws IOException {
    return call(kind, session -> session.use(action), result -> {});
  }

  private <T> T call(Calls.Kind kind, Volume.Task<T> task, Consumer<T> undo) throws IOException {
    try {
      requireNothingLost();
    } catch (TrivetException e) {
      throw Errnos.toException(e, path, null);
    }
    return volume.call(kind, path, session -> whileOpen(session, task), undo);
  }

  private <T> T whileOpen(Session session, Volume.Task<T> task)
      throws IOException, InterruptedException {
    users.readLock().lock();
    try {
      if (isClosed) {
        throw new AsynchronousCloseException();
      }
      if (!session.equals(bound)) {
        session.use(this::moveTo);
      }
      return task.run(session);
    } finally {
      users.readLock().unlock();
    }
  }

  private void requireNothingLost() {
    Session old = bound;
    if (loss == null && old.isOver() && !volume.isClosed()) {
      if (hasLostWrites(old)) {
        loss = "writes to this file may be lost";
      } else if (heldLocks.get() > 0) {
        loss = "the channel's locks are lost";
      }
    }
    String known = loss;
    if (known != null) {
      throw reported(known);
    }
  }

  private boolean hasLostWrites(Session ended) {
    return mode.writes() && ended.outcome().lostFiles().contains(inode);
  }

  private TrivetException reported(String consequence) {
    forgetLocks();
    if (mode.writes()) {
      volume.losses.forgetFile(inode);
    }
    return Losses.lost(consequence);
  }

  private IOException failure(String consequence) {
    return Errnos.toException(reported(consequence), path, null);
  }

  /** Opens the file in a later session. */
  private boolean moveTo(Session next, FileSystem files) throws IOException {
    synchronized (moving) {
      if (next.equals(bound)) {
        return true;
      }
      if (next.isOver()) {
        throw new Session.Ended();
      }
      requireNothingLost();
      if (!isDirectory && !reopen(bound.outcome(), next, files)) {
        loss = "the file was removed or changed meanwhile";
        requireNothingLost();
      }
      bound = next;
      if (isClosed) {
        // The close has found the old session ended, and frees nothing.
        discard();
        throw new AsynchronousCloseException();
      }
      return true;
    }
  }

  /**
   * A writer of an exclusive volume relies on being the only one, so its file must be unchanged.
   * The birth time tells a file from that of another volume which has had the same name.
   */
  private boolean reopen(SessionOutcome ended, Session next, FileSystem files) {
    Attributes before = ended.openFiles().get(inode);
    Attributes now;
    try {
      now = files.attributes(inode);
    } catch (TrivetException | ErrnoException e) {
      if (Errnos.of(e) == Errno.ENOENT || Errnos.of(e) == Errno.ESTALE) {
        return false;
      }
      throw e;
    }
    if (before == null
        || !Modes.isRegular(now)
        || now.getLinks() == 0
        || now.getBirthTimeNanos() != before.getBirthTimeNanos()) {
      return false;
    }
    boolean mayChange =
        now.getBirthTimeNanos() != 0 && (next.core.session().isShared() || !mode.writes());
    if (!mayChange
        && (now.getSizeBytes() != before.getSizeBytes()
            || now.getModifyTimeNanos() != before.getModifyTimeNanos())) {
      return false;
    }
    if (!files.open(inode)) {
      next.blocks.invalidate(inode);
    }
    return true;
  }

  /** Runs a task in the handle's own session. Returns false if that has ended. */
  private boolean release(Calls.Task<Boolean> task) throws IOException {
    if (volume.isClosed()) {
      throw new ClosedFileSystemException();
    }
    Session session = bound;
    try {
      return !session.isOver()
          && session.call(Calls.Kind.RELEASE, System.nanoTime(), task, result -> {});
    } catch (Session.Ended e) {
      return false;
    } catch (TrivetException | ErrnoException e) {
      throw Errnos.toException(e, path, null);
    }
  }

  /** As close(2). Called once. The handle and its locks are freed even if this fails. */
  public void close() throws IOException {
    isClosed = true;
    if (!mode.writes() && !hasLocked && users.writeLock().tryLock()) {
      users.writeLock().unlock();
      discardSoon();
      return;
    }
    try {
      release(isAbandoned -> flushAndFree());
      if (!volume.isClosed() && bound.isOver() && hasLostWrites(bound)) {
        throw failure("writes to this file may be lost");
      }
    } finally {
      forgetLocks();
    }
  }

  /** A virtual thread must not take the core's lock; see {@link Inodes}. */
  private void discardSoon() throws IOException {
    if (Thread.currentThread().isVirtual()) {
      Threads.execute(this::discard);
      return;
    }
    try {
      discard();
    } catch (TrivetException | ErrnoException e) {
      throw Errnos.toException(e, path, null);
    }
  }

  /**
   * Closes a handle that the program has dropped. If its writes cannot be stored, it stays open, so
   * that the next sync of the volume retries them or reports the failure.
   */
  public void closeIfLeaked() {
    if (isClosed || bound.isOver()) {
      return;
    }
    try {
      if (mode.writes()) {
        call(Calls.Kind.QUERY, this::flush);
      }
      close();
    } catch (IOException | ClosedFileSystemException e) {
      LOG.debug("failed to close {}", path, e);
    }
  }

  private boolean flush(Session session, FileSystem files) {
    if (mode.writes()) {
      files.flush(inode, Futures::join);
    }
    return true;
  }

  private boolean flushAndFree() throws IOException {
    users.writeLock().lock();
    try {
      return bound.use(this::flush);
    } finally {
      users.writeLock().unlock();
      try {
        bound.core.unlockAll(inode, number);
      } finally {
        discard();
      }
    }
  }

  /** Frees the core's handle, unless it has ended with its session. Does not block. */
  void discard() {
    Session session = bound;
    if (!isDirectory && !session.isOver() && !isDiscarded.getAndSet(true)) {
      session.core.closeFile(inode);
    }
  }
}
