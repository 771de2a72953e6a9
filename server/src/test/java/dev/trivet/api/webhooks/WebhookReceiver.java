package dev.trivet.api.webhooks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.trivet.Ports;
import dev.trivet.pem.PemFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.ToIntFunction;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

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
  private volatile Map<String, String> headers = Map.of();
  private volatile String body = "";
  private final @Nullable SSLContext tls;
  private HttpServer server;

  public WebhookReceiver() throws IOException {
    tls = null;
    server = listen();
  }

  /** Serves HTTPS with a certificate and a key in PEM files. */
  public WebhookReceiver(Path certificate, Path key) throws IOException, GeneralSecurityException {
    char[] password = "unused".toCharArray();
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "own",
        PemFiles.key(key),
        password,
        PemFiles.certificates(certificate).toArray(Certificate[]::new));
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(store, password);
    tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), null, null);
    server = listen();
  }

  public String url(String target) {
    return (tls == null ? "http" : "https") + "://127.0.0.1:" + port + target;
  }

  /** Sets the status of later responses. The function may block. */
  public void respondWith(ToIntFunction<Received> status) {
    this.status = status;
  }

  /** Sets all of later responses. */
  public void respondWith(int status, Map<String, String> headers, String body) {
    this.headers = headers;
    this.body = body;
    this.status = _ -> status;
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
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    HttpServer started =
        tls == null ? HttpServer.create(address, 0) : HttpsServer.create(address, 0);
    if (started instanceof HttpsServer https) {
      https.setHttpsConfigurator(new HttpsConfigurator(tls));
    }
    started.createContext("/", this::handle);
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
      headers.forEach(exchange.getResponseHeaders()::add);
      byte[] bytes = body.getBytes(UTF_8);
      exchange.sendResponseHeaders(code, bytes.length == 0 ? -1 : bytes.length);
      if (bytes.length > 0) {
        exchange.getResponseBody().write(bytes);
      }
    }
  }

  @Override
  public void close() {
    stop();
  }
}
