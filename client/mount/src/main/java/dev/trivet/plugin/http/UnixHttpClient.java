package dev.trivet.plugin.http;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Makes each request on a connection of its own. It speaks HTTP/1.0, so the response is not chunked
 * and ends with the connection.
 */
public final class UnixHttpClient {
  /** A response. */
  public record Response(int status, String body) {}

  private static final int MAX_RESPONSE_BYTES = 8 << 20;
  private static final int BUFFER_BYTES = 64 << 10;

  private final Path socket;
  private final Duration timeout;

  /**
   * @param timeout of a whole request
   */
  public UnixHttpClient(Path socket, Duration timeout) {
    this.socket = socket;
    this.timeout = timeout;
  }

  /** Whether a process listens on a socket. */
  public static boolean isServed(Path socket) {
    try (var _ = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  public Response send(String method, String path, String type, byte[] body) throws IOException {
    return send(method + " " + path, type, new ByteArrayInputStream(body), body.length);
  }

  /** Sends a file's content as the body. */
  public Response send(String method, String path, String type, Path body) throws IOException {
    try (InputStream in = Files.newInputStream(body)) {
      return send(method + " " + path, type, in, Files.size(body));
    }
  }

  private Response send(String request, String type, InputStream body, long length)
      throws IOException {
    String head =
        "%s HTTP/1.0\r\nHost: docker\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n"
            .formatted(request, type, length);
    long deadline = System.nanoTime() + timeout.toNanos();
    try (Selector selector = Selector.open();
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      channel.connect(UnixDomainSocketAddress.of(socket));
      channel.configureBlocking(false);
      SelectionKey key = channel.register(selector, SelectionKey.OP_WRITE);
      byte[] part = head.getBytes(StandardCharsets.US_ASCII);
      for (; part.length > 0; part = body.readNBytes(BUFFER_BYTES)) {
        ByteBuffer outgoing = ByteBuffer.wrap(part);
        while (outgoing.hasRemaining()) {
          await(selector, deadline, request);
          channel.write(outgoing);
        }
      }
      key.interestOps(SelectionKey.OP_READ);
      return parse(readAll(selector, channel, deadline, request), request);
    }
  }

  private String readAll(Selector selector, SocketChannel channel, long deadline, String request)
      throws IOException {
    ByteArrayOutputStream incoming = new ByteArrayOutputStream();
    byte[] buffer = new byte[BUFFER_BYTES];
    while (true) {
      await(selector, deadline, request);
      int count = channel.read(ByteBuffer.wrap(buffer));
      if (count < 0) {
        return incoming.toString(StandardCharsets.UTF_8);
      }
      incoming.write(buffer, 0, count);
      if (incoming.size() > MAX_RESPONSE_BYTES) {
        throw new IOException(request + ": the response exceeds " + MAX_RESPONSE_BYTES + " bytes");
      }
    }
  }

  private void await(Selector selector, long deadline, String request) throws IOException {
    long leftMillis = (deadline - System.nanoTime()) / 1_000_000;
    selector.selectedKeys().clear();
    if (leftMillis <= 0 || selector.select(leftMillis) == 0) {
      throw new IOException(
          "%s: no response from %s within %d s; it may have been done"
              .formatted(request, socket, timeout.toSeconds()));
    }
  }

  private static Response parse(String text, String request) throws IOException {
    int end = text.indexOf("\r\n\r\n");
    if (end < 0 || !text.matches("(?s)HTTP/1\\.[01] [0-9]{3}.*")) {
      throw new IOException(request + ": not an HTTP response, " + text.length() + " characters");
    }
    return new Response(Integer.parseInt(text.substring(9, 12)), text.substring(end + 4));
  }
}
