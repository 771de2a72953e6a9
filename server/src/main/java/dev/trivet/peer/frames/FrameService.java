package dev.trivet.peer.frames;

import io.grpc.Attributes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * What a port serves on framed connections. Methods may block, and reject by throwing {@link
 * dev.trivet.errors.TrivetException}.
 */
public interface FrameService {
  /** This member's "name@incarnation". */
  String identity();

  /**
   * Authenticates a new connection.
   *
   * @param token empty if the client sent none
   */
  Requests open(String token, Attributes connection);

  /** Names the sender of an accepted token. Connections with the same name share a buffer quota. */
  default String sender(String token) {
    return "";
  }

  /** Lends direct buffers of a given size until the response has been sent. */
  interface Buffers extends IntFunction<ByteBuffer> {
    /**
     * The pooled buffer that holds the request, which a handler may retain; null if it is small.
     */
    default @Nullable FrameBuffer ofRequest() {
      return null;
    }
  }

  /** Serves a connection on which both sides send whenever they like, until it ends. */
  interface StreamHandler {
    void serve(FrameStream stream) throws IOException;
  }

  /** Serves one connection, on its thread. */
  interface Requests {
    /** Called before each request. A rejection closes the connection. */
    void authenticate();

    /** Returns the response to a request. */
    ByteBuffer handle(int type, ByteBuffer payload, Buffers buffers);

    /** How long to wait for the next request. This frees the thread of a client that has gone. */
    default Duration idleTimeout() {
      return Duration.ofMinutes(2);
    }

    /** What takes over the connection after the response to the last request; null if nothing. */
    default @Nullable StreamHandler successor() {
      return null;
    }

    /** The same for a stream of messages, which ends when the handler returns. */
    default @Nullable Consumer<MessageStream> messageHandler() {
      return null;
    }

    /** Called when a connection that may have had requests ends. */
    default void close() {}
  }
}
