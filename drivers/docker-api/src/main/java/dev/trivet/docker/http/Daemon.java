package dev.trivet.docker.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParseException;
import com.google.gson.JsonParser;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One Docker daemon, on a connection that is opened on first use and then kept. If a path names no
 * API version, the daemon uses its newest. Every failure is a DOCKER_FAILED.
 */
public final class Daemon implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration IMAGE_TIMEOUT = Duration.ofHours(1);
  private static final int MAX_RESPONSE_BYTES = 32 << 20;
  private static final byte DOCKER_ERROR_STREAM = 3;
  private static final byte[] NO_BODY = {};
  private static final Pattern LOADED = Pattern.compile("Loaded image(?: ID)?: ([\\w.:/@-]+)");

  private final DaemonAddress address;
  private final Duration requestTimeout;
  private final boolean keepsConnection;
  private @Nullable Open open;

  private record Open(Transport transport, HttpExchange http) {}

  private interface Request<T> {
    T run(HttpExchange http) throws IOException;
  }

  /** A complete response. */
  public static final class Reply {
    private final int status;
    private final byte[] body;

    private Reply(int status, byte[] body) {
      this.status = status;
      this.body = body;
    }

    public boolean isOk() {
      return status < 400;
    }

    public boolean isAbsent() {
      return status == 404;
    }

    /** Docker's error message. */
    public String message() {
      try {
        return json().text("message");
      } catch (TrivetException _) {
        return "status " + status;
      }
    }

    public Json json() {
      return parse(new String(body, UTF_8));
    }

    /** Parses one item of an array at a time, because a parsed listing is ten times its size. */
    public void forEach(Consumer<Json> visitor) {
      try (JsonReader items =
          new JsonReader(new InputStreamReader(new ByteArrayInputStream(body), UTF_8))) {
        if (items.peek() != JsonToken.NULL) {
          items.beginArray();
          while (items.hasNext()) {
            visitor.accept(new Json(JsonParser.parseReader(items)));
          }
        }
      } catch (IOException | JsonParseException | IllegalStateException e) {
        throw ErrorCode.DOCKER_FAILED.exception("Docker's listing is not a JSON array", e);
      }
    }

    /**
     * Standard output and error of a container, without the headers of their frames.
     *
     * @throws TrivetException DOCKER_FAILED if Docker has put an error of its own in the stream
     */
    public String output() {
      ByteArrayOutputStream text = new ByteArrayOutputStream();
      ByteBuffer frames = ByteBuffer.wrap(body);
      for (int at = 0; at + 8 <= body.length; ) {
        int length = Math.clamp(frames.getInt(at + 4), 0, body.length - at - 8);
        if (body[at] == DOCKER_ERROR_STREAM) {
          throw ErrorCode.DOCKER_FAILED.exception(new String(body, at + 8, length, UTF_8).strip());
        }
        text.write(body, at + 8, length);
        at += 8 + length;
      }
      return text.toString(UTF_8);
    }
  }

  public Daemon(DaemonAddress address) {
    this(address, TIMEOUT);
  }

  /** The timeout applies to every request but the transfer of an image or an archive. */
  public Daemon(DaemonAddress address, Duration requestTimeout) {
    this(address, requestTimeout, true);
  }

  private Daemon(DaemonAddress address, Duration requestTimeout, boolean keepsConnection) {
    this.address = address;
    this.requestTimeout = requestTimeout;
    this.keepsConnection = keepsConnection;
  }

  /**
   * A client that needs no close, and may be idle for days, because each request has a connection
   * of its own. It can also call the socket of a volume driver.
   */
  public static Daemon connectingEachTime(Path socket, Duration requestTimeout) {
    return new Daemon(new DaemonAddress.Unix(socket), requestTimeout, false);
  }

  public DaemonAddress address() {
    return address;
  }

  public Json get(String path) {
    return require("GET", path, null).json();
  }

  /** Like {@link #get}, but returns null if the object does not exist. */
  public @Nullable Json find(String path) {
    Reply reply = send("GET", path, null);
    return reply.isAbsent() ? null : check(reply, "GET", path).json();
  }

  public Json post(String path, Json body) {
    return require("POST", path, body).json();
  }

  /** Deletes an object, unless it does not exist. */
  public void delete(String path) {
    Reply reply = send("DELETE", path, null);
    if (!reply.isAbsent()) {
      check(reply, "DELETE", path);
    }
  }

  /** Sends a request that must succeed. */
  public Reply require(String method, String path, @Nullable Json body) {
    return check(send(method, path, body), method, path);
  }

  /** Sends a request, and returns the response whatever its status. */
  public Reply send(String method, String path, @Nullable Json body) {
    byte[] bytes = body == null ? NO_BODY : body.toString().getBytes(UTF_8);
    return run(requestTimeout, http -> read(http.send(method, path, bytes)));
  }

  /** Sends a GET that must succeed, and waits for it no longer than this. */
  public Reply requireWithin(Duration limit, String path) {
    Duration timeout = limit.compareTo(requestTimeout) < 0 ? limit : requestTimeout;
    return check(run(timeout, http -> read(http.send("GET", path, NO_BODY))), "GET", path);
  }

  /** Sends a GET that must succeed, and reads no more of the response than it takes to tell. */
  public boolean isLongerThan(String path, int bytes) {
    try {
      return run(
          requestTimeout,
          http -> {
            HttpExchange.Response response = http.send("GET", path, NO_BODY);
            if (response.status() != 200) {
              check(read(response), "GET", path);
            }
            return response.body().readNBytes(bytes + 1).length > bytes;
          });
    } finally {
      close();
    }
  }

  /** Sends a tar archive in a request that must succeed. */
  public Reply upload(String method, String path, InputStream tar, long length) {
    Reply reply =
        run(IMAGE_TIMEOUT, http -> read(http.send(method, path, HttpExchange.TAR, tar, length)));
    return check(reply, method, path);
  }

  public boolean hasImage(String image) {
    Reply reply = send("GET", "/images/" + image + "/json", null);
    return !reply.isAbsent() && check(reply, "GET", "/images/" + image).isOk();
  }

  public void pull(String image) {
    String path = "/images/create?fromImage=" + escape(image);
    checkProgress(run(IMAGE_TIMEOUT, http -> read(http.send("POST", path, NO_BODY))), path);
  }

  /**
   * Streams an image to another daemon, like {@code docker save | docker load}, and returns its
   * name or id there.
   */
  public String transferImage(String image, Daemon target) {
    String from = "/images/" + image + "/get";
    String to = "/images/load?quiet=1";
    Reply loaded =
        run(
            IMAGE_TIMEOUT,
            source -> {
              HttpExchange.Response saved = source.send("GET", from, NO_BODY);
              if (saved.status() != 200) {
                check(read(saved), "GET", from);
              }
              return target.run(
                  IMAGE_TIMEOUT,
                  http ->
                      read(
                          http.send(
                              "POST",
                              to,
                              HttpExchange.TAR,
                              saved.body(),
                              HttpExchange.UNKNOWN_LENGTH)));
            });
    target.checkProgress(loaded, to);
    Matcher name = LOADED.matcher(new String(loaded.body, UTF_8));
    return name.find() ? name.group(1) : image;
  }

  /** A long operation responds with 200, and reports an error among its progress messages. */
  private void checkProgress(Reply reply, String path) {
    for (String line : new String(check(reply, "POST", path).body, UTF_8).lines().toList()) {
      if (line.contains("\"errorDetail\"")) {
        throw rejected("POST", path, parse(line).text("errorDetail", "message"));
      }
    }
  }

  private Reply check(Reply reply, String method, String path) {
    if (!reply.isOk()) {
      throw rejected(method, path, reply.message());
    }
    return reply;
  }

  private TrivetException rejected(String method, String path, String message) {
    return ErrorCode.DOCKER_FAILED.exception(
        "Docker at %s failed %s %s: %s"
            .formatted(address, method, path.split("\\?", 2)[0], message));
  }

  private Reply read(HttpExchange.Response response) throws IOException {
    byte[] body = response.readBody(MAX_RESPONSE_BYTES);
    if (!keepsConnection || !response.keepsConnection()) {
      close();
    }
    return new Reply(response.status(), body);
  }

  private <T> T run(Duration timeout, Request<T> request) {
    Open current = connect();
    CompletableFuture<Boolean> timer = new CompletableFuture<>();
    var _ =
        timer
            .completeOnTimeout(true, timeout.toSeconds(), TimeUnit.SECONDS)
            .thenRun(current.transport()::close);
    try {
      current.transport().connect();
      T result = request.run(current.http());
      // A response without a length ends when the timer closes the connection.
      if (timer.isDone()) {
        throw new IOException("the response is incomplete");
      }
      return result;
    } catch (IOException e) {
      String why =
          timer.isDone()
              ? "no response within " + timeout.toSeconds() + " s"
              : current.transport().explain(e);
      close();
      throw unreachable(why, e);
    } catch (TrivetException e) {
      close(); // A response may be half read.
      throw e;
    } finally {
      timer.cancel(false);
    }
  }

  private Open connect() {
    if (open == null) {
      try {
        Transport transport = Transport.open(address);
        open = new Open(transport, new HttpExchange(transport));
      } catch (IOException e) {
        throw unreachable(String.valueOf(e.getMessage()), e);
      }
    }
    return open;
  }

  private TrivetException unreachable(String why, IOException cause) {
    return ErrorCode.DOCKER_FAILED.exception(
        "cannot reach Docker at %s: %s".formatted(address, why), cause);
  }

  private static Json parse(String text) {
    try {
      return Json.parse(text);
    } catch (JsonParseException e) {
      throw ErrorCode.DOCKER_FAILED.exception("Docker's response is not JSON", e);
    }
  }

  /** The query parameter that selects objects by one filter. */
  public static String filter(String name, String value) {
    return "filters=" + escape(Json.object().put(name, Json.object().put(value, true)).toString());
  }

  private static String escape(String text) {
    return URLEncoder.encode(text, UTF_8);
  }

  /** Closes the connection. The next request opens another. */
  @Override
  public void close() {
    if (open != null) {
      open.transport().close();
      open = null;
    }
  }
}
