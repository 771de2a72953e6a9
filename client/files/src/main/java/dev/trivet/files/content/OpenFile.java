package dev.trivet.files.content;

import dev.trivet.errors.Errno;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.Inode;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Decision;
import dev.trivet.files.changes.StoredFiles;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.queue.Payload;
import dev.trivet.files.queue.QueuedChange;
import dev.trivet.files.threads.Threads;
import dev.trivet.files.writeback.BufferedFile;
import dev.trivet.files.writeback.FileBuffer;
import dev.trivet.files.writeback.FileBuffer.Layer;
import dev.trivet.posix.FileLimits;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.SetAttributes;
import dev.trivet.proto.files.Write;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A regular file that is open or has uncommitted data. A flush, or enough data, seals a layer,
 * which joins the queue as one entry: a small one at once, a large one when its upload has
 * finished. So no commit waits for an upload.
 *
 * <p>The layers of a file that the mount does not own are proposed instead. Its appends are
 * buffered at offsets that count from the unknown end of the file, so the buffer never holds both
 * kinds of writes.
 *
 * <p>Thread-safe; the state is guarded by the cache's lock. The inode is pinned.
 */
public final class OpenFile extends BufferedFile {
  /** In place of an offset: at the end of the file. */
  public static final long APPEND = -1;

  private static final int MAX_UPLOADS = 2;

  private final Inode inode;
  private final MetadataCache cache;
  private final Changes changes;
  private final StoredFiles store;
  private final OpenFiles owner;
  private final PendingFileChanges proposals;

  /** Whether the buffer holds appends whose offset the cluster chooses. */
  private boolean isAppending;

  /** The undecided truncations that will discard the buffer. No layer may follow them. */
  private int discardingTruncations;

  /** An operation for the entry of the layer that is being proposed; see {@link #flushWith}. */
  private @Nullable Operation trailing;

  /** Whether its delegation ends at the last close. */
  boolean isReturnedAtClose;

  /** The rounds of {@link OpenFiles#proposeDue} until its buffer is written back. */
  int roundsLeft;

  /** The last write-back for which no caller waits. */
  Future<?> backgroundFlush = CompletableFuture.completedFuture(null);

  /** Whether the kernel has written back mapped pages of it. */
  public volatile boolean hasMappedWrites;

  /** Whether a writable descriptor has been closed, so that only a mapping may be left. */
  public volatile boolean mayLackDescriptor;

  public OpenFile(Inode inode, MetadataCache cache, Changes changes, OpenFiles owner) {
    super(cache, inode.number(), inode.attributes().getSizeBytes(), MAX_UPLOADS);
    this.inode = inode;
    this.cache = cache;
    this.changes = changes;
    this.store = changes.store();
    this.proposals = new PendingFileChanges(inode, changes);
    this.owner = owner;
  }

  /** Its number may be read without the lock. */
  public Inode inode() {
    return inode;
  }

  /** See {@link Inode#attributes}. */
  public Attributes queuedAttributes() {
    synchronized (cache) {
      return inode.attributes();
    }
  }

  PendingFileChanges proposals() {
    return proposals;
  }

  /**
   * Buffers bytes, or commits an append that must not be buffered. The caller has made room for
   * them.
   */
  void write(long offset, ByteBuffer data) {
    if (!cache.run(() -> tryBuffer(offset, data))) {
      writeThrough(offset, data);
    }
  }

  private boolean tryBuffer(long offset, ByteBuffer data) {
    boolean isOwned = mayAccept();
    boolean appends = offset == APPEND && !isOwned;
    if (appends && !changes.status().getIsDelegated()) {
      return false;
    }
    if (appends != isAppending && !isClean()) {
      throw MetadataCache.retryAfter(this::commit);
    }
    isAppending = appends;
    long end = offset == APPEND ? inode.visibleAttributes().getSizeBytes() : offset;
    if (end > FileLimits.MAX_FILE_BYTES - data.remaining()) {
      throw new ErrnoException(Errno.EFBIG);
    }
    if (appends && buffer.dirty().end() + data.remaining() > Payload.INLINE_BYTES) {
      seal();
    }
    long now = changes.now();
    buffer.dirty().write(appends ? buffer.dirty().end() : end, data);
    proposals.written(now, isOwned);
    if (isOwned) {
      inode.update(each -> each.setModifyTimeNanos(now).setChangeTimeNanos(now));
    }
    if (isFull()) {
      seal();
    }
    report();
    return true;
  }

  /**
   * As {@link Changes#mayAccept}. What was buffered before the mount owned the file is committed
   * first.
   */
  boolean mayAccept() {
    boolean isOwned = changes.mayAccept(inode);
    if (isOwned && inode.bufferedChange() != null) {
      throw MetadataCache.retryAfter(this::commit);
    }
    return isOwned;
  }

