package dev.trivet.mount.shared;

import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.journal.Payload;
import dev.trivet.mount.writeback.BufferedFile;
import dev.trivet.mount.writeback.FileBuffer;
import dev.trivet.mount.writeback.FileBuffer.Layer;
import dev.trivet.proto.files.Operation;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * A file of a mount that is not alone. The cluster may reject any write, so sending a layer
 * includes its commit. There is at most one layer, which is sent only while a caller waits in
 * {@link #commit}. Thread-safe.
 */
final class SharedFile extends BufferedFile {
  /**
   * Uncommitted writes at one moment.
   *
   * @param end of all uncommitted writes, also beyond the part; 0 if there are none
   */
  record View(FileBuffer.View part, long end, long writtenBytes, long modifyNanos) {}

  private final FileTable owner;
  private final Committer committer;

  /** Held while a change of this file is being committed. Taken before the table's lock. */
  private final ReentrantLock committing = new ReentrantLock();

  /** The other mounts must have seen the changes up to this position when the file is closed. */
  volatile long position;

  /** When the background write-back may next try. */
  volatile long dueNanos;

  /** The times of the last write, and of the last one in the layer. */
  private long modifyNanos;

  private volatile long sealedNanos;

  SharedFile(Object lock, long inode, FileTable owner, Committer committer) {
    super(lock, inode, /* storedSize= */ 0, /* maxSending= */ 1);
    this.owner = owner;
    this.committer = committer;
  }

  void write(long offset, ByteBuffer data, Duration delay) {
    synchronized (lock) {
      if (buffer.dirty().isEmpty()) {
        dueNanos = System.nanoTime() + delay.toNanos();
      }
      buffer.dirty().write(offset, data);
      modifyNanos = committer.now();
      report();
    }
  }

  /** Must be taken before the committed state is read, so that no write is missed. */
  View view(long offset, long length) {
    synchronized (lock) {
      return new View(
          buffer.view(offset, length), buffer.unjournaledEnd(), buffer.writtenBytes(), modifyNanos);
    }
  }

  /** Runs an action while no other thread commits a change of this file. */
  <T> T inOrder(Supplier<T> action) {
    committing.lock();
    try {
      return action.get();
    } finally {
      committing.unlock();
    }
  }

  /** Commits the earlier writes. After a failure they are kept for the next attempt. */
  void commit() {
    committing.lock();
    try {
      Futures.join(flushSealed());
      Futures.join(flush());
    } finally {
      committing.unlock();
    }
  }

  /** Only for {@link #commit}, which keeps the order. */
  @Override
  public CompletableFuture<Void> flush() {
    synchronized (lock) {
      sealedNanos = modifyNanos;
      return super.flush();
    }
  }

  @Override
  protected boolean needsSending(Payload payload) {
    return true;
  }

  @Override
  protected void send(Payload payload) {
    Operation.Builder write = Operation.newBuilder().setTimeNanos(sealedNanos).setIsAdmitted(true);
    write.getWriteBuilder().setInode(number());
    var _ = committer.commit(List.of(write.build()), payload);
    position = committer.lastPosition();
  }

  @Override
  protected void join(Layer layer) {
    buffer.removeCommitted();
    report();
  }

  @Override
  protected void resized(long heldBytes, long writtenBytes) {
    owner.resized(this, heldBytes, writtenBytes);
  }
}
