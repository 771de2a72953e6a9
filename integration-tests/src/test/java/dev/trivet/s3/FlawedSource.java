package dev.trivet.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.trivet.common.Digests;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * An S3 server on loopback that lists its keys out of order and lacks most operations. Each key
 * names its flaw, and all have the same content.
 */
final class FlawedSource implements AutoCloseable {
  static final byte[] CONTENT = InProcessNode.randomBytes(300_000);

  private static final List<String> KEYS =
      List.of(
          "plain",
          "breaks-off",
          "damaged",
          "opaque-etag",
          "forbidden",
          "encrypted",
          "encrypted-opaque");
  private static final Map<String, String> DOCUMENTS =
      Map.of(
          "lifecycle",
              """
              <LifecycleConfiguration>
                <Rule><ID>tiered</ID><Status>Enabled</Status><Prefix>x</Prefix>
                  <Transition><Days>1</Days></Transition><Expiration><Days>9</Days></Expiration></Rule>
                <Rule><ID>special</ID><Status>Enabled</Status><Filter><Suffix>.log</Suffix></Filter>
                  <Expiration><Days>1</Days></Expiration></Rule>
              </LifecycleConfiguration>\
              """,
          "policy", "{\"Statement\": [{\"Effect\": \"Deny\", \"NotPrincipal\": \"bob\"}]}",
          "encryption",
              "<ServerSideEncryptionConfiguration><Rule></Rule></ServerSideEncryptionConfiguration>");

  final Set<String> methods = ConcurrentHashMap.newKeySet();

  /** The key of each request for a whole object. */
  final List<String> downloads = new CopyOnWriteArrayList<>();

  volatile Runnable beforeDownload = () -> {};

  private final HttpServer server;

  FlawedSource() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            respond(exchange);
          }
        });
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private void respond(HttpExchange exchange) throws IOException {
    methods.add(exchange.getRequestMethod());
    String query = exchange.getRequestURI().getQuery();
    String key = exchange.getRequestURI().getPath().replaceFirst(".*/", "");
    exchange
        .getResponseHeaders()
        .add("x-amz-meta-city", new String("Köln".getBytes(UTF_8), ISO_8859_1));
    if (key.startsWith("encrypted")) {
      exchange.getResponseHeaders().add("x-amz-server-side-encryption", "AES256");
    }
    if (query != null) {
      String document = query.contains("list-type") ? listing() : DOCUMENTS.get(query);
      send(
          exchange,
          document == null ? 501 : 200,
          requireNonNullElse(document, "<Error/>").getBytes(UTF_8));
    } else if (key.equals("forbidden") || exchange.getRequestMethod().equals("HEAD")) {
      exchange.sendResponseHeaders(key.equals("forbidden") ? 403 : 200, -1);
    } else if (exchange.getRequestHeaders().containsKey("Range")) {
      exchange.getResponseHeaders().add("Content-Range", "bytes 400-299999/300000");
      send(exchange, 206, Arrays.copyOfRange(CONTENT, 400, CONTENT.length));
    } else if (key.equals("breaks-off")) {
      exchange.sendResponseHeaders(200, CONTENT.length);
      exchange.getResponseBody().write(CONTENT, 0, 400);
      exchange.getResponseBody().flush();
      throw new IOException("this makes the server close the connection");
    } else {
      beforeDownload.run();
      downloads.add(key);
      send(exchange, 200, CONTENT);
    }
  }

  private static String listing() {
    StringBuilder xml = new StringBuilder("<ListBucketResult><IsTruncated>false</IsTruncated>");
    for (String key : KEYS) {
      String etag =
          switch (key) {
            case "damaged", "encrypted-opaque" -> "0".repeat(32);
            case "opaque-etag" -> "opaque";
            default -> HexFormat.of().formatHex(Digests.md5().digest(CONTENT));
          };
      xml.append("<Contents><Key>%s</Key><ETag>%s</ETag><Size>300000</Size>".formatted(key, etag))
          .append("<LastModified>2020-01-01T00:00:00Z</LastModified></Contents>");
    }
    return xml + "</ListBucketResult>";
  }

  private static void send(HttpExchange exchange, int status, byte[] body) throws IOException {
    exchange.sendResponseHeaders(status, body.length);
    exchange.getResponseBody().write(body);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
