package dev.trivet.driver.csi.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A Kubernetes API on loopback that stores any object under its path. It has resource versions,
 * merge patches, finalizers, pages and watches, but no validation and no controllers.
 */
public final class InMemoryApiServer implements AutoCloseable {
  private record Response(int status, Object body) {}

  private record Change(String path, String event) {}

  private final HttpServer server;
  private final KubernetesApi api;
  private final Map<String, ApiObject> objects = new TreeMap<>();
  private final List<Change> changes = new ArrayList<>();
  private int oldestWatchable;
  private String failing = "";

  public InMemoryApiServer() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::serve);
    server.start();
    api =
        new KubernetesApi(
            URI.create("http://127.0.0.1:" + server.getAddress().getPort()), null, null);
  }

  public KubernetesApi api() {
    return api;
  }

  /** Fails the requests whose "METHOD PATH" matches, from now on. */
  public synchronized void fail(String pattern) {
    failing = pattern;
  }

  /** Removes an object and compacts the history, so that no watch can report it. */
  synchronized void removeAndCompact(String path) {
    objects.remove(path);
    changes.add(new Change("", ""));
    oldestWatchable = changes.size();
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      String text = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      Response response =
          respond(
              exchange.getRequestMethod(),
              exchange.getRequestURI(),
              ApiObject.parse(text.isEmpty() ? "{}" : text));
      // On a reused connection, delayed acknowledgements would add 40 ms to each request.
      exchange.getResponseHeaders().set("Connection", "close");
      exchange.sendResponseHeaders(response.status(), 0);
      exchange.getResponseBody().write(response.body().toString().getBytes(UTF_8));
    }
  }

  private synchronized Response respond(String method, URI uri, ApiObject body) {
    String path = uri.getRawPath().replaceFirst("/status$", "");
    if ((method + " " + uri.getRawPath()).matches(failing)) {
      return new Response(503, "{message:'out of order'}");
    }
    if (uri.getQuery() != null) {
      return uri.getQuery().contains("watch=true")
          ? watch(path, number(uri, "resourceVersion"))
          : page(path, number(uri, "continue"));
    }
    if (method.equals("POST")) {
      String uid = UUID.randomUUID().toString();
      body.object("metadata").json().addProperty("uid", uid);
      path += "/" + (body.name().isEmpty() ? uid : body.name());
      return objects.containsKey(path) ? new Response(409, "exists") : store(path, body);
    }
    ApiObject stored = objects.get(path);
    if (stored == null) {
      return new Response(404, "not found");
    }
    if (!body.resourceVersion().isEmpty()
        && !body.resourceVersion().equals(stored.resourceVersion())) {
      return new Response(409, "outdated");
    }
    return switch (method) {
      case "PUT" -> store(path, body);
      case "PATCH" -> store(path, merge(stored, body));
      case "DELETE" ->
          store(path, merge(stored, ApiObject.parse("{metadata:{deletionTimestamp:now}}")));
      default -> new Response(200, stored.json());
    };
  }

  private static int number(URI uri, String name) {
    return Stream.of(uri.getQuery().split("&"))
        .filter(each -> each.startsWith(name + "="))
        .mapToInt(each -> Integer.parseInt(each.substring(name.length() + 1)))
        .sum();
  }

  private static boolean isIn(String collection, String path) {
    return path.replaceFirst("/namespaces/[^/]+", "").startsWith(collection + "/");
  }

  /** Pages have two objects. */
  private Response page(String collection, int start) {
    List<JsonObject> items =
        objects.entrySet().stream()
            .filter(each -> isIn(collection, each.getKey()))
            .skip(start)
            .limit(2)
            .map(each -> each.getValue().json())
            .toList();
    return new Response(
        200,
        "{metadata:{resourceVersion:%d,continue:'%s'},items:%s}"
            .formatted(changes.size(), items.size() < 2 ? "" : start + 2, items));
  }

  /** Ends after the events so far. */
  private Response watch(String collection, int version) {
    if (version < oldestWatchable) {
      return new Response(200, "{type:ERROR,object:{code:410,message:'too old'}}\n");
    }
    return new Response(
        200,
        changes.stream()
            .skip(version)
            .filter(each -> isIn(collection, each.path()))
            .map(Change::event)
            .collect(Collectors.joining()));
  }

  private static ApiObject merge(ApiObject target, ApiObject patch) {
    JsonObject merged = target.json().deepCopy();
    patch
        .json()
        .asMap()
        .forEach((key, value) ->
            merged.add(
                key,
                value.isJsonObject()
                    ? merge(target.object(key), patch.object(key)).json()
                    : value));
    return new ApiObject(merged);
  }

  private Response store(String path, ApiObject object) {
    object
        .object("metadata")
        .json()
        .addProperty("resourceVersion", Integer.toString(changes.size() + 1));
    String type = objects.put(path, object) == null ? "ADDED" : "MODIFIED";
    if (object.isDeleted() && object.finalizers().isEmpty()) {
      objects.remove(path);
      type = "DELETED";
    }
    changes.add(new Change(path, "{type:" + type + ",object:" + object.json() + "}\n"));
    return new Response(200, object.json());
  }

  @Override
  public void close() {
    api.close();
    server.stop(0);
  }
}
