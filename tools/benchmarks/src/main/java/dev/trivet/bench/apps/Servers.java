package dev.trivet.bench.apps;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The server processes of a run. Each has network, mount and PID namespaces of its own, so it can
 * neither reach nor be reached by any host. They end with the thread that started them, even if the
 * JVM is killed. Confined to that thread.
 */
final class Servers implements Closeable {
  private static final List<String> ISOLATION =
      Splitter.on(' ')
          .splitToList("setpriv --pdeathsig KILL unshare --net --mount --pid --fork --kill-child");
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  private final List<Process> processes = new ArrayList<>();

  /** Starts a server, and waits until it accepts connections on its socket. */
  void start(Path socket, Object... command) throws IOException, InterruptedException {
    Path log = Path.of(socket + ".log");
    Process process =
        new ProcessBuilder(
                Stream.concat(ISOLATION.stream(), Stream.of(command).map(String::valueOf)).toList())
            .directory(new File("/"))
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    processes.add(process);
    process.getOutputStream().close();
    long began = System.nanoTime();
    while (!accepts(socket)) {
      if (!process.isAlive() || System.nanoTime() - began > START_TIMEOUT.toNanos()) {
        throw new IOException(
            "the server %s did not start (its namespaces need root): %s"
                .formatted(
                    socket.getFileName(), new String(Files.readAllBytes(log), UTF_8).strip()));
      }
      Thread.sleep(20);
    }
  }

  private static boolean accepts(Path socket) {
    try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
      return channel.isConnected();
    } catch (IOException e) {
      return false;
    }
  }

  /** Kills the servers, and waits until none of their processes can touch a file. */
  @Override
  public void close() {
    // The end of a PID namespace's first process ends the others, and unshare waits for that.
    for (Process process : processes) {
      List<ProcessHandle> children = process.children().toList();
      (children.isEmpty() ? List.of(process.toHandle()) : children)
          .forEach(ProcessHandle::destroyForcibly);
    }
    processes.forEach(process -> process.onExit().join());
  }
}
