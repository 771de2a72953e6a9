package dev.trivet.files.writeback;

import static java.util.Objects.requireNonNull;

import dev.trivet.files.queue.DirtyRanges;
import dev.trivet.files.queue.FileRange;
import dev.trivet.files.queue.Payload;
import dev.trivet.files.threads.Threads;
import dev.trivet.files.writeback.FileBuffer.Layer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A regular file that is open or has uncommitted data, and the write-back of that data.
 *
 * <p>Writes are buffered and then sealed into layers. A layer is first <em>sent</em>, if it needs
 * that: a step on another thread that may block and fail. Layers then <em>join</em> the mount's
 * changes in order and each as a whole, so the cluster always has a prefix of a file's writes.
 * After a failure all data is kept, and only a flush sends again.
 *
 * <p>A layer that may not join is <em>proposed</em> instead. The cluster may reject it, so it keeps
 * waiting until it is decided, and so do all later ones.
 *
 * <p>Thread-safe; the state is guarded by the lock of the mount's {@link BufferedFiles}.
 */
public abstract class BufferedFile {
  /** A layer is full at this size, or at this many separate ranges. */
  public static final long LAYER_BYTES = 8 << 20;

  private static final int LAYER_RANGES = 256;

  private static final Executor SENDERS = Threads.pool("upload", 32);

  protected final Object lock;
  protected final FileBuffer buffer;
  private final long number;
  private final int maxSending;
  private long reportedHeldBytes;
  private long reportedWrittenBytes;
  private int sending;
  private boolean isFailed;

  /** The layer that the cluster is deciding. */
  private @Nullable Layer proposed;

  /** Whether the last periodic check found data that is still not in the queue. */
  private boolean wasDirty;

  /** The number of open handles; changed under the lock, or while no request runs. */
  public int handles;

  /** Whether it was created with O_TMPFILE and has never had a name. */
  public volatile boolean isLinkable;

  protected BufferedFile(Object lock, long number, long storedSize, int maxSending) {
    this.lock = lock;
    this.number = number;
    this.buffer = new FileBuffer(storedSize);
    this.maxSending = maxSending;
  }

  protected abstract boolean needsSending(Payload payload);

  /** Called without the lock. */
  protected abstract void send(Payload payload);

  /** Runs {@link #send}. A mount should have its own, which no other mount's outage fills. */
  protected Executor senders() {
    return SENDERS;
  }

  /** Called under the lock; must not block. The layer stays in the buffer until it is committed. */
  protected abstract void join(Layer layer);

  /** Whether the oldest waiting layer may {@link #join} now. Called under the lock. */
  protected boolean mayJoin() {
    return true;
  }

  /**
   * Called under the lock for a layer that may not join; must not block.
   *
   * @return true if {@link #committed} or {@link #rejected} follows on another thread; false if the
   *     layer is to wait for the next flush
   */
  protected boolean propose(Layer layer) {
    return false;
  }

  /**
   * Ends a proposal, under the lock.
   *
   * @param adopt runs when the layer has left the buffer, before the next one is written back
   */
  protected final void committed(Layer layer, Runnable adopt) {
    proposed = null;
    buffer.removeDecided(layer);
    adopt.run();
    advance();
    report();
    layer.joined.complete(null);
  }

  /** Ends a proposal and keeps its data. */
  protected final void rejected(Layer layer, RuntimeException failure) {
    ended(layer, failure, () -> proposed = null);
  }

  /** Called under the lock whenever the buffer has changed, with the differences. */
  protected abstract void resized(long heldBytes, long writtenBytes);

  /**
   * Consumes bytes that bypass the buffer. They are copied, because a request's buffer is reused
   * and an abandoned upload may still read from the payload.
   */
  public static Payload copyOf(long offset, ByteBuffer data) {
    ByteBuffer copy = ByteBuffer.allocate(data.remaining()).put(data).flip();
    return new Payload(List.of(new FileRange(offset, copy)));
  }

  /** Of the inode. */
  public long number() {
    return number;
  }

  /** Whether the writes that are not sealed yet fill a layer. */
  public boolean isFull() {
    synchronized (lock) {
      DirtyRanges dirty = buffer.dirty();
      return dirty.writtenBytes() >= LAYER_BYTES || dirty.pieceCount() >= LAYER_RANGES;
    }
  }

  /** Whether there are writes to write back, and none of them is sealed. Called under the lock. */
  protected boolean hasOnlyUnsealedWrites() {
    return buffer.waiting.isEmpty() && buffer.isDirty();
  }

  /** Starts to write back the latest writes, unless sending has failed. Called under the lock. */
  protected void seal() {
    buffer.seal();
    advance();
  }

