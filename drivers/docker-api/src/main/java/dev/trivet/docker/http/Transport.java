package dev.trivet.docker.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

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
  record Child(Process process, CompletableFuture<String> errors) implements Transport {
    private static final int MAX_ERROR_BYTES = 4096;

    static Child start(List<String> command) throws IOException {
      Process process = new ProcessBuilder(command).start();
      CompletableFuture<String> errors = new CompletableFuture<>();
      Thread.ofPlatform().daemon().name("ssh-errors").start(() -> collect(process, errors));
      return new Child(process, errors);
    }

    private static void collect(Process process, CompletableFuture<String> errors) {
      try (InputStream stream = process.getErrorStream()) {
        errors.complete(new String(stream.readNBytes(MAX_ERROR_BYTES), UTF_8));
        stream.transferTo(OutputStream.nullOutputStream());
      } catch (IOException _) {
        errors.complete("");
      }
    }

    @Override
    public InputStream input() {
      return process.getInputStream();
    }

    @Override
    public OutputStream output() {
      return process.getOutputStream();
    }

    @Override
    public String explain(IOException failure) {
      String printed = errors.completeOnTimeout("", 2, TimeUnit.SECONDS).join().strip();
      return printed.isEmpty() ? failure.toString() : printed.replaceAll("\\s+", " ");
    }

    @Override
    public void close() {
      // Process.destroy() would also flush the input, and so wait for a blocked writer.
      process.toHandle().destroy();
    }
  }
}
