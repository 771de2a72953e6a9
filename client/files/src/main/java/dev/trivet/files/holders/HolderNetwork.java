package dev.trivet.files.holders;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;

/**
 * Connects a journal to its holders. Methods fail with {@link dev.trivet.errors.TrivetException}.
 * Thread-safe.
 */
public interface HolderNetwork {
  /** The endpoints that the client knows. Two may be the same node. */
  List<String> endpoints();

  /** Blocks. */
  Connection connect(String endpoint, Duration timeout);

  Waiter newWaiter();

  /** Used by one thread at a time; any thread may close it. No method blocks. */
  interface Connection {
    /** The node's id in a journal's list of holders. */
    long holder();

    /** For messages. */
    String memberName();

    boolean isOpen();

    /** The number of appends whose responses have not been polled. */
    int pending();

    /** Sends an encoded append, whose position does not change. */
    void send(ByteBuffer append);

    /** Returns whether an acknowledgement has arrived, and throws a rejection. */
    boolean poll();

    void close();
  }

  /** Used by one thread at a time; any thread may close it. */
  interface Waiter {
    /** Waits until one of this network's connections may make progress. May return early. */
    void await(List<Connection> connections, long timeoutNanos);

    void close();
  }
}
