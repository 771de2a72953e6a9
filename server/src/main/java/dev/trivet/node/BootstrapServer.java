package dev.trivet.node;

import dev.trivet.api.edge.NotServingHandler;
import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.node.bootstrap.Bootstrap;
import dev.trivet.node.bootstrap.BootstrapService;
import dev.trivet.node.bootstrap.Identity;
import dev.trivet.peer.PeerServer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Serves a node's ports until it belongs to a cluster: other nodes can discover its identity, and
 * health checks report that it is alive and why it is not ready.
 */
final class BootstrapServer {
  private BootstrapServer() {}

  /** Blocks until the node belongs to a cluster; both ports are free again then. */
  static Identity wait(NodeOptions options, Bootstrap bootstrap)
      throws IOException, InterruptedException {
    BootstrapService bootstrapService =
        new BootstrapService(bootstrap::identity, List::of, List::of, _ -> {}, () -> 0);
    ClientPort port = notServing(options, bootstrap::waitsFor);
    try (Closer closer = new Closer()) {
      closer.add(
          PeerServer.start(
              options.bind(options.addresses().peer()),
              options.trust(),
              "",
              bootstrap.identity().self(),
              List.of(),
              List.of(bootstrapService)));
      closer.add(port).start();
      return bootstrap.await();
    }
  }

  /** A client port, not yet started, that rejects every request with a reason. */
  static ClientPort notServing(NodeOptions options, Supplier<String> reason) {
    return new ClientPort(
        options.bind(options.addresses().client()),
        options.tls().client(),
        new NotServingHandler(reason),
        Map.of(
            "/livez", _ -> HttpReply.text(200, "ok\n"),
            "/readyz", _ -> HttpReply.text(503, reason.get() + "\n")));
  }
}
