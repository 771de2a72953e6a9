package dev.trivet.api.internal.webhooks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.trivet.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.ToIntFunction;

/** An HTTP server on loopback that records the requests it accepts. */
public final class WebhookReceiver implements AutoCloseable {
  /** A request. Its target is the raw path and query. */
  public record Received(String method, String target, Headers headers, String body) {
    public JsonObject json() {
      return JsonParser.parseString(body).getAsJsonObject();
    }

    /** The value at a path such as {@code s3.object.key}, in the message's record if it has one. */
    public String field(String path) {
      JsonElement value = json().has("Records") ? json().getAsJsonArray("Records").get(0) : json();
      for (String name : Splitter.on('.').split(path)) {
        value = value.getAsJsonObject().get(name);
      }
      return value.getAsString();
    }
  }

  private final int port = Ports.free(1).getFirst();
  private final Queue<Received> accepted = new ConcurrentLinkedQueue<>();
  private volatile ToIntFunction<Received> status = _ -> 200;
  private HttpServer server;

  public WebhookReceiver() throws IOException {
    server = listen();
  }

  public String url(String target) {
    return "http://127.0.0.1:" + port + target;
  }

  /** Sets the status of later responses. The function may block. */
  public void respondWith(ToIntFunction<Received> status) {
    this.status = status;
  }

  /** The requests to this target that got a 200, in the order of their arrival. */
  public List<Received> at(String target) {
    return accepted.stream().filter(request -> request.target().equals(target)).toList();
  }

  /** Listens on the same port again after {@link #stop}. */
  public void restart() throws IOException {
    server = listen();
  }

  public void stop() {
    server.stop(0);
  }

  private HttpServer listen() throws IOException {
    HttpServer started =
        HttpServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0, "/", this::handle);
    started.setExecutor(Thread::startVirtualThread);
    started.start();
    return started;
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      Received request =
          new Received(
              exchange.getRequestMethod(),
              exchange.getRequestURI().toString(),
              exchange.getRequestHeaders(),
              new String(exchange.getRequestBody().readAllBytes(), UTF_8));
      int code = status.applyAsInt(request);
      if (code == 200) {
        accepted.add(request);
      } else {
        exchange.getResponseHeaders().add("Location", url("/moved"));
      }
      exchange.sendResponseHeaders(code, -1);
    }
  }

  @Override
  public void close() {
    stop();
  }
}
