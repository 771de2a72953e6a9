package dev.trivet.driver.csi.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonSerializer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Requests to the Kubernetes API. Methods block for a limited time, are thread-safe, and throw
 * {@link ApiException}. A body is made of maps, lists, JSON elements and {@link ApiObject}s.
 */
public final class KubernetesApi implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(KubernetesApi.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Short, because a connection to a server without power looks like a quiet watch. */
  private static final Duration WATCH_TIME = Duration.ofSeconds(30);

  private static final Pattern NAME = Pattern.compile("(?=.{1,253}$)[a-z0-9]+((\\.|-+)[a-z0-9]+)*");
  private static final int PAGE_OBJECTS = 100;
  private static final int MAX_RESPONSE_BYTES = 16 << 20;
  private static final int MAX_MESSAGE_CHARS = 1_000;
  private static final Gson GSON =
      new GsonBuilder()
          .serializeNulls()
          .registerTypeAdapter(
              ApiObject.class, (JsonSerializer<ApiObject>) (object, _, _) -> object.json())
          .create();

  private record StrategicPatch(Map<String, ?> content) {}

  private final URI server;
  private final @Nullable Path tokenFile;
  private final HttpClient http;

  /**
   * @param caFile the certificates to trust; null for the system's
   * @param tokenFile read for each request, because kubelet rotates it; null for no login
   */
  public KubernetesApi(URI server, @Nullable Path caFile, @Nullable Path tokenFile) {
    this.server = server;
    this.tokenFile = tokenFile;
    HttpClient.Builder builder =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .connectTimeout(TIMEOUT.dividedBy(2));
    if (caFile != null) {
      builder.sslContext(trusting(caFile));
    }
    this.http = builder.build();
  }

  private static SSLContext trusting(Path caFile) {
    try (InputStream in = Files.newInputStream(caFile)) {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (Certificate each : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
        store.setCertificateEntry("ca-" + store.size(), each);
      }
      TrustManagerFactory trust =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new ApiException(0, "cannot read the CA certificates in " + caFile + ": " + e, e);
    }
  }

  /**
   * Whether a claim or a PersistentVolume can have this name. References to them are not validated.
   */
  public static boolean isName(String text) {
    return NAME.matcher(text).matches();
  }

  /** Escapes a user's text for use as one segment of a path, or as a value in a query. */
  public static String escape(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }

  /** Returns null if there is no such object. */
  public @Nullable ApiObject get(String path) {
    return sendIfFound("GET", path, null);
  }

  /** Returns all objects of a collection. The path may have a query. */
  public List<ApiObject> list(String path) {
    List<ApiObject> all = new ArrayList<>();
    var _ = list(path, all::add);
    return all;
  }

  /** Reads a collection page by page, and returns its resource version. */
  public String list(String path, Consumer<ApiObject> receiver) {
    String first = withQuery(path, "limit=" + PAGE_OBJECTS);
    String next = first;
    while (true) {
      ApiObject page = send("GET", next, null);
      page.objects("items").forEach(item -> receiver.accept(trim(item)));
      String token = page.text("metadata", "continue");
      if (token.isEmpty()) {
        return page.resourceVersion();
      }
      next = withQuery(first, "continue=" + escape(token));
    }
  }

  public ApiObject create(String path, Object body) {
    return send("POST", path, body);
  }

  public ApiObject replace(String path, Object body) {
    return send("PUT", path, body);
  }

  /** Applies a JSON merge patch. One that has a resource version fails if that is outdated. */
  public ApiObject patch(String path, Object mergePatch) {
    return send("PATCH", path, mergePatch);
  }

  /** Applies a patch that merges lists by their keys, if the object exists. */
  public void strategicPatch(String path, Map<String, ?> patch) {
    var _ = sendIfFound("PATCH", path, new StrategicPatch(patch));
  }

  /** Deletes the object if it exists. */
  public void delete(String path, Object deleteOptions) {
    var _ = sendIfFound("DELETE", path, deleteOptions);
  }

  /** Records an event about an object of the core API group. A failure is only logged. */
  public void event(
      ApiObject about, String kind, boolean isWarning, String reason, String message) {
    String namespace = about.namespace().isEmpty() ? "default" : about.namespace();
    String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    try {
      var _ =
          create(
              "/api/v1/namespaces/" + namespace + "/events",
              Map.ofEntries(
                  Map.entry("metadata", Map.of("generateName", "trivet-")),
                  Map.entry("involvedObject", reference(about, kind)),
                  Map.entry("type", isWarning ? "Warning" : "Normal"),
                  Map.entry("reason", reason),
                  Map.entry("message", Ascii.truncate(message, MAX_MESSAGE_CHARS, "...")),
                  Map.entry("source", Map.of("component", "trivet-csi")),
                  Map.entry("firstTimestamp", now),
                  Map.entry("lastTimestamp", now),
                  Map.entry("count", 1)));
    } catch (ApiException e) {
      LOG.warn("failed to record the event {}: {}", reason, e.getMessage());
    }
  }

  /** Returns an ObjectReference to an object of the core API group. */
  public static Map<String, String> reference(ApiObject object, String kind) {
    return Map.of(
        "apiVersion",
        "v1",
        "kind",
        kind,
        "namespace",
        object.namespace(),
        "name",
        object.name(),
        "uid",
        object.uid());
  }

  /** Passes on the events after a resource version, on another thread, until the server stops. */
  void watch(String path, String version, Consumer<ApiObject> receiver) {
    String query =
        "watch=true&allowWatchBookmarks=true&timeoutSeconds="
            + WATCH_TIME.toSeconds()
            + "&resourceVersion="
            + escape(version);
    var _ =
        within(
            WATCH_TIME.plus(TIMEOUT),
            "watching " + path,
            () -> {
              try (InputStream in = open("GET", withQuery(path, query), null)) {
                BufferedReader lines = new BufferedReader(new InputStreamReader(in, UTF_8));
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                  ApiObject event = ApiObject.parse(line);
                  var _ = trim(event.object("object"));
                  receiver.accept(event);
                }
              }
              return true;
            });
  }

  /** Drops the field that is often half of an object's size. */
  private static ApiObject trim(ApiObject object) {
    object.object("metadata").json().remove("managedFields");
    return object;
  }

  private static String withQuery(String path, String query) {
    return path + (path.contains("?") ? "&" : "?") + query;
  }

  private @Nullable ApiObject sendIfFound(String method, String path, @Nullable Object body) {
    try {
      return send(method, path, body);
    } catch (ApiException e) {
      if (e.status() == ApiException.NOT_FOUND) {
        return null;
      }
      throw e;
    }
  }

  private ApiObject send(String method, String path, @Nullable Object body) {
    return within(
        TIMEOUT, method + " " + path, () -> ApiObject.parse(read(open(method, path, body))));
  }

  private InputStream open(String method, String path, @Nullable Object body)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(server.resolve(path))
            .header("Accept", "application/json")
            .header("User-Agent", "trivet-csi");
    if (body instanceof StrategicPatch patch) {
      request
          .header("Content-Type", "application/strategic-merge-patch+json")
          .method(method, HttpRequest.BodyPublishers.ofString(GSON.toJson(patch.content())));
    } else if (body != null) {
      request
          .header(
              "Content-Type",
              method.equals("PATCH") ? "application/merge-patch+json" : "application/json")
          .method(method, HttpRequest.BodyPublishers.ofString(GSON.toJson(body)));
    }
    if (tokenFile != null) {
      request.header("Authorization", "Bearer " + Files.readString(tokenFile).strip());
    }
    HttpResponse<InputStream> response = http.send(request.build(), BodyHandlers.ofInputStream());
    int status = response.statusCode();
    if (status / 100 != 2) {
      String reason = Ascii.truncate(reason(read(response.body())), MAX_MESSAGE_CHARS, "...");
      throw new ApiException(
          status, method + " " + path + " returned " + status + ": " + reason, null);
    }
    return response.body();
  }

  private static String reason(String body) {
    try {
      return ApiObject.parse(body).text("message");
    } catch (ApiException _) {
      return body.strip();
    }
  }

  private static String read(InputStream body) throws IOException {
    try (body) {
      byte[] bytes = body.readNBytes(MAX_RESPONSE_BYTES + 1);
      if (bytes.length > MAX_RESPONSE_BYTES) {
        throw new IOException("the response is larger than " + MAX_RESPONSE_BYTES + " bytes");
      }
      return new String(bytes, UTF_8);
    }
  }

  /** The HTTP client's own timeout does not cover the body of a response. */
  private static <T> T within(Duration limit, String what, Callable<T> request) {
    if (Thread.currentThread().isInterrupted()) {
      throw new ApiException(0, what + " was interrupted", null);
    }
    FutureTask<T> task = new FutureTask<>(request);
    Thread.ofVirtual().name("kubernetes-request").start(task);
    try {
      return task.get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof ApiException cause
          ? cause
          : new ApiException(0, what + " failed: " + e.getCause(), e);
    } catch (TimeoutException e) {
      throw new ApiException(0, what + " timed out after " + limit.toSeconds() + " s", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ApiException(0, what + " was interrupted", e);
    } finally {
      task.cancel(true);
    }
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
