package dev.trivet.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.trivet.common.Digests;
import dev.trivet.transfer.ObjectListing;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An S3 server on loopback with one bucket under any name. A test sets the fields to add flaws. */
final class ScriptedSource implements AutoCloseable {
  private static final String TOKEN = "[cache:v2]";

  /** How a listing of versions spells its marker. */
  enum Dialect {
    AMAZON,
    /** Encodes keys, but neither markers nor folders. */
    CEPH,
    /** Appends a token to the marker. */
    MINIO,
    /** Encodes nothing. */
    SEAWEEDFS
  }

  /** Without content it is a delete marker. */
  record Version(String key, String id, Instant modified, @Nullable String content) {}

  /** The key is empty in a request for the bucket. */
  record Request(String key, Map<String, String> query, String acceptEncoding) {
    boolean has(String parameter) {
      return query.containsKey(parameter);
    }

    String get(String parameter) {
      return query.getOrDefault(parameter, "");
    }

    boolean isListing() {
      return has("versions") || has("list-type");
    }

    /** Empty for a listing's first page. */
    String marker() {
      return get("key-marker") + get("start-after") + get("continuation-token");
    }
  }

  /** Without the header Content-Length, the body is sent in chunks. */
  record Reply(int status, Map<String, String> headers, String body) {
    static Reply of(int status, String text) {
      return new Reply(status, Map.of("Content-Length", "" + text.getBytes(UTF_8).length), text);
    }

    static Reply error(int status, String code) {
      return of(status, "<Error><Code>" + code + "</Code></Error>");
    }
  }

  /** By key, and then newest first. */
  final List<Version> versions = new CopyOnWriteArrayList<>();

  final Map<String, String> documents = new ConcurrentHashMap<>();
  volatile boolean hasVersions = true;
  volatile Dialect dialect = Dialect.AMAZON;
  volatile int maxPageSize = 4;

  /** Changes what remains to be listed after a request's marker. */
  volatile BiFunction<Request, List<Version>, List<Version>> listed = (_, rest) -> rest;

  /** Returns null to leave a request to the server. */
  volatile Function<Request, @Nullable Reply> override = _ -> null;

  private final HttpServer server;

  ScriptedSource() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext("/", this::respond);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** Adds the newest version of a key. A negative age stands for a write during the import. */
  void put(String key, int ageDays, @Nullable String content) {
    long before =
        versions.stream()
            .filter(each -> ObjectListing.KEY_ORDER.compare(each.key(), key) < 0)
            .count();
    Instant modified = Instant.now().minus(Duration.ofDays(ageDays));
    versions.add((int) before, new Version(key, "v" + ageDays, modified, content));
  }

  static String etag(byte[] content) {
    return '"' + HexFormat.of().formatHex(Digests.md5().digest(content)) + '"';
  }

  private void respond(HttpExchange exchange) throws IOException {
    try (exchange) {
      Request request = parse(exchange);
      Reply scripted = override.apply(request);
      Reply reply = scripted != null ? scripted : reply(request);
      reply.headers().forEach(exchange.getResponseHeaders()::add);
      // Without this, each body would wait for a delayed acknowledgement of the headers.
      exchange.getResponseHeaders().add("Connection", "close");
      byte[] body = reply.body().getBytes(UTF_8);
      boolean hasLength = reply.headers().containsKey("Content-Length");
      if (exchange.getRequestMethod().equals("HEAD") || body.length == 0) {
        exchange.sendResponseHeaders(reply.status(), -1);
      } else {
        exchange.sendResponseHeaders(reply.status(), hasLength ? body.length : 0);
        exchange.getResponseBody().write(body);
      }
    }
  }

  private static Request parse(HttpExchange exchange) {
    Map<String, String> query = new HashMap<>();
    String raw = exchange.getRequestURI().getRawQuery();
    for (String parameter : Splitter.on('&').omitEmptyStrings().split(raw == null ? "" : raw)) {
      String[] pair = parameter.split("=", 2);
      query.put(pair[0], pair.length == 1 ? "" : URLDecoder.decode(pair[1], UTF_8));
    }
    return new Request(
        exchange.getRequestURI().getPath().replaceFirst("/[^/]*/?", ""),
        query,
        String.join(",", exchange.getRequestHeaders().getOrDefault("Accept-Encoding", List.of())));
  }

