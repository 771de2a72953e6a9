package dev.trivet.bench.wire;

import io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/**
 * The credentials of connections.
 *
 * @param encryption with h2 as its protocol; null: plaintext
 * @param token etcd's authentication token, sent with every call; empty: none
 */
public record Access(@Nullable SslContext encryption, String token) {
  /** Plaintext and unauthenticated. */
  public static final Access OPEN = new Access(null, "");
}
