package dev.trivet.local;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One node of a {@link LocalCluster}. Its directory and addresses stay the same across restarts of
 * its process. Not thread-safe.
 */
public final class NodeProcess {
  private static final long END_SECONDS = 30;

  private final String name;
  private final Path directory;
  private final Addresses addresses;
  private final List<String> prefix;
  private @Nullable Process process;
  private @Nullable String s3Endpoint;

  /** Where the node's three ports are, each host:port. */
  public record Addresses(String raft, String peer, String client) {
    /** Three free loopback addresses. */
    public static Addresses free() {
      return new Addresses(FreePorts.address(), FreePorts.address(), FreePorts.address());
    }
  }

  /**
   * @param prefix a command that runs the program that follows it, in its own process; may be empty
   */
  public NodeProcess(String name, Path directory, Addresses addresses, List<String> prefix) {
    this.name = name;
    this.directory = directory;
    this.addresses = addresses;
    this.prefix = List.copyOf(prefix);
  }

  public String name() {
    return name;
  }

  /** Holds the node's data. */
  public Path directory() {
    return directory;
  }

  /** The node's output, next to its directory. Each start appends to it. */
  public Path logFile() {
    return directory.resolveSibling(name + ".log");
  }

  /** Where clients reach it, host:port. */
  public String endpoint() {
    return addresses.client();
  }

  /** Makes the node serve S3 at host:port from its next start on. */
  public void enableS3(String address) {
    s3Endpoint = address;
  }

  /** Where S3 clients reach it, host:port. */
  public String s3Endpoint() {
    if (s3Endpoint == null) {
      throw new IllegalStateException(name + " does not serve S3");
    }
    return s3Endpoint;
  }

  /** How {@code --initial} names it. */
  String founder() {
    return "%s=%s/%s/%s".formatted(name, addresses.raft(), addresses.peer(), addresses.client());
  }

  public boolean isRunning() {
    return process != null && process.isAlive();
  }

  /** The process that runs, or ran last. */
  public long pid() {
    return require().pid();
  }

  /**
   * Starts the process; it may not serve yet.
   *
   * @param java the program and its flags, up to the main class
   * @param initial the list of initial members
   * @param moreOptions options of {@code serve}, added after the defaults
   */
  void start(List<String> java, String initial, List<String> moreOptions) throws IOException {
    List<String> command = new ArrayList<>(java);
    command.addAll(List.of("serve", "--name", name, "--data", directory.toString()));
    command.addAll(List.of("--raft", addresses.raft(), "--peer", addresses.peer()));
    command.addAll(List.of("--client", addresses.client()));
    command.addAll(List.of("--initial", initial));
    if (s3Endpoint != null) {
      command.addAll(List.of("--s3", s3Endpoint));
    }
    command.addAll(moreOptions);
    start(command);
  }

  /**
   * Starts another program instead of the node, such as a server to compare with.
   *
   * @param command appended to the node's prefix
   */
  public void start(List<String> command) throws IOException {
    if (isRunning()) {
      throw new IllegalStateException(name + " is already running as process " + pid());
    }
    Files.createDirectories(directory);
    List<String> whole = new ArrayList<>(prefix);
    whole.addAll(command);
    process =
        new ProcessBuilder(whole)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile().toFile()))
            .start();
  }

  /** SIGKILL; returns when the process is gone. */
  public void kill() throws InterruptedException {
    require().destroyForcibly().waitFor();
  }

  /**
   * SIGTERM, as an orchestrator does it.
   *
   * @return the exit code
   * @throws IllegalStateException when it has not ended after 30 s
   */
  public int stop() throws InterruptedException {
    require().destroy();
    return awaitEnd();
  }

  /**
   * Waits until the process has ended by itself.
   *
   * @return the exit code
   * @throws IllegalStateException when it has not ended after 30 s
   */
  public int awaitEnd() throws InterruptedException {
    Process running = require();
    if (!running.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException(name + " did not exit within " + END_SECONDS + " s");
    }
    return running.exitValue();
  }

  /** SIGSTOP: the process is paused and keeps its sockets. */
  public void pause() throws IOException, InterruptedException {
    signal("-STOP");
  }

  public void resume() throws IOException, InterruptedException {
    signal("-CONT");
  }

  /** Whether the node can do a linearizable read now. */
  public boolean isReady() {
    return isReady(endpoint());
  }

  /** Whether the node at an address can do a linearizable read now. */
  public static boolean isReady(String endpoint) {
    return notReady(endpoint).isEmpty();
  }

  /** Why the node at an address is not ready or does not respond; empty if it is ready. */
  public static String notReady(String endpoint) {
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://" + endpoint + "/readyz"))
              .timeout(Duration.ofSeconds(2))
              .build();
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      return response.statusCode() == 200
          ? ""
          : response.statusCode() + " " + response.body().strip();
    } catch (IOException e) {
      return e.toString();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return "interrupted";
    }
  }

  private void signal(String signal) throws IOException, InterruptedException {
    // The shell has kill built in, and a minimal system has no such program.
    int code = new ProcessBuilder("sh", "-c", "kill " + signal + " " + pid()).start().waitFor();
    if (code != 0) {
      throw new IOException("kill " + signal + " " + pid() + " exited with " + code);
    }
  }

  private Process require() {
    if (process == null) {
      throw new IllegalStateException(name + " was never started");
    }
    return process;
  }
}
