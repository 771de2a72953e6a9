package dev.trivet.node;

import dev.trivet.api.etcd.Schemes;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.pem.PemFiles;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The certificates of a node's ports.
 *
 * @param client for the client port; null for no TLS
 * @param peer for the two ports between nodes, which use mutual TLS; null for no TLS
 */
public record NodeTls(@Nullable Certificates client, @Nullable Certificates peer) {
  /** No port uses TLS. */
  public static final NodeTls NONE = new NodeTls(null, null);

  Schemes schemes() {
    return Schemes.of(client != null, peer != null);
  }

  /**
   * The CA of the client port's certificate, if it is one of this node's, for {@code trivet login}.
   */
  HttpReply authorityPage() {
    Certificates own = client;
    return Stream.concat(Stream.ofNullable(peer), Stream.ofNullable(own))
        .flatMap(port -> own == null ? Stream.empty() : port.authorityOf(own).stream())
        .findFirst()
        .map(authority -> HttpReply.text(200, PemFiles.encode(authority)))
        .orElseGet(
            () -> HttpReply.text(404, "this node does not have the CA of its certificate\n"));
  }
}
