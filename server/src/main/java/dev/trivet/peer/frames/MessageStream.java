package dev.trivet.peer.frames;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.FrameReader;
import dev.trivet.frames.FrameWriter;
import dev.trivet.frames.Frames;
import dev.trivet.frames.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A connection between two nodes on which both send messages whenever they like. A message is any
 * number of {@link #PART} frames and a {@link #LAST} one. {@link Frames#OK} ends one direction.
 *
 * <p>Any thread may send, and writes to the socket itself without blocking. The connection's own
 * thread receives, and writes what the socket did not take at once.
 */
public final class MessageStream implements AutoCloseable {
  /** The request that turns a connection into a stream. It carries the name of a method. */
  public static final int OPEN = 24;

  /** The largest message between nodes: a command or an extent frame, plus overhead. */
  public static final int MAX_MESSAGE_BYTES = 16 << 20;

  static final int PART = 25;
  static final int LAST = 26;

  /** Small enough to be an ordinary object for the garbage collector. */
  private static final int PART_BYTES = 256 << 10;

  /** The senders' windows are smaller, so only a node that has stopped reading gets this far. */
  private static final int MAX_BACKLOG_BYTES = 3 * MAX_MESSAGE_BYTES;

  /** How the connection's thread waits for its socket. */
  interface Readiness {
    /** Returns when there is input, room for wanted output, or a wake-up, and maybe earlier. */
    void awaitReady(boolean hasOutput) throws IOException;

    /** Ends the current or the next wait. */
    void wakeUp();
  }

  private final Readiness socket;

  @GuardedBy("this") private final Transport transport;

  @GuardedBy("this") private final FrameReader reader;

  @GuardedBy("this") private final FrameWriter writer;

  /** The parts of the next message so far. */
  @GuardedBy("this") private ByteString received = ByteString.EMPTY;

  @GuardedBy("this") private boolean hasInputEnded;

  /** Once this is set, nothing touches the buffers, which the connection may then free. */
  @GuardedBy("this") private @Nullable IOException failure;

  private volatile boolean hasBacklog;

  MessageStream(Transport transport, FrameReader reader, FrameWriter writer, Readiness socket) {
    this.transport = transport;
    this.reader = reader;
    this.writer = writer;
    this.socket = socket;
  }

  /** Whether the socket has taken everything that was sent. */
  public boolean isReady() {
    return !hasBacklog;
  }

  /** Takes over the array. A failure shows in {@link #receive}. */
  public synchronized void send(byte[] message) {
    if (failure != null) {
      return;
    }
    int start = 0;
    for (; message.length - start > PART_BYTES; start += PART_BYTES) {
      writer.add(PART, ByteBuffer.wrap(message, start, PART_BYTES));
    }
    writer.add(LAST, ByteBuffer.wrap(message, start, message.length - start));
    flush();
  }

  /** Tells the other node that no message follows, because of an error if there is one. */
  public synchronized void finish(@Nullable TrivetException error) {
    if (failure != null) {
      return;
    }
    if (error == null) {
      writer.add(Frames.OK);
    } else {
      writer.add(Frames.ERROR, Frames.encodeError(error));
    }
    flush();
  }

  @GuardedBy("this") private void flush() {
    try {
      if (!hasBacklog && !writer.flush()) {
        hasBacklog = true;
        socket.wakeUp();
      } else if (hasBacklog && writer.queuedBytes() > MAX_BACKLOG_BYTES) {
        throw new IOException("the other node does not read its messages");
      }
    } catch (IOException e) {
      fail(e);
    }
  }

  /**
   * Waits for the next message. Confined to the connection's thread.
   *
   * @param onReady runs whenever the stream has become ready again
   * @return null, once, if the other node has finished without an error
   * @throws IOException if the connection is broken or closed, or has carried an error
   */
  public @Nullable ByteString receive(Runnable onReady) throws IOException {
    // A read before the first wait would nearly always find nothing.
    for (boolean hasWaited = false; ; hasWaited = true) {
      if (hasBacklog && drain()) {
        onReady.run();
      }
      synchronized (this) {
        requireOpen();
        if ((hasWaited || reader.hasInput() || transport.hasInput()) && readMessage()) {
          ByteString message = received;
          received = ByteString.EMPTY;
          return hasInputEnded ? null : message;
        }
      }
      socket.awaitReady(hasBacklog);
    }
  }

  private synchronized boolean drain() throws IOException {
    requireOpen();
    hasBacklog = !writer.flush();
    return !hasBacklog;
  }

  /** Returns whether a message or the end of the input is complete. */
  @GuardedBy("this") private boolean readMessage() throws IOException {
    try {
      for (ByteBuffer payload; (payload = reader.next(ByteBuffer::allocate)) != null; ) {
        int type = reader.type();
        if (type == Frames.ERROR) {
          throw Frames.decodeError(payload);
        }
        if (hasInputEnded || (type != PART && type != LAST && type != Frames.OK)) {
          throw new IOException("unexpected frame of type " + type);
        }
        Frames.requireLength(received.size() + (long) payload.remaining(), MAX_MESSAGE_BYTES);
        // The reader reuses its own buffer, which is direct.
        received =
            received.concat(
                payload.isDirect()
                    ? ByteString.copyFrom(payload)
                    : UnsafeByteOperations.unsafeWrap(payload));
        hasInputEnded = type == Frames.OK;
        if (type != PART) {
          return true;
        }
      }
      return false;
    } catch (TrivetException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  @GuardedBy("this") private void requireOpen() throws IOException {
    if (failure != null) {
      throw failure;
    }
  }

  private synchronized void fail(IOException cause) {
    if (failure == null) {
      failure = cause;
      socket.wakeUp();
    }
  }

  /** Makes {@link #receive} fail, and drops the backlog. Thread-safe. */
  @Override
  public void close() {
    fail(new IOException("the stream was closed"));
  }
}
