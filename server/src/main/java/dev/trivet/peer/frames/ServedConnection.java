package dev.trivet.peer.frames;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.FrameReader;
import dev.trivet.frames.FrameWriter;
import dev.trivet.frames.Frames;
import dev.trivet.frames.TlsTransport;
import dev.trivet.frames.Transport;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The request loop of an authenticated connection. Confined to the connection's thread. */
final class ServedConnection implements FrameService.Buffers {
  private static final Logger LOG = LoggerFactory.getLogger(ServedConnection.class);

  /** Frames up to this size need no shared buffer. */
  private static final int BUFFER_BYTES = 20 << 10;

  /** The time to transfer one frame, during which a client may hold a shared buffer. */
  private static final long FRAME_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final DetachedSocket socket;
  private final Transport transport;
  private final IntFunction<FrameBuffer> pool;
  private final FrameReader reader;
  private final FrameWriter writer;
  private final ByteBuffer small;
  private final List<FrameBuffer> borrowed = new ArrayList<>();
  private boolean isSmallLent;
  private @Nullable FrameBuffer requestBuffer;
  private long receiveDeadlineNanos;

  ServedConnection(
      DetachedSocket socket, @Nullable SSLEngine tls, IntFunction<FrameBuffer> pool, Arena memory) {
    IntFunction<ByteBuffer> buffers = bytes -> memory.allocate(bytes).asByteBuffer();
    this.socket = socket;
    this.pool = pool;
    this.transport = tls == null ? socket : new TlsTransport(socket, tls, buffers);
    this.reader = new FrameReader(transport, buffers.apply(BUFFER_BYTES));
    this.writer = new FrameWriter(transport, buffers.apply(BUFFER_BYTES));
    this.small = buffers.apply(BUFFER_BYTES);
  }

  /** Completes the handshake, and serves requests until the connection ends. */
  void serve(String identity, FrameService.Requests requests) throws IOException {
    try {
      writer.add(Frames.OK, UTF_8.encode(identity));
      flush();
      while (!handsOver(requests)) {
        serveOne(requests);
      }
    } catch (TrivetException e) {
      writer.add(Frames.ERROR, Frames.encodeError(e));
      flush();
    } finally {
      releaseBuffers();
      requests.close();
    }
  }

  /** If the last request has made the connection a stream, serves that until it ends. */
  private boolean handsOver(FrameService.Requests requests) throws IOException {
    FrameService.StreamHandler ofFrames = requests.successor();
    Consumer<MessageStream> ofMessages = requests.messageHandler();
    if (ofFrames == null && ofMessages == null) {
      return false;
    }
    try (SocketStream frames = new SocketStream(socket, transport, reader, writer);
        MessageStream messages = new MessageStream(transport, reader, writer, frames)) {
      if (ofFrames != null) {
        ofFrames.serve(frames);
      } else if (ofMessages != null) {
        ofMessages.accept(messages);
      }
    }
    return true;
  }

  private void serveOne(FrameService.Requests requests) throws IOException {
    ByteBuffer payload = receive(requests.idleTimeout());
    requestBuffer = borrowed.isEmpty() ? null : borrowed.getFirst();
    requests.authenticate();
    try {
      writer.add(Frames.OK, requests.handle(reader.type(), payload, this));
    } catch (TrivetException e) {
      writer.add(Frames.ERROR, Frames.encodeError(e));
    } catch (RuntimeException e) {
      LOG.error("failed to handle a frame of type {}", reader.type(), e);
      writer.add(Frames.ERROR, Frames.encodeError(ErrorCode.INTERNAL.exception()));
    }
    flush();
    releaseBuffers();
  }

  private ByteBuffer receive(Duration idleTimeout) throws IOException {
    if (!reader.hasInput() && !transport.hasInput()) {
      socket.await(DetachedSocket.READABLE, System.nanoTime() + idleTimeout.toNanos());
    }
    receiveDeadlineNanos = System.nanoTime() + FRAME_NANOS;
    ByteBuffer payload;
    while ((payload = reader.next(bytes -> lend(bytes, FrameBuffer::slice))) == null) {
      socket.await(
          transport.flush() ? DetachedSocket.READABLE : DetachedSocket.WRITABLE,
          receiveDeadlineNanos);
    }
    return payload;
  }

  private void flush() throws IOException {
    long deadline = System.nanoTime() + FRAME_NANOS;
    while (!writer.flush()) {
      socket.await(DetachedSocket.WRITABLE, deadline);
    }
  }

  @Override
  public @Nullable FrameBuffer ofRequest() {
    return requestBuffer;
  }

  @Override
  public ByteBuffer apply(int bytes) {
    return lend(bytes, FrameBuffer::sliceToSend);
  }

  private ByteBuffer lend(int bytes, BiFunction<FrameBuffer, Integer, ByteBuffer> view) {
    if (bytes <= BUFFER_BYTES && !isSmallLent) {
      isSmallLent = true;
      return small.slice(0, bytes);
    }
    FrameBuffer buffer = pool.apply(bytes);
    // The wait for a buffer is not the sender's fault.
    receiveDeadlineNanos = System.nanoTime() + FRAME_NANOS;
    borrowed.add(buffer);
    return view.apply(buffer, bytes);
  }

  private void releaseBuffers() {
    isSmallLent = false;
    while (!borrowed.isEmpty()) {
      borrowed.removeLast().release();
    }
  }
}
