package dev.trivet.driver.csi.pods;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * Serves fixed objects and the pods of the server n2, and records what is changed. Takes lenient
 * JSON.
 */
final class FakeApiServer implements AutoCloseable {
  final KubernetesApi api;
  final Map<String, String> objects = new ConcurrentHashMap<>();
  final List<String> pods = new CopyOnWriteArrayList<>();

  /** The method and the object's name, of each request that changes something other than events. */
  final List<String> changes = new CopyOnWriteArrayList<>();

  /** The last body for each of the changes. */
  final Map<String, ApiObject> bodies = new ConcurrentHashMap<>();

  final List<String> events = new CopyOnWriteArrayList<>();

  /** The changes that fail. */
  final Set<String> rejected = ConcurrentHashMap.newKeySet();

  /** The requests that fail with a certain status. */
  final Map<String, Integer> statuses = new ConcurrentHashMap<>();

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

  FakeApiServer() throws IOException {
    server.createContext("/", this::handle);
    server.start();
    api =
        new KubernetesApi(
            URI.create("http://127.0.0.1:" + server.getAddress().getPort()), null, null);
  }

  /** Adds a pod with the UID {@code NAME-uid}, and further fields of its metadata. */
  void addPod(String name, String metadata, String... claims) {
    List<String> volumes =
        Stream.of(claims)
            .map(claim -> "{persistentVolumeClaim: {claimName: " + claim + "}}")
            .toList();
    addPodWithSpec(name, metadata, "volumes: " + volumes);
  }

  void addPodWithSpec(String name, String metadata, String spec) {
    pods.add(
        "{metadata: {name: %s, uid: %s-uid, namespace: app, %s}, spec: {%s}}"
            .formatted(name, name, metadata, spec));
  }

  static String ownedBy(String kind) {
    return "ownerReferences: [{kind: " + kind + ", controller: true}]";
  }

  private void handle(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    String change = exchange.getRequestMethod() + " " + path.substring(path.lastIndexOf('/') + 1);
    String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
    if (change.equals("GET pods")
        && exchange.getRequestURI().getQuery().contains("fieldSelector=spec.nodeName=n2&")) {
      respond(exchange, 200, "{items: " + pods + "}");
    } else if (statuses.containsKey(change)) {
      respond(exchange, statuses.getOrDefault(change, 500), "{}");
    } else if (path.contains("%")) {
      respond(exchange, 400, "{}");
    } else if (change.startsWith("GET")) {
      respond(exchange, objects.containsKey(path) ? 200 : 404, objects.getOrDefault(path, "{}"));
    } else if (change.equals("POST events")) {
      events.add(ApiObject.parse(body).text("involvedObject", "name"));
      respond(exchange, 201, "{}");
    } else if (rejected.contains(change)) {
      respond(exchange, 409, "{}");
    } else {
      changes.add(change);
      bodies.put(change, ApiObject.parse(body));
      respond(exchange, 200, "{}");
    }
  }

  private static void respond(HttpExchange exchange, int status, String json) throws IOException {
    try (exchange) {
      // On a reused connection, each response would wait for a delayed ACK.
      exchange.getResponseHeaders().set("Connection", "close");
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write(json.getBytes(UTF_8));
    }
  }

  @Override
  public void close() {
    api.close();
    server.stop(0);
  }
}
