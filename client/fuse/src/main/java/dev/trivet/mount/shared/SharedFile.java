package dev.trivet.mount.shared;

import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.journal.Payload;
import dev.trivet.mount.writeback.BufferedFile;
import dev.trivet.mount.writeback.FileBuffer;
import dev.trivet.mount.writeback.FileBuffer.Layer;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Write;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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
   * @param attributes a buffered change, which follows the writes
   */
  record View(
      FileBuffer.View part,
      long end,
      long writtenBytes,
      long modifyNanos,
      @Nullable SetAttributes attributes) {}

  private final FileTable owner;
  private final Committer committer;

  /** Held while a change of this file is being committed. Taken before the table's lock. */
  private final ReentrantLock committing = new ReentrantLock();

  /** The other mounts must have seen the changes up to this position when the file is closed. */
  volatile long position;

  /** When the background write-back may next try. */
  volatile long dueNanos;

  /** Whether this mount has created the file, and has committed nothing of it since. */
  volatile boolean isNew;

  /** Whether the kernel has written back mapped pages of it. */
  volatile boolean hasMappedWrites;

  /** The buffered change of attributes, and the one that was sealed with the layer. */
  private @Nullable SetAttributes attributes;

  private volatile @Nullable SetAttributes sealedAttributes;

  /** The times of the last buffered change, and of the last sealed one. */
  private long modifyNanos;

  private volatile long sealedNanos;

  SharedFile(Object lock, long inode, FileTable owner, Committer committer) {
    super(lock, inode, /* storedSize= */ 0, /* maxSending= */ 1);
    this.owner = owner;
    this.committer = committer;
  }

  void write(long offset, ByteBuffer data, Duration delay) {
    synchronized (lock) {
      if (buffer.dirty().isEmpty() && attributes == null) {
        dueNanos = System.nanoTime() + delay.toNanos();
      }
      buffer.dirty().write(offset, data);
      modifyNanos = committer.now();
      if (attributes != null) {
        attributes = attributes.toBuilder().setModifyTimeNanos(modifyNanos).build();
      }
      report();
    }
  }

  /** Buffers a change of mode, owner or times. Returns false if the file is not new. */
  boolean bufferAttributes(SetAttributes change, Duration delay) {
    synchronized (lock) {
      if (!isNew || handles == 0) {
        return false;
      }
      if (isClean()) {
        dueNanos = System.nanoTime() + delay.toNanos();
      }
      SetAttributes.Builder merged = SetAttributes.newBuilder();
      if (attributes != null) {
        merged.mergeFrom(attributes);
      } else if (!isClean()) {
        merged.setModifyTimeNanos(modifyNanos);
      }
      modifyNanos = committer.now();
      merged.mergeFrom(change).clearAccessTimeNow().clearModifyTimeNow();
      if (change.getAccessTimeNow()) {
        merged.setAccessTimeNanos(modifyNanos);
      }
      if (change.getModifyTimeNow()) {
        merged.setModifyTimeNanos(modifyNanos);
      }
      attributes = merged.build();
      report();
      return true;
    }
  }

  @Override
  public boolean isClean() {
    synchronized (lock) {
      return attributes == null && super.isClean();
    }
  }

  /** Must be taken before the committed state is read, so that no write is missed. */
  View view(long offset, long length) {
    synchronized (lock) {
      return new View(
          buffer.view(offset, length),
          buffer.unjournaledEnd(),
          buffer.writtenBytes(),
          modifyNanos,
          attributes);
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
      if (sealedAttributes != null) {
        commitSealed(null);
      }
    } finally {
      committing.unlock();
    }
  }

  /** Only for {@link #commit}, which keeps the order. */
  @Override
  public CompletableFuture<Void> flush() {
    synchronized (lock) {
      sealedNanos = modifyNanos;
      sealedAttributes = attributes;
      isNew = false;
      return super.flush();
    }
  }

  @Override
  protected boolean needsSending(Payload payload) {
    return true;
  }

  @Override
  protected void send(Payload payload) {
    commitSealed(payload);
  }

  private void commitSealed(@Nullable Payload payload) {
    Operation.Builder next = Operation.newBuilder().setTimeNanos(sealedNanos).setIsAdmitted(true);
    List<Operation> operations = new ArrayList<>();
    if (payload != null) {
      operations.add(next.setWrite(Write.newBuilder().setInode(number())).build());
    }
    SetAttributes change = sealedAttributes;
    if (change != null) {
      operations.add(next.setSetAttributes(change).build());
    }
    var _ = committer.commit(operations, payload);
    position = committer.lastPosition();
    synchronized (lock) {
      // A later write has changed only the time, and sets that itself.
      attributes = null;
      sealedAttributes = null;
      report();
    }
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
