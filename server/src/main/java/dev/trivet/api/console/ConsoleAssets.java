package dev.trivet.api.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.api.port.http.HttpCall;
import dev.trivet.api.port.http.HttpHandler;
import dev.trivet.api.port.http.HttpReply;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Serves the console's page, scripts and styles from the class path. Each is read on first use. */
final class ConsoleAssets implements HttpHandler {
  private static final String PAGE = "index.html";

  /** Has no dot segments, so a request cannot leave the resource directory. */
  private static final Pattern FILE_NAME =
      Pattern.compile("([a-z0-9-]+/){0,3}[a-z0-9-]+\\.([a-z]+)");

  private static final Pattern IMPORT_MAP =
      Pattern.compile("<script type=\"importmap\">(.*?)</script>", Pattern.DOTALL);

  private static final Map<String, String> CONTENT_TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "svg", "image/svg+xml");

  private record WebJarFile(String artifact, String path) {}

  private static final Map<String, WebJarFile> LIBRARIES =
      Map.of(
          "vendor/preact.js", new WebJarFile("preact", "dist/preact.module.js"),
          "vendor/hooks.js", new WebJarFile("preact", "hooks/dist/hooks.module.js"),
          "vendor/uplot.js", new WebJarFile("uplot", "dist/uPlot.esm.js"),
          "vendor/uplot.css", new WebJarFile("uplot", "dist/uPlot.min.css"));

  /** Holds only files that exist. */
  private final Map<String, HttpReply> loaded = new ConcurrentHashMap<>();

  @Override
  public boolean isSameOriginOnly() {
    return true;
  }

  @Override
  public HttpReply handle(HttpCall call) {
    if (!call.path().startsWith(WebConsole.ROOT)) {
      return empty(308, Map.of("location", WebConsole.ROOT));
    }
    String name = call.path().substring(WebConsole.ROOT.length());
    HttpReply file = loaded.computeIfAbsent(name.isEmpty() ? PAGE : name, ConsoleAssets::load);
    if (file == null) {
      return HttpReply.text(404, "404 page not found\n");
    }
    if (!call.method().equals("GET") && !call.method().equals("HEAD")) {
      return empty(405, Map.of("allow", "GET, HEAD"));
    }
    return Objects.equals(file.headers().get("etag"), call.headers().get("if-none-match"))
        ? new HttpReply(304, file.contentType(), ByteString.EMPTY, file.headers())
        : file;
  }

  private static HttpReply empty(int status, Map<String, String> headers) {
    return new HttpReply(status, "text/plain", ByteString.EMPTY, Replies.headers(headers));
  }

  private static @Nullable HttpReply load(String name) {
    Matcher parts = FILE_NAME.matcher(name);
    String contentType = parts.matches() ? CONTENT_TYPES.get(parts.group(2)) : null;
    if (contentType == null) {
      return null;
    }
    WebJarFile library = LIBRARIES.get(name);
    ByteString content = read(library == null ? "ui/" + name : resourceOf(library));
    if (content == null) {
      return null;
    }
    Map<String, String> headers = new HashMap<>();
    headers.put("cache-control", "no-cache");
    headers.put("etag", '"' + sha256(content.toByteArray()) + '"');
    if (name.equals(PAGE)) {
      headers.put("content-security-policy", pagePolicy(content.toStringUtf8()));
      headers.put("x-frame-options", "DENY");
    }
    return new HttpReply(200, contentType, content, Replies.headers(headers));
  }

  /** Allows the console's own files and its import map, and forbids turning strings into HTML. */
  private static String pagePolicy(String page) {
    Matcher importMap = IMPORT_MAP.matcher(page);
    if (!importMap.find()) {
      throw new IllegalStateException(PAGE + " has no import map");
    }
    return String.join(
        "; ",
        "default-src 'none'",
        "script-src 'self' 'sha256-" + sha256(importMap.group(1).getBytes(UTF_8)) + "'",
        "style-src 'self'",
        "img-src 'self'",
        "connect-src 'self'",
        "base-uri 'none'",
        "form-action 'none'",
        "frame-ancestors 'none'",
        "require-trusted-types-for 'script'",
        "trusted-types 'none'");
  }

  private static String resourceOf(WebJarFile file) {
    String metadata = "/META-INF/maven/org.webjars.npm/" + file.artifact() + "/pom.properties";
    Properties properties = new Properties();
    try {
      properties.load(Objects.requireNonNull(read(metadata), metadata).newInput());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return "/META-INF/resources/webjars/%s/%s/%s"
        .formatted(file.artifact(), properties.getProperty("version"), file.path());
  }

  private static @Nullable ByteString read(String resource) {
    try (InputStream in = ConsoleAssets.class.getResourceAsStream(resource)) {
      return in == null ? null : ByteString.readFrom(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String sha256(byte[] content) {
    return Base64.getEncoder().encodeToString(Hashing.sha256().hashBytes(content).asBytes());
  }
}
