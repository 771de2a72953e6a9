package dev.trivet.api.port.http;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory of complete responses that HTTP/1.1 clients have not read, as {@code
 * ResponseBackpressure} does for gRPC. A response beyond the limit is replaced by status 503, which
 * leaves the request's outcome unknown. One response is always sent, however large. Chunked
 * responses count against the {@code OutboundLimits} instead.
 */
final class UnreadResponses {
  /** Smaller ones are bounded by the number of connections. */
  private static final int SMALL_BYTES = 4 << 10;

  static final HttpReply REJECTION =
      HttpReply.text(
          503, "too many unread responses are buffered; this request may have been applied\n");

  private final long mostBytes;
  private final AtomicLong waiting = new AtomicLong();

  UnreadResponses(long mostBytes) {
    this.mostBytes = mostBytes;
  }

  /** Counts a response until {@link #release}. Returns false if it exceeds the limit. */
  boolean tryReserve(int bytes) {
    if (bytes <= SMALL_BYTES) {
      return true;
    }
    long all = waiting.addAndGet(bytes);
    if (all == bytes || all <= mostBytes) {
      return true;
    }
    release(bytes);
    return false;
  }

  void release(int bytes) {
    if (bytes > SMALL_BYTES) {
      waiting.addAndGet(-bytes);
    }
  }
}
