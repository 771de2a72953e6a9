package dev.trivet.installer.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.PartialResponses;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A Docker API on a Unix socket, for any number of connections. A test supplies the responses. */
public final class ScriptedDaemon implements AutoCloseable {
  /** Is called for one request at a time. */
  public interface Script {
    /** Returns null for a 404. The path includes the query. Required fields may be left out. */
    @Nullable Json respond(String method, String path, String body);
  }

  private final Path socket;
  private final Script script;
  private final ServerSocketChannel listener =
      ServerSocketChannel.open(StandardProtocolFamily.UNIX);

  public ScriptedDaemon(Path socket, Script script) throws IOException {
    this.socket = socket;
    this.script = script;
    listener.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofVirtual().start(this::accept);
  }

  public DaemonAddress address() {
    return new DaemonAddress.Unix(socket);
  }

  private void accept() {
    try {
      while (listener.isOpen()) {
        SocketChannel client = listener.accept();
        Thread.ofVirtual().start(() -> serve(client));
      }
    } catch (IOException _) {
      // The test has ended.
    }
  }

  private void serve(SocketChannel client) {
    try (client) {
      // Requests and responses are ASCII, so their lengths count characters.
      BufferedReader in = new BufferedReader(Channels.newReader(client, UTF_8));
      for (String request = in.readLine(); request != null; request = in.readLine()) {
        String[] words = request.split(" ", -1);
        Json response = respond(words[0], words[1], readBody(in));
        String body = response == null ? "{}" : response.toString();
        String head =
            "HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n"
                .formatted(response == null ? 404 : 200, body.length());
        Channels.newOutputStream(client).write((head + body).getBytes(UTF_8));
      }
    } catch (IOException _) {
      // The client has gone.
    }
  }

  private synchronized @Nullable Json respond(String method, String path, String body) {
    Json response = script.respond(method, path, body);
    return response != null && method.equals("GET")
        ? PartialResponses.complete(path, response)
        : response;
  }

  private static String readBody(BufferedReader in) throws IOException {
    int length = -1; // Chunked.
    for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
      if (line.startsWith("Content-Length:")) {
        length = Integer.parseInt(line.replaceAll("\\D", ""));
      }
    }
    if (length >= 0) {
      return read(in, length);
    }
    StringBuilder body = new StringBuilder();
    do {
      length = Integer.parseInt(in.readLine(), 16);
      body.append(read(in, length));
      in.readLine();
    } while (length > 0);
    return body.toString();
  }

  private static String read(BufferedReader in, int length) throws IOException {
    StringBuilder text = new StringBuilder();
    while (text.length() < length) {
      text.append((char) in.read());
    }
    return text.toString();
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