  private Reply reply(Request request) {
    if (request.isListing()) {
      return Reply.of(200, listing(request));
    }
    if (request.has("versioning")) {
      String status = hasVersions ? "<Status>Enabled</Status>" : "";
      return Reply.of(200, "<VersioningConfiguration>" + status + "</VersioningConfiguration>");
    }
    for (String name : request.query().keySet()) {
      if (!name.equals("versionId")) {
        String document = documents.get(name);
        return document == null ? Reply.error(404, "NoSuchSetting") : Reply.of(200, document);
      }
    }
    for (Version version : versions) {
      if (version.key().equals(request.key())
          && (request.has("versionId")
              ? version.id().equals(request.get("versionId"))
              : isLatest(version))) {
        if (version.content() == null) {
          return Reply.error(request.has("versionId") ? 405 : 404, "NoSuchKey");
        }
        byte[] body = version.content().getBytes(UTF_8);
        return new Reply(
            200, Map.of("Content-Length", "" + body.length, "ETag", etag(body)), version.content());
      }
    }
    return Reply.error(404, "NoSuchKey");
  }

  private boolean isLatest(Version version) {
    return versions.stream()
        .filter(each -> each.key().equals(version.key()))
        .limit(1)
        .anyMatch(version::equals);
  }

  /** The versions after the request's marker. A folder is one of them, with the id "folder". */
  private List<Version> rest(Request request) {
    String prefix = request.get("prefix");
    String marker = request.marker().replace(TOKEN, "");
    List<Version> rest = new ArrayList<>();
    boolean isAfterId = false;
    for (Version version : versions) {
      int slash = request.has("delimiter") ? version.key().indexOf('/', prefix.length()) : -1;
      Version item =
          slash < 0
              ? version
              : new Version(version.key().substring(0, slash + 1), "folder", Instant.EPOCH, null);
      if (version.key().startsWith(prefix)
          && (request.has("versions") || (isLatest(version) && version.content() != null))
          && (isAfterId || ObjectListing.KEY_ORDER.compare(item.key(), marker) > 0)
          && !rest.contains(item)) {
        rest.add(item);
      }
      isAfterId |=
          version.key().equals(marker) && version.id().equals(request.get("version-id-marker"));
    }
    return listed.apply(request, rest);
  }

  private String listing(Request request) {
    Dialect spoken = request.has("versions") ? dialect : Dialect.AMAZON;
    List<Version> rest = rest(request);
    int size = Math.min(maxPageSize, Integer.parseInt(request.get("max-keys")));
    List<Version> page = rest.subList(0, Math.min(size, rest.size()));
    StringBuilder xml = new StringBuilder("<ListResult>");
    xml.append(element("EncodingType", spoken == Dialect.SEAWEEDFS ? "" : "url"));
    xml.append(element("IsTruncated", page.size() < rest.size()));
    if (page.size() < rest.size() && request.has("versions")) {
      String last = page.getLast().key();
      xml.append(element("NextVersionIdMarker", page.getLast().id()))
          .append(
              element(
                  "NextKeyMarker",
                  switch (spoken) {
                    case AMAZON -> spelled(last, true);
                    case MINIO -> spelled(last + TOKEN, true);
                    case CEPH, SEAWEEDFS -> spelled(last, false);
                  }));
    } else if (page.size() < rest.size()) {
      xml.append(element("NextContinuationToken", spelled(page.getLast().key() + TOKEN, false)));
    }
    page.forEach(version -> xml.append(entry(version, request.has("versions"), spoken)));
    return xml + "</ListResult>";
  }

  private String entry(Version version, boolean isOfVersions, Dialect spoken) {
    if (version.id().equals("folder")) {
      boolean isEncoded = spoken == Dialect.AMAZON || spoken == Dialect.MINIO;
      return element("CommonPrefixes", element("Prefix", spelled(version.key(), isEncoded)));
    }
    String fields =
        element("Key", spelled(version.key(), spoken != Dialect.SEAWEEDFS))
            + element("VersionId", version.id())
            + element("IsLatest", isLatest(version))
            + element("LastModified", version.modified());
    if (version.content() == null) {
      return element("DeleteMarker", fields);
    }
    byte[] content = version.content().getBytes(UTF_8);
    return element(
        isOfVersions ? "Version" : "Contents",
        fields + element("ETag", etag(content)) + element("Size", content.length));
  }

  private static String spelled(String name, boolean isEncoded) {
    return isEncoded
        ? URLEncoder.encode(name, UTF_8)
        : name.replace("&", "&amp;").replace("<", "&lt;").replace("\u0001", "&#x01;");
  }

  private static String element(String name, Object content) {
    return "<" + name + ">" + content + "</" + name + ">";
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
