package dev.trivet.docker.http;

import dev.trivet.common.Program;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A byte stream to a daemon. Closing it from another thread ends a blocked read or write. */
sealed interface Transport extends AutoCloseable {
  static Transport open(DaemonAddress address) throws IOException {
    return switch (address) {
      case DaemonAddress.Unix unix ->
          new Socket(SocketChannel.open(StandardProtocolFamily.UNIX), unix.socket());
      case DaemonAddress.Ssh ssh -> {
        String host = ssh.socket().isEmpty() ? "" : " -H unix://" + ssh.socket();
        yield Child.start(ssh.command(List.of(), "docker" + host + " system dial-stdio"));
      }
    };
  }

  /** Precedes each request. It blocks if the daemon has stopped accepting connections. */
  default void connect() throws IOException {}

  InputStream input();

  OutputStream output();

  /** Explains a failed read or write. */
  String explain(IOException failure);

  @Override
  void close();

  /** A Unix socket. */
  record Socket(SocketChannel channel, Path path) implements Transport {
    @Override
    public void connect() throws IOException {
      if (!channel.isConnected()) {
        channel.connect(UnixDomainSocketAddress.of(path));
      }
    }

    @Override
    public InputStream input() {
      return Channels.newInputStream(channel);
    }

    @Override
    public OutputStream output() {
      return Channels.newOutputStream(channel);
    }

    @Override
    public String explain(IOException failure) {
      return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }

    @Override
    public void close() {
      try {
        channel.close();
      } catch (IOException _) {
        // Nothing is buffered here, so nothing is lost.
      }
    }
  }

  /** The standard input and output of ssh. */
  record Child(Program ssh) implements Transport {
    static Child start(List<String> command) throws IOException {
      return new Child(Program.start(command, Path.of("."), Map.of()));
    }

    @Override
    public InputStream input() {
      return ssh.output();
    }

    @Override
    public OutputStream output() {
      return ssh.input();
    }

    @Override
    public String explain(IOException failure) {
      String printed = ssh.errorsWithin(Duration.ofSeconds(2));
      return printed.isEmpty() ? failure.toString() : printed.replaceAll("\\s+", " ");
    }

    @Override
    public void close() {
      ssh.close();
    }
  }
}
