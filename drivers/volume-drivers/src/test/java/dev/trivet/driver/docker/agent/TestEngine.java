package dev.trivet.driver.docker.agent;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * A fake Docker daemon on a Unix socket. It returns the responses that a test has set, and 404 for
 * other reads. It records changes without performing them.
 */
final class TestEngine implements AutoCloseable {
  private final ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
  private final Map<String, String> told = new ConcurrentHashMap<>();
  private final List<String> asked = new CopyOnWriteArrayList<>();
  private final Map<String, Duration> delays = new ConcurrentHashMap<>();

  TestEngine(Path socket) throws IOException {
    tells("/version", "{\"MinAPIVersion\":\"1.44\"}");
    server.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofVirtual().start(this::serve);
  }

  /** The fields that Docker always sends may be left out. */
  void tells(String path, String json) {
    told.put(path, PartialResponses.complete(path, Json.parse(json)).toString());
  }

  void tellsOfEvents(boolean hasAny) {
    told.put("/events", hasAny ? "{}\n{}\n" : "");
  }

  void delayResponse(String path, Duration delay) {
    delays.put(path, delay);
  }

  /** Requests that would have changed something: method, path and body. */
  List<String> asked() {
    return List.copyOf(asked);
  }

  private void serve() {
    try {
      while (true) {
        try (SocketChannel caller = server.accept()) {
          answer(caller);
        }
      }
    } catch (IOException | InterruptedException _) {
      // The server was closed, or the agent disconnected, which its test reports.
    }
  }

  private void answer(SocketChannel caller) throws IOException, InterruptedException {
    BufferedReader reader =
        new BufferedReader(new InputStreamReader(Channels.newInputStream(caller), UTF_8));
    List<String> request = List.of(reader.readLine().split(" ", 3));
    int length = 0;
    for (String line = reader.readLine(); !line.isEmpty(); line = reader.readLine()) {
      if (line.startsWith("Content-Length: ")) {
        length = Integer.parseInt(line.substring("Content-Length: ".length()));
      }
    }
    StringBuilder body = new StringBuilder();
    while (body.length() < length) {
      body.append((char) reader.read());
    }
    String path = request.get(1);
    if (!path.equals("/version")) {
      // Like a daemon that no longer supports Docker 20.10's version.
      path = path.startsWith("/v1.44/") ? path.substring("/v1.44".length()) : "unversioned";
    }
    // Its query has the time.
    path = path.startsWith("/events?") ? "/events" : path;
    boolean isQuestion = request.getFirst().equals("GET");
    if (!isQuestion) {
      asked.add(request.getFirst() + " " + path + " " + body);
    }
    String status = isQuestion && !told.containsKey(path) ? "404 Not Found" : "200 OK";
    String answer = "HTTP/1.0 " + status + "\r\n\r\n" + told.getOrDefault(path, "");
    Thread.sleep(delays.getOrDefault(path, Duration.ZERO));
    caller.write(ByteBuffer.wrap(answer.getBytes(UTF_8)));
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
