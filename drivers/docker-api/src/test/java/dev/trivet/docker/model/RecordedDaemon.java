package dev.trivet.docker.model;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Plays back on a Unix socket what {@code chaos-tests/swarm/record-responses} has recorded. It
 * finds a single service, node or config in its listing, and accepts every update without making
 * it.
 */
final class RecordedDaemon implements AutoCloseable {
  /** By the path of their request. A test may change them. */
  final Json responses;

  final Daemon daemon;

  /** The path and the body of each. */
  final List<String> updates = new CopyOnWriteArrayList<>();

  private final ServerSocketChannel listener =
      ServerSocketChannel.open(StandardProtocolFamily.UNIX);

  RecordedDaemon(String version, Path socket) throws IOException {
    try (InputStream file = getClass().getResourceAsStream("/responses/" + version + ".json")) {
      responses = Json.parse(new String(Objects.requireNonNull(file).readAllBytes(), UTF_8));
    }
    listener.bind(UnixDomainSocketAddress.of(socket));
    daemon = new Daemon(new DaemonAddress.Unix(socket));
    Thread.ofVirtual().start(this::serve);
  }

  private void serve() {
    try (SocketChannel client = listener.accept()) {
      BufferedReader in = new BufferedReader(Channels.newReader(client, ISO_8859_1));
      for (String request = in.readLine(); request != null; request = in.readLine()) {
        Json response = respond(request.split(" ", -1)[1], readBody(in));
        byte[] body = response.toString().getBytes(UTF_8);
        String head =
            "HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n"
                .formatted(response.has() ? 200 : 404, body.length);
        Channels.newOutputStream(client).write(head.getBytes(UTF_8));
        Channels.newOutputStream(client).write(body);
      }
    } catch (IOException _) {
      // The test has ended.
    }
  }

  private static String readBody(BufferedReader in) throws IOException {
    int length = 0;
    for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
      if (line.startsWith("Content-Length:")) {
        length = Integer.parseInt(line.replaceAll("\\D", ""));
      }
    }
    StringBuilder body = new StringBuilder();
    while (body.length() < length) {
      body.append((char) in.read());
    }
    return body.toString();
  }

  private Json respond(String path, String body) {
    if (path.contains("/update?")) {
      updates.add(path + " " + body);
      return Json.object();
    }
    int slash = path.lastIndexOf('/');
    String name = path.substring(slash + 1);
    return responses.list(path.substring(0, slash)).stream()
        .filter(item -> item.text("ID").equals(name) || item.text("Spec", "Name").equals(name))
        .findFirst()
        .orElse(responses.at(path));
  }

  @Override
  public void close() throws IOException {
    daemon.close();
    listener.close();
  }
}