  /**
   * Starts to write back everything. The future completes when all earlier writes have joined, and
   * fails if sending does.
   */
  public CompletableFuture<Void> flush() {
    synchronized (lock) {
      wasDirty = false;
      if (proposed != null && !proposed.joined.isDone() && buffer.isDirty()) {
        // All writes that arrive until the decision then share one layer (group commit).
        return proposed.joined.thenCompose(_ -> flushNow());
      }
      return flushNow();
    }
  }

  private CompletableFuture<Void> flushNow() {
    synchronized (lock) {
      buffer.seal();
      return flushSealed();
    }
  }

  /** As {@link #flush}, for the writes that are sealed already. */
  protected CompletableFuture<Void> flushSealed() {
    synchronized (lock) {
      isFailed = false;
      advance();
      report();
      return joined(buffer.waiting.peekLast());
    }
  }

  /** As {@link #flush}, for the oldest layer; later ones continue. */
  protected CompletableFuture<Void> flushOldest() {
    synchronized (lock) {
      if (!buffer.queued.isEmpty()) {
        return joined(null);
      }
      if (buffer.waiting.isEmpty() || isFailed) {
        var _ = flush();
      }
      return joined(buffer.waiting.peekFirst());
    }
  }

  private static CompletableFuture<Void> joined(@Nullable Layer layer) {
    return layer == null ? CompletableFuture.completedFuture(null) : layer.joined;
  }

  private void advance() {
    while (proposed == null && !buffer.waiting.isEmpty() && isReady(buffer.waiting.getFirst())) {
      if (!mayJoin()) {
        if (!isFailed && propose(buffer.waiting.getFirst())) {
          proposed = buffer.waiting.getFirst();
        }
        break;
      }
      Layer layer = buffer.waiting.removeFirst();
      buffer.queued.add(layer);
      join(layer);
      layer.joined.complete(null);
    }
    for (Layer layer : buffer.waiting) {
      if (!isReady(layer) && !layer.isSending && !isFailed && sending < maxSending) {
        layer.isSending = true;
        sending++;
        senders().execute(() -> runSend(layer));
      }
    }
  }

  private boolean isReady(Layer layer) {
    return layer.isSent || layer.payload == null || !needsSending(layer.payload);
  }

  private void runSend(Layer layer) {
    RuntimeException failure = new IllegalStateException("a write-back ended unexpectedly");
    try {
      send(requireNonNull(layer.payload));
      failure = null;
    } catch (RuntimeException e) {
      failure = e;
    } finally {
      sent(layer, failure);
    }
  }

  private void sent(Layer layer, @Nullable RuntimeException failure) {
    ended(
        layer,
        failure,
        () -> {
          sending--;
          layer.isSending = false;
          layer.isSent = failure == null;
        });
  }

  private void ended(Layer layer, @Nullable RuntimeException failure, Runnable record) {
    List<CompletableFuture<Void>> failed = new ArrayList<>();
    synchronized (lock) {
      record.run();
      if (failure != null && buffer.waiting.contains(layer)) {
        isFailed = true;
        for (Layer each : buffer.waiting) {
          failed.add(each.joined);
          each.joined = new CompletableFuture<>();
        }
      }
      advance();
      report();
    }
    if (failure != null) {
      failed.forEach(future -> future.completeExceptionally(failure));
    }
  }

  /** Drops the writes that are not in the queue; returns how many bytes they had. */
  public long discard() {
    synchronized (lock) {
      long before = buffer.writtenBytes();
      List<Layer> dropped = buffer.discard();
      isFailed = false;
      report();
      dropped.forEach(layer -> layer.joined.complete(null));
      return before - buffer.writtenBytes();
    }
  }

  /** Frees all memory, when the queue is closed. */
  public void abandon() {
    synchronized (lock) {
      buffer.forgetQueued();
      discard();
    }
  }

  /** Whether data that is not in the queue was already here at the previous call. */
  public boolean isOld() {
    synchronized (lock) {
      boolean isOld = wasDirty && buffer.hasUnqueued();
      wasDirty = buffer.hasUnqueued();
      return isOld;
    }
  }

  /** Whether everything written is in the queue or committed. */
  public boolean isQueued() {
    synchronized (lock) {
      return !buffer.hasUnqueued();
    }
  }

  /** Whether everything written is committed. */
  public boolean isClean() {
    synchronized (lock) {
      return buffer.isEmpty();
    }
  }

  public long heldBytes() {
    synchronized (lock) {
      return buffer.heldBytes();
    }
  }

  /** Must follow each change of the buffer, under the lock. */
  protected void report() {
    long held = buffer.heldBytes() - reportedHeldBytes;
    long written = buffer.writtenBytes() - reportedWrittenBytes;
    reportedHeldBytes += held;
    reportedWrittenBytes += written;
    resized(held, written);
  }
}
