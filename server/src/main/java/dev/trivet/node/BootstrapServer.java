package dev.trivet.node;

import com.google.common.base.Throwables;
import dev.trivet.api.edge.NotServingHandler;
import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.http.HttpReply;
import dev.trivet.node.bootstrap.Bootstrap;
import dev.trivet.node.bootstrap.BootstrapService;
import dev.trivet.node.bootstrap.Identity;
import dev.trivet.peer.PeerServer;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Serves a node's ports until it is ready for clients: other nodes can discover its identity, and
 * health checks report that it is alive and why it is not ready.
 */
final class BootstrapServer {
  private static final Duration BACKOFF = Duration.ofMillis(100);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** One attempt to get the cluster into a state in which the node may serve. */
  @FunctionalInterface
  interface Attempt {
    void run() throws ExecutionException, TimeoutException, InterruptedException;
  }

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

  /**
   * Repeats an attempt until a goal is reached. Meanwhile the client port serves only health
   * checks.
   *
   * @param fatal ends the wait with the node's fatal error
   */
  static void retryUntil(
      BooleanSupplier isReached,
      String goal,
      Attempt attempt,
      NodeOptions options,
      Future<Throwable> fatal)
      throws IOException, InterruptedException {
    AtomicReference<String> obstacle = new AtomicReference<>("");
    try (ClientPort port = notServing(options, () -> "waiting until " + goal + obstacle.get())) {
      port.start();
      while (!isReached.getAsBoolean()) {
        if (fatal.isDone()) {
          Throwables.throwIfUnchecked(fatal.resultNow());
          throw new IOException(fatal.resultNow());
        }
        try {
          attempt.run();
        } catch (ExecutionException | TimeoutException e) {
          obstacle.set(": " + (e.getCause() == null ? "timed out" : e.getCause().getMessage()));
        }
        Thread.sleep(BACKOFF);
      }
    }
  }

  /** Waits for one step of an attempt. */
  static <T> T get(Future<T> step)
      throws ExecutionException, TimeoutException, InterruptedException {
    return step.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** A client port, not yet started, that rejects every request with a reason. */
  private static ClientPort notServing(NodeOptions options, Supplier<String> reason) {
    return new ClientPort(
        options.bind(options.addresses().client()),
        options.tls().client(),
        new NotServingHandler(reason),
        Map.of(
            "/livez", _ -> HttpReply.text(200, "ok\n"),
            "/readyz", _ -> HttpReply.text(503, reason.get() + "\n")));
  }
}
