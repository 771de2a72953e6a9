package dev.trivet.frames;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/** A byte stream whose methods never block. Used by one thread at a time. */
public interface Transport extends FrameReader.Source {
  /** A socket without TLS, which must be in non-blocking mode. */
  record Plain(SocketChannel socket) implements Transport {
    @Override
    public int read(ByteBuffer target) throws IOException {
      return socket.read(target);
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
      return socket.write(source);
    }
  }

  /** Returns the number of bytes that were accepted; 0 if the socket is full. */
  int write(ByteBuffer source) throws IOException;

  /** Sends accepted bytes that are still buffered, and returns whether none are left. */
  default boolean flush() throws IOException {
    return true;
  }

  /** Whether a read may return bytes even if the socket has none. */
  default boolean hasInput() {
    return false;
  }
}
