package dev.trivet.client.internal.frames;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.FrameReader;
import dev.trivet.frames.FrameWriter;
import dev.trivet.frames.Frames;
import dev.trivet.frames.SessionFrames;
import dev.trivet.frames.TlsTransport;
import dev.trivet.frames.Transport;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * A connection to one node, which responds to requests in order. Used by one thread at a time; any
 * thread may close it.
 *
 * <p>Methods throw {@link TrivetException}. If the connection {@link #isOpen is still open}
 * afterwards, one request was rejected. Otherwise the outcome of all pending requests is unknown.
 */
public final class FrameConnection implements AutoCloseable {
  private static final int INPUT_BYTES = 20 << 10;
  static final int OUTPUT_BYTES = 36 << 10;

  private final FrameClient client;
  private final String endpoint;
  private final SocketChannel socket;
  private final Transport transport;
  private final FrameReader reader;
  private final FrameWriter writer;
  private final SendBacklog backlog;
  private final List<FrameConnection> alone = List.of(this);
  private final AtomicBoolean isOpen = new AtomicBoolean(true);
  private final FrameWaiter waiter;
  private String token = "";
  private String memberName = "";
  private String incarnation = "";
  private int pending;

  /** Volatile for a {@link SocketMessages}, which waits while other threads send. */
  private volatile boolean isFlushed = true;

  private boolean hasInput;

  /** Whether the writer refers to buffers of {@link #sendUncopied}, which are no backlog. */
  private boolean isBorrowing;

  FrameConnection(
      FrameClient client,
      String endpoint,
      SocketChannel socket,
      @Nullable SSLEngine tls,
      SendBacklog backlog,
      int outputBytes) {
    this.client = client;
    this.endpoint = endpoint;
    this.socket = socket;
    this.backlog = backlog;
    Transport plain = new Transport.Plain(socket);
    this.transport = tls == null ? plain : new TlsTransport(plain, tls, ByteBuffer::allocateDirect);
    this.reader = new FrameReader(transport, ByteBuffer.allocateDirect(INPUT_BYTES));
    this.writer = new FrameWriter(transport, ByteBuffer.allocateDirect(outputBytes));
    this.waiter = new FrameWaiter();
  }

  /** Sends the preface, and returns whether the peer is a node that serves frames. */
  boolean greet(long deadlineNanos) {
    ByteBuffer preface = US_ASCII.encode(Frames.PREFACE);
    ByteBuffer greeting = ByteBuffer.allocate(Frames.GREETING.length());
    try {
      while (greeting.hasRemaining()) {
        int count = preface.hasRemaining() ? transport.write(preface) : transport.read(greeting);
        if (count < 0) {
          throw new EOFException("the connection was closed");
        }
        isFlushed = transport.flush();
        if (count == 0) {
          await(deadlineNanos);
        }
      }
    } catch (IOException e) {
      throw broken(e);
    }
    return greeting.flip().equals(US_ASCII.encode(Frames.GREETING));
  }

  void authenticate(String credential, long deadlineNanos) {
    token = credential;
    send(Frames.HELLO, UTF_8.encode(token));
    String identity = UTF_8.decode(receive(deadlineNanos, ByteBuffer::allocate)).toString();
    int at = identity.lastIndexOf('@');
    memberName = identity.substring(0, Math.max(0, at));
    incarnation = identity.substring(at + 1);
  }

  public String endpoint() {
    return endpoint;
  }

  public String memberName() {
    return memberName;
  }

  public String incarnation() {
    return incarnation;
  }

  public boolean isOpen() {
    return isOpen.get();
  }

  /** The number of requests whose responses have not been returned yet. */
  public int pending() {
    return pending;
  }

  /**
   * Sends a request without blocking. What the socket does not take is copied and queued, so the
   * parts, whose positions do not change, may be reused at once.
   *
   * @throws TrivetException REQUEST_TOO_LARGE; UNREACHABLE; TOO_MANY_REQUESTS if the queue is full,
   *     which closes the connection
   */
  public void send(int type, ByteBuffer... parts) {
    requireOpen();
    writer.add(type, parts);
    pending++;
    flush();
    writer.copyUnsent();
  }

  /**
   * Like {@link #send}, but the parts must not change, and nothing else may be sent, until {@link
   * #isFlushed}.
   */
  void sendUncopied(int type, ByteBuffer... parts) {
    requireOpen();
    writer.add(type, parts);
    pending++;
    isBorrowing = true;
    flush();
  }

  /**
   * Checks that the node accepts a new connection, because one that hangs or loses power closes
   * none.
   */
  void requireNodeIsUp(Duration timeout) {
    try {
      client.connect(endpoint, timeout).close();
    } catch (TrivetException e) {
      if (e.code() == ErrorCode.UNREACHABLE || e.code() == ErrorCode.DEADLINE_EXCEEDED) {
        throw broken(e);
      }
    }
  }

  boolean isFlushed() {
    return isFlushed;
  }

  /** Ends the current or the next {@link #awaitProgress}. Any thread may call it. */
  void wakeUp() {
    waiter.wakeUp();
  }

  /** Waits until {@link #poll} may make progress, or for the timeout. */
  void awaitProgress(long timeoutNanos) {
    waiter.await(alone, timeoutNanos);
  }

  /**
   * Sends queued bytes, and returns the next response if it has arrived. Never blocks. The response
   * is valid until the next one is requested.
   */
  public @Nullable ByteBuffer poll() {
    return poll(ByteBuffer::allocate);
  }

  private @Nullable ByteBuffer poll(IntFunction<ByteBuffer> buffers) {
    ByteBuffer payload = pollFrame(buffers);
    if (payload == null) {
      return null;
    }
    pending--;
    if (reader.type() != Frames.OK) {
      throw error(payload);
    }
    return payload;
  }

  /** As {@link #poll}, for a frame of any type. */
  @Nullable ByteBuffer pollFrame(IntFunction<ByteBuffer> buffers) {
    requireOpen();
    if (!isFlushed) {
      flush();
    }
    ByteBuffer payload;
    try {
      payload = reader.next(buffers);
    } catch (IOException | TrivetException e) {
      throw broken(e);
    }
    hasInput = payload != null && (reader.hasInput() || transport.hasInput());
    return payload;
  }

  /** Of the frame that was returned last. */
  int type() {
    return reader.type();
  }

  /** Decodes an error. If it rejects the connection's token, this closes the connection. */
  TrivetException error(ByteBuffer payload) {
    TrivetException error = Frames.decodeError(payload);
    if (client.dropIfRejected(token, error)) {
      close();
    }
    return error;
  }

  /** As {@link #send}, for a message of {@link SessionFrames}. */
  void sendMessage(int type, long number, ByteBuffer message) {
    requireOpen();
    SessionFrames.write(type, number, message, writer::add);
    flush();
    writer.copyUnsent();
  }

  /**
   * Sends a request and waits for its response. No other request may be pending.
   *
   * @throws TrivetException also DEADLINE_EXCEEDED, which closes the connection
   */
  public ByteBuffer call(int type, Duration timeout, ByteBuffer... parts) {
    requireOpen();
    if (pending != 0) {
      throw new IllegalStateException(pending + " requests are pending");
    }
    send(type, parts);
    return receive(System.nanoTime() + timeout.toNanos(), ByteBuffer::allocate);
  }

  /**
   * Like {@link #call}, but returns the length of a response that it puts at a buffer's position.
   */
  int callInto(int type, Duration timeout, ByteBuffer request, ByteBuffer target) {
    send(type, request);
    ByteBuffer response =
        receive(System.nanoTime() + timeout.toNanos(), bytes -> requireRoom(target, bytes));
    int length = response.remaining();
    // The reader has put a larger one into the target itself.
    if (Frames.HEADER_BYTES + length <= INPUT_BYTES) {
      requireRoom(target, length).put(target.position(), response, 0, length);
    }
    return length;
  }

  private static ByteBuffer requireRoom(ByteBuffer target, int bytes) {
    if (bytes > target.remaining()) {
      throw ErrorCode.INTERNAL.exception(
          "requested " + target.remaining() + " bytes and got " + bytes);
    }
    return target;
  }

  /**
   * Waits for the next response.
   *
   * @param buffers supplies the memory for a large response, given its size
   * @throws TrivetException also DEADLINE_EXCEEDED, which closes the connection
   */
  public ByteBuffer receive(long deadlineNanos, IntFunction<ByteBuffer> buffers) {
    ByteBuffer response;
    do {
      await(deadlineNanos);
      response = poll(buffers);
    } while (response == null);
    return response;
  }

  private void await(long deadlineNanos) {
    requireOpen();
    try {
      long left = deadlineNanos - System.nanoTime();
      if (left <= 0) {
        throw ErrorCode.DEADLINE_EXCEEDED.exception(endpoint + " did not respond in time");
      }
      waiter.await(alone, left);
    } catch (TrivetException e) {
      close();
      throw e;
    }
  }

  /** Prepares a wait, and returns true if input is already buffered. */
  boolean register(Selector selector) throws ClosedChannelException {
    socket.register(selector, SelectionKey.OP_READ | (isFlushed ? 0 : SelectionKey.OP_WRITE), this);
    return hasInput;
  }

  private void flush() {
    try {
      isFlushed = writer.flush();
    } catch (IOException e) {
      throw broken(e);
    }
    isBorrowing &= !isFlushed;
    if (!backlog.resize(isFlushed || isBorrowing ? 0 : writer.queuedBytes())) {
      close();
      throw ErrorCode.TOO_MANY_REQUESTS.exception("too many bytes are queued for " + endpoint);
    }
  }

  private void requireOpen() {
    if (!isOpen()) {
      throw ErrorCode.UNREACHABLE.exception("the connection to " + endpoint + " is closed");
    }
  }

  private TrivetException broken(Exception cause) {
    close();
    return ErrorCode.UNREACHABLE.exception(
        "the connection to " + endpoint + " failed: " + cause.getMessage(), cause);
  }

  @Override
  public void close() {
    if (!isOpen.getAndSet(false)) {
      return;
    }
    backlog.close();
    client.closed(this);
    try (waiter;
        socket) {
      // Another waiter keeps the descriptor open until its next wait.
      socket.shutdownOutput();
    } catch (IOException _) {
      // The node has already ended the connection.
    }
  }
}