  private void commit() {
    Futures.join(flush());
    changes.awaitCommit(sequence());
  }

  /** Has the cluster decide a write of a shared volume. If it throws, no byte was accepted. */
  void writeThrough(long offset, ByteBuffer data) {
    Payload payload = copyOf(Math.max(0, offset), data.duplicate());
    Write.Builder write = Write.newBuilder().setInode(number()).setAppend(offset == APPEND);
    prepareProposal(payload);
    changes.decide(() ->
        changes.mayAccept(/* isPlain= */ false, inode) && tryBuffer(offset, data)
            ? Decision.ACCEPTED
            : changes.propose(
                List.of(changes.proposed(Operation.newBuilder().setWrite(write))),
                payload,
                (sequence, result) -> proposals.committed(sequence),
                inode));
  }

  /**
   * Buffers a change of mode, owner or times, so that it shares the command of a new file's data.
   * Returns false if the file is not new, or is owned. Must be called inside a run of the cache.
   */
  public boolean bufferAttributes(SetAttributes change, long now) {
    if (handles == 0 || mayAccept() || !proposals.tryBuffer(change, now)) {
      return false;
    }
    buffer.markAttributes();
    report();
    return true;
  }

  /**
   * Proposes the buffered writes and a later operation as one entry, if they need no upload and no
   * other writes are on their way. Must be called inside a run of the cache.
   *
   * @return as {@link #flush}; null if the operation was not proposed
   */
  public @Nullable CompletableFuture<Void> flushWith(Operation operation) {
    if (mayAccept() || !hasOnlyUnsealedWrites()) {
      return null;
    }
    trailing = operation;
    CompletableFuture<Void> flushed = flush();
    boolean isProposed = trailing == null;
    trailing = null;
    return isProposed ? flushed : null;
  }

  /** Whether more than data and its time is buffered. */
  public boolean hasBufferedAttributes() {
    synchronized (cache) {
      return proposals.hasAttributes();
    }
  }

  /** Fills the target from its position to its limit, or to the end of the file. */
  public void read(long offset, ByteBuffer target) {
    FilePart part = cache.run(() -> part(offset, target.remaining()));
    if (part.lacksAppends()) {
      Futures.join(flush());
      part = cache.run(() -> part(offset, target.remaining()));
    }
    part.read(store.cluster(), number(), offset, target);
  }

  private FilePart part(long offset, int length) {
    Inode current = cache.inode(number());
    long storedSize = current.attributes().getSizeBytes();
    if (isAppending && !isQueued()) {
      return new FilePart(new FileBuffer.View(storedSize, List.of()), storedSize, 0, true);
    }
    if (buffer.queued.isEmpty()) {
      buffer.setStoredSize(storedSize);
    }
    long size = inode.visibleAttributes().getSizeBytes();
    boolean isCertain = !buffer.queued.isEmpty() || changes.ownership().owns(number());
    return new FilePart(
        buffer.view(offset, Math.clamp(size - offset, 0, length)),
        size,
        isCertain ? size : buffer.unqueuedEnd(),
        false);
  }

  /** Makes all earlier changes of this file durable, including its creation and its names. */
  public void sync() {
    Futures.join(flush());
    proposals.awaitSeen();
    changes.awaitDurable(sequence());
  }

  /** The queue entry of the last change. */
  public long sequence() {
    synchronized (cache) {
      return inode.sequence();
    }
  }

  /** The queue entry of the last proposal that was committed. */
  public long proposedSequence() {
    return proposals.sequence();
  }

