package dev.trivet.mount;

import dev.trivet.mount.cache.Inode;
import dev.trivet.mount.cache.MetadataCache;
import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.journal.JournalEntry;
import dev.trivet.mount.journal.Payload;
import dev.trivet.mount.posix.FileTypes;
import dev.trivet.mount.writeback.BufferedFile;
import dev.trivet.mount.writeback.FileBuffer;
import dev.trivet.mount.writeback.FileBuffer.Layer;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Write;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A file of an exclusive mount. A flush, or enough data, seals a layer, which joins the journal as
 * one entry: a small one at once, a large one when its upload has finished. So no commit waits for
 * an upload.
 *
 * <p>Thread-safe; the state is guarded by the cache's lock. The inode is pinned.
 */
final class OpenFile extends BufferedFile {
  private static final int MAX_UPLOADS = 2;

  private final Inode inode;
  private final MetadataCache cache;
  private final Changes changes;
  private final StoredFiles store;
  private final OpenFiles owner;

  OpenFile(Inode inode, MetadataCache cache, Changes changes, StoredFiles store, OpenFiles owner) {
    super(cache, inode.number(), inode.attributes().getSizeBytes(), MAX_UPLOADS);
    this.inode = inode;
    this.cache = cache;
    this.changes = changes;
    this.store = store;
    this.owner = owner;
  }

  /** Its number may be read without the lock. */
  Inode inode() {
    return inode;
  }

  /** See {@link Inode#attributes}. */
  Attributes journaledAttributes() {
    synchronized (cache) {
      return inode.attributes();
    }
  }

  /** Buffers bytes; the caller has made room for them. */
  void write(long offset, ByteBuffer data) {
    synchronized (cache) {
      long now = changes.now();
      buffer.dirty().write(offset, data);
      inode.update(each -> each.setModifyTimeNanos(now).setChangeTimeNanos(now));
      if (isFull()) {
        seal();
      }
      report();
    }
  }

  /** Fills the target from its position to its limit, or to the end of the file. */
  void read(long offset, ByteBuffer target) {
    FileBuffer.View view;
    int count;
    synchronized (cache) {
      count = Math.clamp(inode.visibleAttributes().getSizeBytes() - offset, 0, target.remaining());
      view = buffer.view(offset, count);
    }
    ByteBuffer part = target.slice(target.position(), count);
    int stored = Math.clamp(view.storedEnd() - offset, 0, count);
    if (stored > 0 && !view.covers(offset, offset + stored)) {
      var _ = store.read(inode.number(), offset, part.limit(stored));
      part.limit(count);
    }
    view.layOver(part, offset);
    target.position(target.position() + count);
  }

  /** Makes all earlier changes of this file durable, including its creation and its names. */
  void sync() {
    Futures.join(flush());
    changes.awaitDurable(sequence());
  }

  /** The journal entry of the last change. */
  long sequence() {
    synchronized (cache) {
      return inode.sequence();
    }
  }

  /** Waits until the oldest buffered data is committed, while later uploads continue. */
  void freeMemory() {
    Futures.join(flushOldest());
    changes.awaitCommit(sequence());
  }

  @Override
  protected boolean needsSending(Payload payload) {
    return !payload.fitsInline();
  }

  @Override
  protected void send(Payload payload) {
    payload.upload(store);
  }

  /** The entry carries the times that programs have already seen, so they do not move. */
  @Override
  protected void join(Layer layer) {
    Attributes before = inode.attributes();
    long time = before.getChangeTimeNanos();
    List<Operation> operations = new ArrayList<>(2);
    Write.Builder write =
        Write.newBuilder().setInode(inode.number()).setMinimumSizeBytes(layer.end());
    operations.add(changes.accepted(Operation.newBuilder().setWrite(write), time));
    if (operations.getFirst().getTimeNanos() != before.getModifyTimeNanos()) {
      SetAttributes.Builder times =
          SetAttributes.newBuilder()
              .setInode(inode.number())
              .setModifyTimeNanos(before.getModifyTimeNanos());
      operations.add(changes.accepted(Operation.newBuilder().setSetAttributes(times), time));
    }
    inode.update(
        each ->
            each.setSizeBytes(Math.max(before.getSizeBytes(), layer.end()))
                .setStoredBytes(before.getStoredBytes() + layer.bytesFrom(before.getSizeBytes())));
    layer.sequence = changes.record(operations, layer.payload, this::committed, inode);
  }

  /**
   * Records an operation that sets the size. Must be called under the lock, when everything written
   * is in the journal.
   */
  void truncate(Operation operation, long size) {
    Attributes before = inode.attributes();
    long removed = Math.max(0, before.getSizeBytes() - size);
    // Programs take a file without blocks for one large hole.
    long least = Math.min(1, Math.min(size, before.getStoredBytes()));
    long stored = size == 0 ? 0 : Math.max(least, before.getStoredBytes() - removed);
    long reservedEnd = size > before.getSizeBytes() ? before.getReservedEnd() : 0;
    inode.update(
        each -> each.setSizeBytes(size).setStoredBytes(stored).setReservedEnd(reservedEnd));
    buffer.truncate(size).sequence =
        changes.record(List.of(operation), null, this::committed, inode);
  }

  private void committed(long sequence, OperationResult result) {
    synchronized (cache) {
      Layer oldest = buffer.journaled.peekFirst();
      if (oldest != null && oldest.sequence == sequence) {
        buffer.removeCommitted();
        adoptSizes(result.getAttributes());
        report();
      }
    }
  }

  /** Only the cluster knows which writes filled holes. */
  private void adoptSizes(Attributes stored) {
    buffer.setStoredSize(stored.getSizeBytes());
    if (buffer.journaled.isEmpty()) {
      inode.update(each -> each.setStoredBytes(stored.getStoredBytes()));
    }
  }

  /**
   * Has the cluster decide an operation on this file's content, after all earlier writes. The
   * operation must not shrink the file. See {@link Changes#propose}.
   */
  OperationResult propose(Operation.Builder operation, @Nullable Payload payload) {
    Futures.join(flush());
    if (payload != null && !payload.fitsInline()) {
      payload.upload(store);
    }
    JournalEntry.Listener adopt =
        (sequence, result) -> {
          Attributes stored = result.getAttributes();
          inode.update(
              each ->
                  each.setSizeBytes(Math.max(each.getSizeBytes(), stored.getSizeBytes()))
                      .setReservedEnd(stored.getReservedEnd())
                      .setModifyTimeNanos(stored.getModifyTimeNanos())
                      .setChangeTimeNanos(stored.getChangeTimeNanos()));
          adoptSizes(stored);
          cache.changed(inode, sequence);
        };
    return changes.propose(operation, payload, adopt);
  }

  /** The next hole or data at or after an offset; the file's size if there is none. */
  long seek(long offset, boolean wantsHole) {
    Futures.join(flush());
    Attributes known = journaledAttributes();
    // Reporting holes as data is always allowed.
    if (!changes.isExtended() || FileTypes.isDense(known)) {
      return wantsHole ? known.getSizeBytes() : offset;
    }
    changes.awaitCommit(sequence());
    return store.seek(inode.number(), offset, wantsHole);
  }

  @Override
  protected void resized(long heldBytes, long writtenBytes) {
    // A clean file may be untracked already, and its inode belong to another instance.
    if (writtenBytes != 0 || buffer.writtenBytes() != 0) {
      inode.setBuffered(buffer.unjournaledEnd(), buffer.writtenBytes());
    }
    owner.resized(this, heldBytes, writtenBytes);
  }
}
