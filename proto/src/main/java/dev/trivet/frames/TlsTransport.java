package dev.trivet.frames;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.IntFunction;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;

/**
 * Runs the JDK's TLS engine on the calling thread. Reads and writes advance a handshake, and
 * transfer nothing until it is complete.
 */
public final class TlsTransport implements Transport {
  private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

  private final Transport socket;
  private final SSLEngine engine;
  private final ByteBuffer received;
  private final ByteBuffer decrypted;
  private final ByteBuffer unsent;
  private final int recordBytes;

  /**
   * @param buffers allocates direct buffers
   */
  public TlsTransport(Transport socket, SSLEngine engine, IntFunction<ByteBuffer> buffers) {
    this.socket = socket;
    this.engine = engine;
    this.recordBytes = engine.getSession().getPacketBufferSize();
    this.received = buffers.apply(2 * recordBytes).limit(0);
    this.unsent = buffers.apply(2 * recordBytes).limit(0);
    this.decrypted = ByteBuffer.allocate(recordBytes).limit(0);
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    while (!decrypted.hasRemaining()) {
      int progress = handshake() ? unwrap() : 0;
      if (progress <= 0) {
        return progress;
      }
    }
    return Frames.move(decrypted, target);
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    if (!handshake() || !flush()) {
      return 0;
    }
    int before = source.remaining();
    wrap(source);
    return before - source.remaining();
  }

  @Override
  public boolean flush() throws IOException {
    while (unsent.hasRemaining()) {
      if (socket.write(unsent) == 0) {
        return false;
      }
    }
    return true;
  }

  @Override
  public boolean hasInput() {
    return decrypted.hasRemaining() || received.hasRemaining();
  }

  /** Returns whether no handshake is in progress any more. */
  private boolean handshake() throws IOException {
    while (true) {
      switch (engine.getHandshakeStatus()) {
        case NOT_HANDSHAKING, FINISHED -> {
          return true;
        }
        case NEED_TASK -> engine.getDelegatedTask().run();
        case NEED_WRAP -> {
          if (!flush()) {
            return false;
          }
          wrap(EMPTY);
        }
        case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
          int progress = unwrap();
          if (progress < 0 || decrypted.hasRemaining()) {
            throw new SSLException("the peer did not complete the TLS handshake");
          }
          if (progress == 0) {
            return false;
          }
        }
      }
    }
  }

  /** Requires that nothing is unsent. */
  private void wrap(ByteBuffer source) throws IOException {
    unsent.clear();
    SSLEngineResult result;
    do {
      result = engine.wrap(source, unsent);
      if (result.getStatus() != SSLEngineResult.Status.OK) {
        throw new SSLException("failed to encrypt: " + result.getStatus());
      }
    } while (result.bytesProduced() > 0
        && source.hasRemaining()
        && unsent.remaining() >= recordBytes);
    unsent.flip();
    flush();
  }

  /** Decrypts a record or reads more of it. Returns 0 if it must wait, and -1 at the end. */
  private int unwrap() throws IOException {
    if (received.hasRemaining()) {
      SSLEngineResult.Status status = engine.unwrap(received, decrypted.compact()).getStatus();
      decrypted.flip();
      if (status == SSLEngineResult.Status.BUFFER_OVERFLOW) {
        throw new SSLException("a TLS record is too large");
      }
      if (status != SSLEngineResult.Status.BUFFER_UNDERFLOW) {
        return status == SSLEngineResult.Status.OK ? 1 : -1;
      }
    }
    int count = socket.read(received.compact());
    received.flip();
    return count;
  }
}
