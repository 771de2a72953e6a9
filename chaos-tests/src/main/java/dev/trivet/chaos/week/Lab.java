package dev.trivet.chaos.week;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The three servers of {@code chaos-tests/swarm/swarm-lab}, and the commands that were typed there.
 * Thread-safe.
 */
final class Lab {
  static final List<Integer> SERVERS = List.of(1, 2, 3);

  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(15);
  private static final Duration DOCKER_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration RETRY_LIMIT = Duration.ofMinutes(2);

  /** A command's exit code, and its standard output and error. */
  record Ended(int code, String output) {
    boolean isOk() {
      return code == 0;
    }
  }

  private final Path program;
  private final Path serversDirectory = Path.of(variable("LAB_DIR"));
  private final String network = variable("LAB_NET");
  private final List<String> transcript = new CopyOnWriteArrayList<>();
  private final InstantSource clock;

  /** Holds the files of this run, and has the same path on every server. */
  final Path directory;

  Lab(Path program, Path directory, InstantSource clock) {
    this.program = program;
    this.directory = directory;
    this.clock = clock;
  }

  private static String variable(String name) {
    String value = System.getenv(name);
    if (value == null) {
      throw new IllegalArgumentException(
          name + " is not set; run chaos-tests/swarm/week, which starts the lab");
    }
    return value;
  }

  long now() {
    return clock.millis();
  }

  String address(int server) {
    return network + "." + server;
  }

  /** A server's file below /srv, as this machine sees it. */
  Path fileOf(int server, String path) {
    return serversDirectory.resolve("n" + server + path);
  }

  List<String> transcript() {
    return List.copyOf(transcript);
  }

  void comment(String text) {
    transcript.add("# " + text);
  }

  void sleep(Duration time) {
    transcript.add("sleep " + time.toSeconds());
    pause(time);
  }

  /** Waits without an entry in the transcript. */
  static void pause(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new Stopped("interrupted");
    }
  }

  /** Acts on the servers from outside, as their provider can. */
  void control(String command) {
    transcript.add("swarm-lab " + command);
    Ended ended =
        run(
            Stream.concat(Stream.of(program.toString()), Stream.of(command.split(" ", -1)))
                .toList());
    if (!ended.isOk()) {
      throw new Stopped("'swarm-lab " + command + "' failed: " + ended.output());
    }
  }

  /** Types a command as root, and repeats it if it fails, as a person would during an election. */
  String type(int server, String command) {
    transcript.add("n" + server + "$ " + command);
    long end = now() + RETRY_LIMIT.toMillis();
    while (true) {
      Ended ended = attempt(server, command);
      if (ended.isOk()) {
        return ended.output();
      }
      String last = ended.output().lines().reduce("", (_, line) -> line);
      if (now() > end) {
        throw new Stopped(
            "'%s' keeps failing on n%d: %s".formatted(command, server, ended.output()));
      }
      comment("it failed, and is repeated: " + last);
      pause(Duration.ofSeconds(5));
    }
  }

  /** Runs a command once, without an entry in the transcript. */
  Ended attempt(int server, String command) {
    return run(
        List.of(
            program.toString(),
            "exec",
            Integer.toString(server),
            "env",
            "-C",
            "/srv",
            "HOME=/srv/root",
            "TRIVET_TIMEOUT=60",
            "bash",
            "-eo",
            "pipefail",
            "-c",
            command));
  }

  /** Runs a program on this machine. Its output goes to a file, because a child may outlive it. */
  Ended run(List<String> command) {
    try {
      Path output = Files.createTempFile(directory, "output", ".tmp");
      Process process =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
      try {
        process.getOutputStream().close();
        boolean hasEnded = process.waitFor(COMMAND_LIMIT);
        return new Ended(
            hasEnded ? process.exitValue() : -1,
            new String(Files.readAllBytes(output), UTF_8).strip());
      } finally {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        Files.delete(output);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new Stopped("interrupted");
    }
  }

  /** Empty if the server's daemon does not respond, or rejects a request. */
  <T> Optional<T> ask(int server, Function<DockerApi, T> requests) {
    try (Daemon daemon =
        new Daemon(new DaemonAddress.Unix(fileOf(server, "/run/docker.sock")), DOCKER_TIMEOUT)) {
      return Optional.of(requests.apply(new DockerApi(daemon)));
    } catch (TrivetException _) {
      return Optional.empty();
    }
  }

  Path write(String name, String content) {
    try {
      Path file = directory.resolve(name);
      Files.createDirectories(Objects.requireNonNull(file.getParent()));
      return Files.writeString(file, content);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
