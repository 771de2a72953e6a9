package dev.trivet.api.port.frames;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.slf4j.MarkerFactory.getMarker;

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
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The request loop of an authenticated connection. Confined to the connection's thread. */
final class ServedConnection {
  private static final Logger LOG = LoggerFactory.getLogger(ServedConnection.class);

  /** Frames up to this size need no shared buffer. */
  private static final int BUFFER_BYTES = 20 << 10;

  /** Frees the thread of a client that has gone. */
  private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** The time to transfer one frame, during which a client may hold a shared buffer. */
  private static final long FRAME_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final DetachedSocket socket;
  private final Transport transport;
  private final FrameLimits limits;
  private final FrameReader reader;
  private final FrameWriter writer;
  private final ByteBuffer small;
  private final List<ByteBuffer> borrowed = new ArrayList<>();
  private boolean isSmallLent;

  ServedConnection(
      DetachedSocket socket, @Nullable SSLEngine tls, FrameLimits limits, Arena memory) {
    IntFunction<ByteBuffer> buffers = bytes -> memory.allocate(bytes).asByteBuffer();
    this.socket = socket;
    this.limits = limits;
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
      while (true) {
        serveOne(requests);
      }
    } catch (TrivetException e) {
      writer.add(Frames.ERROR, Frames.encodeError(e));
      flush();
    } finally {
      releaseBuffers();
    }
  }

  private void serveOne(FrameService.Requests requests) throws IOException {
    ByteBuffer payload = receive();
    requests.authenticate();
    try {
      writer.add(Frames.OK, requests.handle(reader.type(), payload, this::lend));
    } catch (TrivetException e) {
      writer.add(Frames.ERROR, Frames.encodeError(e));
    } catch (RuntimeException e) {
      LOG.error(
          getMarker("ServedConnection.request-failed"),
          "failed to handle a frame of type {}",
          reader.type(),
          e);
      writer.add(Frames.ERROR, Frames.encodeError(ErrorCode.INTERNAL.exception()));
    }
    flush();
    releaseBuffers();
  }

  private ByteBuffer receive() throws IOException {
    if (!reader.hasInput() && !transport.hasInput()) {
      socket.await(DetachedSocket.READABLE, System.nanoTime() + IDLE_NANOS);
    }
    long deadline = System.nanoTime() + FRAME_NANOS;
    ByteBuffer payload;
    while ((payload = reader.next(this::lend)) == null) {
      socket.await(transport.flush() ? DetachedSocket.READABLE : DetachedSocket.WRITABLE, deadline);
    }
    return payload;
  }

  private void flush() throws IOException {
    long deadline = System.nanoTime() + FRAME_NANOS;
    while (!writer.flush()) {
      socket.await(DetachedSocket.WRITABLE, deadline);
    }
  }

  private ByteBuffer lend(int bytes) {
    if (bytes <= BUFFER_BYTES && !isSmallLent) {
      isSmallLent = true;
      return small.slice(0, bytes);
    }
    ByteBuffer buffer = limits.take(bytes);
    borrowed.add(buffer);
    return buffer.slice();
  }

  private void releaseBuffers() {
    isSmallLent = false;
    while (!borrowed.isEmpty()) {
      limits.release(borrowed.removeLast());
    }
  }
}