  /** Waits until the oldest buffered data is committed, while later uploads continue. */
  public void freeMemory() {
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

  @Override
  protected Executor senders() {
    return owner.uploads;
  }

  @Override
  protected boolean mayJoin() {
    return inode.bufferedChange() == null && changes.mayAcceptNow(inode);
  }

  @Override
  protected boolean propose(Layer layer) {
    if (discardingTruncations > 0) {
      return false;
    }
    List<Operation> operations = proposals.operations(layer, isAppending);
    if (trailing != null) {
      operations.add(trailing);
      trailing = null;
    }
    try {
      Decision decision =
          changes.propose(
              operations,
              layer.payload,
              (sequence, result) ->
                  committed(layer, () -> proposals.layerCommitted(sequence, isQueued())),
              inode);
      if (isAppending) {
        // A size that includes these bytes must not be cached while they are still buffered.
        cache.changed(inode, decision.sequence());
      }
      onRejection(decision, failure -> rejected(layer, failure));
    } catch (TrivetException stalled) {
      Threads.execute(() -> rejected(layer, stalled));
    }
    return true;
  }

  private static void onRejection(Decision decision, Consumer<RuntimeException> action) {
    var _ =
        decision
            .outcome()
            .exceptionally(failure -> {
              Threads.execute(() -> action.accept((RuntimeException) failure));
              return OperationResult.getDefaultInstance();
            });
  }

  /**
   * Proposes operations that empty the file, under the lock. The buffered writes are dropped only
   * if the cluster commits them.
   */
  public Decision proposeEmptying(List<Operation> operations) {
    Decision decision =
        changes.propose(
            operations,
            null,
            (sequence, result) -> {
              discardingTruncations--;
              discard();
            },
            inode);
    discardingTruncations++;
    onRejection(
        decision,
        failure -> {
          synchronized (cache) {
            discardingTruncations--;
            var _ = flushSealed();
          }
        });
    return decision;
  }

  @Override
  public long discard() {
    synchronized (cache) {
      if (!isQueued()) {
        proposals.discard();
      }
      return super.discard();
    }
  }

  /** The entry carries the times that programs have already seen, so they do not move. */
  @Override
  protected void join(Layer layer) {
    Attributes before = inode.attributes();
    if (buffer.queued.size() == 1) {
      buffer.setStoredSize(before.getSizeBytes());
    }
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
    inode.update(each ->
        each.setSizeBytes(Math.max(before.getSizeBytes(), layer.end()))
            .setStoredBytes(before.getStoredBytes() + layer.bytesFrom(before.getSizeBytes())));
    layer.sequence = changes.record(operations, layer.payload, this::entryCommitted, inode);
  }

  /**
   * Records an operation that sets the size. Must be called under the lock, when everything written
   * is in the queue.
   */
  public void truncate(Operation operation, long size) {
    Attributes before = inode.attributes();
    if (buffer.queued.isEmpty()) {
      buffer.setStoredSize(before.getSizeBytes());
    }
    isAppending = false;
    long removed = Math.max(0, before.getSizeBytes() - size);
    // Programs take a file without blocks for one large hole.
    long least = Math.min(1, Math.min(size, before.getStoredBytes()));
    long stored = size == 0 ? 0 : Math.max(least, before.getStoredBytes() - removed);
    long reservedEnd = size > before.getSizeBytes() ? before.getReservedEnd() : 0;
    inode.update(
        each -> each.setSizeBytes(size).setStoredBytes(stored).setReservedEnd(reservedEnd));
    buffer.truncate(size).sequence =
        changes.record(List.of(operation), null, this::entryCommitted, inode);
  }

  private void entryCommitted(long sequence, OperationResult result) {
    synchronized (cache) {
      Layer oldest = buffer.queued.peekFirst();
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
    if (buffer.queued.isEmpty()) {
      inode.update(each -> each.setStoredBytes(stored.getStoredBytes()));
    }
  }

  /**
   * Has the cluster decide an operation on this file's content, after all earlier writes. The
   * operation must not shrink the file.
   *
   * @param source the file that the operation reads; this one if there is no other
   */
  public OperationResult decide(
      Operation.Builder operation, @Nullable Payload payload, OpenFile source) {
    prepareProposal(payload);
    return changes.make(() -> {
      boolean hasNoFeed = changes.mayAccept(/* isPlain= */ false, inode, source.inode);
      return changes.propose(
          List.of(changes.proposed(operation)),
          payload,
          hasNoFeed ? this::adopt : QueuedChange.Listener.NONE,
          inode,
          source.inode);
    });
  }

  private void prepareProposal(@Nullable Payload payload) {
    Futures.join(flush());
    if (payload != null && !payload.fitsInline()) {
      payload.upload(store);
    }
  }

  private void adopt(long sequence, OperationResult result) {
    Attributes stored = result.getAttributes();
    inode.update(each ->
        each.setSizeBytes(Math.max(each.getSizeBytes(), stored.getSizeBytes()))
            .setReservedEnd(stored.getReservedEnd())
            .setModifyTimeNanos(stored.getModifyTimeNanos())
            .setChangeTimeNanos(stored.getChangeTimeNanos()));
    adoptSizes(stored);
    cache.changed(inode, sequence);
  }

  /** The next hole or data at or after an offset; the file's size if there is none. */
  public long seek(long offset, boolean wantsHole) {
    Futures.join(flush());
    Attributes known = cache.run(() -> cache.inode(number()).attributes());
    // Reporting holes as data is always allowed.
    if (Inode.isDense(known)) {
      return wantsHole ? known.getSizeBytes() : offset;
    }
    changes.awaitCommit(sequence());
    return store.cluster().seek(inode.number(), offset, wantsHole);
  }

  @Override
  protected void resized(long heldBytes, long writtenBytes) {
    // A clean file may be untracked already, and its inode belong to another instance.
    if (writtenBytes != 0 || buffer.writtenBytes() != 0) {
      if (isAppending) {
        inode.setAppended(buffer.writtenBytes());
      } else {
        inode.setBuffered(buffer.unqueuedEnd(), buffer.writtenBytes());
      }
    }
    owner.resized(this, heldBytes, writtenBytes);
  }
}
