package dev.trivet.client.internal.rpc;

import io.grpc.Metadata;

/**
 * Whether the server deduplicates requests by id. etcd does not, and writes to it are never
 * retried. Thread-safe.
 */
public final class DeduplicationSupport {
  /** The value "once", in the response to a request with an id. */
  public static final Metadata.Key<String> ONCE =
      Metadata.Key.of("trivet-requests", Metadata.ASCII_STRING_MARSHALLER);

  private volatile boolean isGiven;

  void learn(Metadata response) {
    if (!isGiven && "once".equals(response.get(ONCE))) {
      isGiven = true;
    }
  }

  public boolean isGiven() {
    return isGiven;
  }
}
