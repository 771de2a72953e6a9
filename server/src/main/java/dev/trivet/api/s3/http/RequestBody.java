package dev.trivet.api.s3.http;

import dev.trivet.api.s3.errors.S3Error;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A request's body as a blocking stream. The event loop adds pieces and the request's thread reads
 * them. A body that is truncated or stalls throws {@code S3Exception}; it never just ends.
 */
final class RequestBody extends InputStream {
  /** Reading from the socket pauses at this size, and resumes at half of it. */
  private static final int FULL_BYTES = 128 << 10;

  /** The same before the first read, when the request may still wait for a permit. */
  private static final int FULL_UNREAD_BYTES = 16 << 10;

  /**
   * A few bodies of the process get this much more room once as much has been read from them. Each
   * pause of the socket costs two wake-ups.
   */
  private static final int EXTRA_BYTES = 1 << 20;

  private static final Semaphore EXTRA_ROOM = new Semaphore(6);

  /** Only exceeded when a client shuts down its side and Netty drains the kernel's buffer. */
  private static final int MAX_QUEUED_BYTES = 1 << 20;

  /** Pieces this small are copied together, as each would pin a whole receive buffer. */
  private static final int SMALL_PIECE_BYTES = 4 << 10;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final ArrayDeque<ByteBuf> pieces = new ArrayDeque<>();
  private final Duration idleTimeout;
  private final Runnable onRoom;

  private int queuedBytes;
  private long readBytes;

  /** {@link #EXTRA_BYTES} while this body holds a permit of {@link #EXTRA_ROOM}, otherwise 0. */
  private int extraBytes;

  private boolean isBeingRead;
  private boolean isFull;
  private boolean isEnded;
  private @Nullable S3Error failure;

  /** The last of {@code pieces}, if it is a heap buffer that collects small pieces. */
  private @Nullable ByteBuf collector;

  /**
   * @param onRoom called on the reader's thread when the queue is no longer full
   */
  RequestBody(Duration idleTimeout, Runnable onRoom) {
    this.idleTimeout = idleTimeout;
    this.onRoom = onRoom;
  }

  /** Takes ownership of the piece. */
  void add(ByteBuf piece, boolean isLast) {
    lock.lock();
    try {
      if (queuedBytes > MAX_QUEUED_BYTES + extraBytes) {
        fail(S3Error.INCOMPLETE_BODY);
      }
      if (failure != null || !piece.isReadable()) {
        piece.release();
      } else {
        queuedBytes += piece.readableBytes();
        isFull |=
            !isLast && queuedBytes >= (isBeingRead ? FULL_BYTES + extraBytes : FULL_UNREAD_BYTES);
        enqueue(piece, isLast);
      }
      isEnded |= isLast;
      changed.signal();
    } finally {
      lock.unlock();
    }
  }

  private void enqueue(ByteBuf piece, boolean isLast) {
    if (isLast || pieces.isEmpty() || piece.readableBytes() > SMALL_PIECE_BYTES) {
      pieces.add(piece);
      collector = null;
      return;
    }
    if (collector == null || collector.writableBytes() < piece.readableBytes()) {
      collector = Unpooled.buffer(2 * SMALL_PIECE_BYTES);
      pieces.add(collector);
    }
    collector.writeBytes(piece);
    piece.release();
  }

  /** Drops what is queued and makes further reads throw. */
  void fail(S3Error error) {
    lock.lock();
    try {
      if (failure == null) {
        failure = error;
      }
      pieces.forEach(ByteBuf::release);
      pieces.clear();
      queuedBytes = 0;
      if (extraBytes > 0) {
        extraBytes = 0;
        EXTRA_ROOM.release();
      }
      isFull = false;
      changed.signal();
    } finally {
      lock.unlock();
    }
  }

  void discard() {
    fail(S3Error.INCOMPLETE_BODY);
  }

  /** Whether the last piece has arrived. */
  boolean isEnded() {
    lock.lock();
    try {
      return isEnded;
    } finally {
      lock.unlock();
    }
  }

  boolean isFull() {
    lock.lock();
    try {
      return isFull;
    } finally {
      lock.unlock();
    }
  }

  /** Waits until a read would not block; returns false if the time runs out first. */
  private boolean awaitReadable() {
    try {
      long leftNanos = idleTimeout.toNanos();
      while (pieces.isEmpty() && !isEnded && failure == null) {
        if (leftNanos <= 0) {
          return false;
        }
        leftNanos = changed.awaitNanos(leftNanos);
      }
      return true;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw S3Error.SERVICE_UNAVAILABLE.exception("The node is stopping");
    }
  }

  @Override
  public int read() {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] target, int offset, int length) {
    if (length == 0) {
      return 0;
    }
    lock.lock();
    try {
      isBeingRead = true;
      if (!awaitReadable()) {
        fail(S3Error.REQUEST_TIMEOUT);
      }
      if (failure != null) {
        throw failure.exception();
      }
      return pieces.isEmpty() ? -1 : take(target, offset, length);
    } finally {
      lock.unlock();
    }
  }

  private int take(byte[] target, int offset, int length) {
    int count = 0;
    while (count < length && !pieces.isEmpty()) {
      ByteBuf piece = pieces.element();
      int step = Math.min(length - count, piece.readableBytes());
      piece.readBytes(target, offset + count, step);
      count += step;
      if (!piece.isReadable()) {
        pieces.remove().release();
      }
    }
    if (pieces.isEmpty()) {
      collector = null;
    }
    queuedBytes -= count;
    readBytes += count;
    if (isFull && extraBytes == 0 && readBytes >= EXTRA_BYTES && EXTRA_ROOM.tryAcquire()) {
      extraBytes = EXTRA_BYTES;
    }
    if (isFull && queuedBytes <= (FULL_BYTES + extraBytes) / 2) {
      isFull = false;
      onRoom.run();
    }
    return count;
  }
}
