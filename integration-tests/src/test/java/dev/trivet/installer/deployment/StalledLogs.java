package dev.trivet.installer.deployment;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.docker.http.DaemonAddress;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/** A proxy for a manager's socket that holds back each request for a task's or a service's log. */
final class StalledLogs implements AutoCloseable {
  private static final Pattern LOG_REQUEST = Pattern.compile("GET /(tasks|services)/\\S+/logs");

  final AtomicInteger stalled = new AtomicInteger();
  private final ServerSocketChannel listener =
      ServerSocketChannel.open(StandardProtocolFamily.UNIX);
  private final Path socket;

  StalledLogs(Path socket, Path manager) throws IOException {
    this.socket = socket;
    listener.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofVirtual().start(() -> accept(manager));
  }

  DaemonAddress address() {
    return new DaemonAddress.Unix(socket);
  }

  private void accept(Path manager) {
    try {
      while (true) {
        SocketChannel client = listener.accept();
        SocketChannel daemon = SocketChannel.open(UnixDomainSocketAddress.of(manager));
        Thread.ofVirtual().start(() -> copy(client, daemon));
        Thread.ofVirtual().start(() -> copy(daemon, client));
      }
    } catch (IOException _) {
      // The test has ended.
    }
  }

  /** A request's head arrives in one piece, because the client buffers it. */
  private void copy(SocketChannel from, SocketChannel to) {
    try (from;
        to) {
      for (ByteBuffer bytes = ByteBuffer.allocate(1 << 16); from.read(bytes) >= 0; bytes.clear()) {
        if (LOG_REQUEST.matcher(ISO_8859_1.decode(bytes.flip().duplicate())).lookingAt()) {
          stalled.incrementAndGet();
        } else {
          to.write(bytes);
        }
      }
    } catch (IOException _) {
      // One side has closed the connection.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
