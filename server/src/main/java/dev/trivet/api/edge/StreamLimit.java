package dev.trivet.api.edge;

import java.util.concurrent.Semaphore;

/**
 * Limits how many downloads run at once, and so the memory that stalled readers can hold. One more
 * waits for {@link Calls#LONGEST_WAIT} and then fails with {@code TOO_MANY_REQUESTS}.
 */
public final class StreamLimit {
  /** For each kind of download on one node. */
  public static final int MAX_STREAMS = 128;

  private final Semaphore slots = new Semaphore(MAX_STREAMS, true);

  /** A writer that holds a slot while the given one runs. */
  public <A> ReplyStream.Writer<A> around(ReplyStream.Writer<A> writer) {
    return replies -> {
      Calls.acquire(slots, 1);
      try {
        writer.writeTo(replies);
      } finally {
        slots.release();
      }
    };
  }
}
