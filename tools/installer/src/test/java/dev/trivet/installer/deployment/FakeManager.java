package dev.trivet.installer.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A swarm manager on a Unix socket that stores services and secrets, and runs nothing. An object's
 * id is its name.
 */
final class FakeManager implements AutoCloseable {
  /** By path, such as {@code /services/web}. */
  final Map<String, Json> objects = new ConcurrentHashMap<>();

  private final ServerSocketChannel listener =
      ServerSocketChannel.open(StandardProtocolFamily.UNIX);

  FakeManager(Path socket) throws IOException {
    listener.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofPlatform().daemon().start(this::serve);
  }

  private void serve() {
    try (SocketChannel client = listener.accept()) {
      // The requests are ASCII, so their lengths count characters.
      BufferedReader in = new BufferedReader(Channels.newReader(client, UTF_8));
      for (String request = in.readLine(); request != null; request = in.readLine()) {
        String[] words = request.split("[ ?]", -1);
        String response = respond(words[0], words[1], readBody(in)).toString();
        Channels.newOutputStream(client)
            .write(
                ("HTTP/1.1 200 OK\r\nContent-Length: " + response.length() + "\r\n\r\n" + response)
                    .getBytes(UTF_8));
      }
    } catch (IOException e) {
      if (listener.isOpen()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static Json readBody(BufferedReader in) throws IOException {
    int length = 0;
    for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
      if (line.matches("(?i)content-length:.*")) {
        length = Integer.parseInt(line.replaceAll("\\D", ""));
      }
    }
    StringBuilder body = new StringBuilder();
    while (body.length() < length) {
      body.append((char) in.read());
    }
    return Json.parse(body.toString());
  }

  private Json respond(String method, String path, Json body) {
    if (path.endsWith("/update")) {
      Json object = objects.get(path.substring(0, path.lastIndexOf('/')));
      return Objects.requireNonNull(object).put("Spec", body);
    }
    if (method.equals("POST")) {
      Json object = Json.object().put("ID", body.text("Name")).put("Spec", body);
      objects.put(path.substring(0, path.indexOf('/', 1) + 1) + body.text("Name"), object);
      return object;
    }
    if (method.equals("DELETE")) {
      return Json.of(objects.remove(path));
    }
    return PartialResponses.complete(
        path,
        objects.getOrDefault(
            path,
            Json.of(
                objects.entrySet().stream()
                    .filter(each -> each.getKey().startsWith(path + "/"))
                    .map(Map.Entry::getValue)
                    .toList())));
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
