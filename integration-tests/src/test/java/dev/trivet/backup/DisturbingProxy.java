package dev.trivet.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Plays a faulty gateway in front of one bucket in memory. Its seed decides which requests it cuts,
 * stalls, throttles or answers with something that is not S3's, and which changes its listings show
 * late. It checks no signature.
 */
final class DisturbingProxy implements AutoCloseable {
  private static final int PERCENT_DISTURBED = 8;
  private static final int PAGE_KEYS = 7;

  enum Fault {
    NONE,
    CUT_REQUEST,
    CUT_RESPONSE,
    STALL,
    SLOW_DOWN,
    WEB_PAGE,
    EMPTY,
    LATE_LISTING
  }

  private record Stored(ByteString content, Instant modified) {}

  /** What listings show in a file's place, which is null for nothing, and how many of them do. */
  private record Stale(@Nullable Stored shown, int listings) {}

  private record Reply(int status, String headers, ByteString body) {
    static Reply of(int status, String headers, String body) {
      return new Reply(status, headers, ByteString.copyFromUtf8(body));
    }

    static Reply error(int status, String code) {
      return of(status, "", "<Error><Code>" + code + "</Code></Error>");
    }
  }

  final Set<Fault> caused = ConcurrentHashMap.newKeySet();

  /** How many more files fit, not counting locks. */
  final AtomicInteger quota = new AtomicInteger(Integer.MAX_VALUE);

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.ofLiteral("127.0.0.1"));
  private final Random random;
  private final NavigableMap<String, Stored> objects = new TreeMap<>();
  private final NavigableMap<String, Stale> stale = new TreeMap<>();

  DisturbingProxy(long seed) throws IOException {
    random = new Random(seed);
  }

  /** Begins to serve, and returns the address. */
  URI start() {
    Thread.ofVirtual().start(this::accept);
    return URI.create("http://127.0.0.1:" + listener.getLocalPort());
  }

  private void accept() {
    try {
      while (true) {
        Socket socket = listener.accept();
        Thread.ofVirtual().start(() -> serve(socket));
      }
    } catch (IOException _) {
      // The listener is closed.
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      socket.setTcpNoDelay(true);
      InputStream in = new BufferedInputStream(socket.getInputStream());
      while (true) {
        exchange(in, socket.getOutputStream());
      }
    } catch (IOException _) {
      // The client has left, or a fault ends the connection.
    }
  }

  private void exchange(InputStream in, OutputStream out) throws IOException {
    String[] request = lineOf(in).split(" ", 3);
    Map<String, String> headers = new HashMap<>();
    for (String line = lineOf(in); !line.isEmpty(); line = lineOf(in)) {
      String[] header = line.split(": *", 2);
      headers.put(header[0].toLowerCase(Locale.ROOT), header[1]);
    }
    int length = Integer.parseInt(headers.getOrDefault("content-length", "0"));
    boolean isOverQuota =
        request[0].equals("PUT") && !request[1].contains("/locks/") && quota.getAndDecrement() <= 0;
    Fault fault = isOverQuota ? Fault.NONE : nextFault();
    if (headers.containsKey("expect")) {
      if (isOverQuota || fault == Fault.SLOW_DOWN) {
        Reply early =
            isOverQuota ? Reply.error(403, "QuotaExceeded") : Reply.error(503, "SlowDown");
        send(new Reply(early.status(), "Connection: close\r\n", early.body()), out, false);
        throw new EOFException();
      }
      out.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(UTF_8));
    }
    byte[] body = in.readNBytes(fault == Fault.CUT_REQUEST ? length / 2 : length);
    if (fault == Fault.STALL) {
      var _ = in.read(); // It returns when the client gives up.
    }
    if (fault == Fault.STALL || fault == Fault.CUT_REQUEST || body.length < length) {
      throw new EOFException();
    }
    Reply reply =
        switch (fault) {
          case SLOW_DOWN -> Reply.error(503, "SlowDown");
          case WEB_PAGE ->
              Reply.of(
                  List.of(200, 403, 404, 502).get(random.nextInt(4)),
                  "Content-Type: text/html\r\nETag: page\r\n",
                  "<html>Back soon</html>");
          case EMPTY -> Reply.of(200, "", "");
          case NONE, CUT_REQUEST, CUT_RESPONSE, STALL, LATE_LISTING ->
              isOverQuota
                  ? Reply.error(403, "QuotaExceeded")
                  : apply(
                      request[0], URI.create(request[1]), headers.getOrDefault("range", ""), body);
        };
    send(reply, out, fault == Fault.CUT_RESPONSE);
  }

  private Fault nextFault() {
    List<Fault> faults =
        List.of(
            Fault.CUT_REQUEST, Fault.CUT_RESPONSE, Fault.SLOW_DOWN, Fault.WEB_PAGE, Fault.EMPTY);
    // Each stall costs the client's whole timeout.
    Fault fault =
        random.nextInt(400) == 0
            ? Fault.STALL
            : random.nextInt(100) < PERCENT_DISTURBED
                ? faults.get(random.nextInt(faults.size()))
                : Fault.NONE;
    caused.add(fault);
    return fault;
  }

  private static String lineOf(InputStream in) throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException();
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  private static void send(Reply reply, OutputStream out, boolean isCut) throws IOException {
    if (!isCut || reply.body().size() > 0) {
      out.write(
          "HTTP/1.1 %d -\r\n%sContent-Length: %d\r\n\r\n"
              .formatted(reply.status(), reply.headers(), reply.body().size())
              .getBytes(UTF_8));
      out.write(reply.body().toByteArray(), 0, reply.body().size() / (isCut ? 2 : 1));
    }
    if (isCut) {
      throw new EOFException();
    }
  }

  private synchronized Reply apply(String method, URI uri, String range, byte[] body) {
    if (uri.getRawQuery() != null) {
      Map<String, String> query = Splitter.on('&').withKeyValueSeparator('=').split(uri.getQuery());
      return list(query.getOrDefault("prefix", ""), query.getOrDefault("continuation-token", ""));
    }
    String key = uri.getPath().split("/", 3)[2];
    Stored old = objects.get(key);
    if (method.equals("GET")) {
      return old == null ? Reply.error(404, "NoSuchKey") : read(old.content(), range);
    }
    boolean isPut = method.equals("PUT");
    if (isPut == (old == null)) {
      stale.remove(key);
      if (random.nextInt(3) == 0) {
        caused.add(Fault.LATE_LISTING);
        stale.put(key, new Stale(old, 1 + random.nextInt(4)));
      }
    }
    show(objects, key, isPut ? new Stored(ByteString.copyFrom(body), Instant.now()) : null);
    return isPut ? Reply.of(200, "ETag: e\r\n", "") : Reply.of(204, "", "");
  }

  private static void show(Map<String, Stored> objects, String key, @Nullable Stored object) {
    if (object == null) {
      objects.remove(key);
    } else {
      objects.put(key, object);
    }
  }

  private static Reply read(ByteString content, String range) {
    if (range.isEmpty()) {
      return new Reply(200, "ETag: e\r\n", content);
    }
    String[] bounds = range.substring("bytes=".length()).split("-", 2);
    int first = Integer.parseInt(bounds[0]);
    int end = Math.min(content.size(), Integer.parseInt(bounds[1]) + 1);
    return first >= end
        ? Reply.error(416, "InvalidRange")
        : new Reply(
            206,
            "ETag: e\r\nContent-Range: bytes %d-%d/%d\r\n"
                .formatted(first, end - 1, content.size()),
            content.substring(first, end));
  }

  private Reply list(String prefix, String after) {
    NavigableMap<String, Stored> shown = new TreeMap<>(objects);
    stale.forEach((key, entry) -> show(shown, key, entry.shown()));
    stale.replaceAll((key, entry) ->
        key.startsWith(prefix) ? new Stale(entry.shown(), entry.listings() - 1) : entry);
    stale.values().removeIf(entry -> entry.listings() == 0);
    List<Map.Entry<String, Stored>> page =
        shown.tailMap(after, false).entrySet().stream()
            .filter(object -> object.getKey().startsWith(prefix))
            .limit(PAGE_KEYS)
            .toList();
    StringBuilder xml = new StringBuilder("<ListBucketResult>");
    for (Map.Entry<String, Stored> object : page) {
      xml.append(
          "<Contents><Key>%s</Key><Size>%d</Size><LastModified>%s</LastModified></Contents>"
              .formatted(
                  object.getKey(),
                  object.getValue().content().size(),
                  object.getValue().modified()));
    }
    xml.append(
        page.size() < PAGE_KEYS
            ? "<IsTruncated>false</IsTruncated>"
            : "<IsTruncated>true</IsTruncated><NextContinuationToken>%s</NextContinuationToken>"
                .formatted(page.getLast().getKey()));
    return Reply.of(200, "", xml + "</ListBucketResult>");
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
