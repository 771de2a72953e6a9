package dev.trivet.docker.http;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Calls a volume driver's socket, with a new connection for each request. */
public final class UnixHttpClient {
  /** A response. */
  public record Response(int status, String body) {}

  private static final int MAX_RESPONSE_BYTES = 8 << 20;

  private final Path socket;
  private final Duration timeout;

  /**
   * @param timeout from connecting until the end of the response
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
    return send(method, path, type, new ByteArrayInputStream(body), body.length);
  }

  /** Sends a file's content as the body. */
  public Response send(String method, String path, String type, Path body) throws IOException {
    try (InputStream in = Files.newInputStream(body)) {
      return send(method, path, type, in, Files.size(body));
    }
  }

  private Response send(String method, String path, String type, InputStream body, long length)
      throws IOException {
    CompletableFuture<Boolean> timer = new CompletableFuture<>();
    try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      var _ =
          timer
              .completeOnTimeout(true, timeout.toNanos(), TimeUnit.NANOSECONDS)
              .thenRun(() -> abort(channel));
      channel.connect(UnixDomainSocketAddress.of(socket));
      HttpExchange.Response response =
          new HttpExchange(Channels.newInputStream(channel), Channels.newOutputStream(channel))
              .send(method, path, type, body, length);
      byte[] content = response.readBody(MAX_RESPONSE_BYTES);
      return new Response(response.status(), new String(content, StandardCharsets.UTF_8));
    } catch (IOException e) {
      if (timer.isDone()) {
        throw new IOException(
            "%s %s: no response from %s within %d s; it may have been done"
                .formatted(method, path, socket, timeout.toSeconds()),
            e);
      }
      throw e;
    } finally {
      timer.cancel(false);
    }
  }

  private static void abort(SocketChannel channel) {
    try {
      channel.close();
    } catch (IOException _) {
      // The request fails in any case.
    }
  }
}
