package dev.trivet.peer.frames;

import static com.google.common.base.Preconditions.checkState;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.FrameReader;
import dev.trivet.frames.FrameWriter;
import dev.trivet.frames.Frames;
import dev.trivet.frames.TlsTransport;
import dev.trivet.frames.Transport;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.function.IntFunction;
import javax.net.ssl.SSLEngine;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A framed connection to another node. Its methods block, and send from the caller's buffers.
 *
 * <p>They throw the other node's rejection, or UNREACHABLE, after which the connection {@link
 * #isBroken is broken}. Used by one thread at a time, except for {@link #cancel}.
 */
public final class PeerConnection implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerConnection.class);
  private static final int INPUT_BYTES = 8 << 10;
  private static final int OUTPUT_BYTES = 32 << 10;
  private static final int KEEPALIVE_SECONDS = 5;

  private final String address;
  private final SocketChannel socket;
  private final Selector selector;
  private final Arena memory = Arena.ofShared();
  private final Transport transport;
  private final FrameReader reader;
  private final FrameWriter writer;
  private int pending;
  private volatile boolean isBroken;

  /** Does not connect yet. */
  PeerConnection(String address, @Nullable SSLEngine tls) throws IOException {
    this.address = address;
    this.socket = SocketChannel.open();
    try {
      this.selector = Selector.open();
    } catch (IOException e) {
      socket.close();
      throw e;
    }
    IntFunction<ByteBuffer> buffers = bytes -> memory.allocate(bytes).asByteBuffer();
    Transport plain = new Transport.Plain(socket);
    this.transport = tls == null ? plain : new TlsTransport(plain, tls, buffers);
    this.reader = new FrameReader(transport, buffers.apply(INPUT_BYTES));
    this.writer = new FrameWriter(transport, buffers.apply(OUTPUT_BYTES));
  }

  /** Connects and authenticates. */
  void connect(InetSocketAddress target, String hello, Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    try {
      socket.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
      socket.connect(target);
      while (!socket.finishConnect()) {
        await(SelectionKey.OP_CONNECT, deadline);
      }
      greet(deadline);
    } catch (IOException e) {
      throw broken(e);
    }
    send(Frames.HELLO, timeout, UTF_8.encode(hello));
    awaitResponses(0, timeout);
  }

  private void greet(long deadline) throws IOException {
    ByteBuffer preface = US_ASCII.encode(Frames.PREFACE);
    ByteBuffer greeting = ByteBuffer.allocate(Frames.GREETING.length());
    while (greeting.hasRemaining()) {
      int count = preface.hasRemaining() ? transport.write(preface) : transport.read(greeting);
      if (count < 0) {
        throw new EOFException("the connection was closed");
      }
      if (count == 0) {
        awaitInput(deadline);
      }
    }
    if (!greeting.flip().equals(US_ASCII.encode(Frames.GREETING))) {
      throw new IOException("the node serves no frames yet");
    }
  }

  /** Returns when the socket has taken the request. The parts' positions do not change. */
  public void send(int type, Duration timeout, ByteBuffer... parts) {
    long deadline = System.nanoTime() + timeout.toNanos();
    try {
      requireIntact();
      writer.add(type, parts);
      pending++;
      while (!writer.flush()) {
        await(SelectionKey.OP_WRITE, deadline);
      }
    } catch (IOException e) {
      throw broken(e);
    }
  }

  /** Discards responses until no more than a number are pending. The timeout applies to each. */
  public void awaitResponses(int maxPending, Duration timeout) {
    while (pending > maxPending) {
      var _ = receive(timeout, ByteBuffer::allocate);
    }
  }

  /**
   * Returns the next response, which is valid until the connection is used again.
   *
   * @param buffers supplies the memory for a large response, given its size
   */
  public ByteBuffer receive(Duration timeout, IntFunction<ByteBuffer> buffers) {
    checkState(pending > 0, "no request is pending");
    long deadline = System.nanoTime() + timeout.toNanos();
    ByteBuffer payload;
    try {
      while ((payload = reader.next(buffers)) == null) {
        awaitInput(deadline);
      }
    } catch (IOException | TrivetException e) {
      throw broken(e);
    }
    pending--;
    if (reader.type() != Frames.OK) {
      throw Frames.decodeError(payload);
    }
    return payload;
  }

  /** Continues after an accepted {@link MessageStream#OPEN}. Close the stream before this. */
  public MessageStream toStream() throws IOException {
    // An idle stream would not notice that the other host is gone.
    socket
        .setOption(StandardSocketOptions.SO_KEEPALIVE, true)
        .setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEPALIVE_SECONDS)
        .setOption(ExtendedSocketOptions.TCP_KEEPINTERVAL, 1);
    SelectionKey key = socket.register(selector, SelectionKey.OP_READ);
    return new MessageStream(transport, reader, writer, new Selected(key));
  }

  private record Selected(SelectionKey key) implements MessageStream.Readiness {
    @Override
    public void awaitReady(boolean hasOutput) throws IOException {
      key.interestOps(SelectionKey.OP_READ | (hasOutput ? SelectionKey.OP_WRITE : 0));
      key.selector().select(_ -> {});
    }

    @Override
    public void wakeUp() {
      key.selector().wakeup();
    }
  }

  /** Makes the running call and all later ones fail. Thread-safe, and does not block. */
  void cancel() {
    isBroken = true;
    selector.wakeup();
  }

  boolean isBroken() {
    return isBroken;
  }

  boolean isReusable() {
    return !isBroken && pending == 0;
  }

  private void awaitInput(long deadline) throws IOException {
    await(transport.flush() ? SelectionKey.OP_READ : SelectionKey.OP_WRITE, deadline);
  }

  private void await(int operation, long deadline) throws IOException {
    requireIntact();
    long left = deadline - System.nanoTime();
    if (left <= 0) {
      throw new SocketTimeoutException("the node did not respond in time");
    }
    socket.register(selector, operation);
    selector.select(_ -> {}, Math.ceilDiv(left, 1_000_000));
  }

  private void requireIntact() throws InterruptedIOException {
    if (isBroken || Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("the call was cancelled");
    }
  }

  private TrivetException broken(Exception cause) {
    isBroken = true;
    return Thread.currentThread().isInterrupted()
        ? ErrorCode.STOPPING.exception(ErrorCode.STOPPING.text(), cause)
        : ErrorCode.UNREACHABLE.exception(
            "the connection to " + address + " failed: " + cause.getMessage(), cause);
  }

  /** Must be called exactly once. */
  @Override
  public void close() {
    try (memory;
        socket;
        selector) {
      isBroken = true;
    } catch (IOException e) {
      LOG.debug("failed to close the connection to {}", address, e);
    }
  }
}
