package dev.trivet.driver.docker.keeper;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Serves the driver's socket until the driver has started.
 *
 * <p>Before it starts any container, Docker asks the driver about each volume that it has seen, and
 * waits 15 s for each if nothing listens. Those calls are served from the driver's file of known
 * names. Calls that need the driver wait for it, and are then forwarded. It uses no library for
 * HTTP, because the keeper's plugin holds none.
 */
final class StandIn {
  private static final Duration DRIVER_WAIT = Duration.ofSeconds(50);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);
  private static final int MAX_REQUEST_BYTES = 64 << 10;
  private static final int MAX_CONNECTIONS = 256;
  private static final String VALID_NAME = "[a-zA-Z0-9][a-zA-Z0-9_.-]*";
  private static final Pattern NAME = Pattern.compile("\"Name\"\\s*:\\s*\"(" + VALID_NAME + ")\"");
  private static final Pattern HEAD = Pattern.compile("POST (\\S+) HTTP/1\\.[01]\r\n");
  private static final Pattern LENGTH = Pattern.compile("(?i)\r\ncontent-length: *(\\d{1,5})\r\n");

  private final DriverPaths paths;
  private final ServerSocketChannel server;
  private final Semaphore connections = new Semaphore(MAX_CONNECTIONS);
  private volatile boolean hasYielded;

  private StandIn(DriverPaths paths, ServerSocketChannel server) {
    this.paths = paths;
    this.server = server;
  }

  static void startUnlessServed(DriverPaths paths) throws IOException {
    if (DriverPaths.isServed(paths.socket())) {
      return;
    }
    Files.deleteIfExists(paths.socket());
    ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    server.bind(UnixDomainSocketAddress.of(paths.socket()));
    Files.setPosixFilePermissions(paths.socket(), PosixFilePermissions.fromString("rw-------"));
    Thread.ofPlatform().daemon().name("stand-in").start(new StandIn(paths, server)::accept);
  }

  private void accept() {
    try {
      while (true) {
        connections.acquireUninterruptibly();
        SocketChannel connection = server.accept();
        Thread.ofVirtual().start(() -> serve(connection));
      }
    } catch (IOException e) {
      if (!hasYielded) {
        Keeper.log("stopped serving the driver's socket: " + e);
      }
    }
  }

  /** One call for each connection, so that Docker's next call can reach the driver. */
  private void serve(SocketChannel connection) {
    try (connection) {
      InputStream in = new BufferedInputStream(Channels.newInputStream(connection));
      String head = readHead(in);
      Matcher call = HEAD.matcher(head);
      Matcher length = LENGTH.matcher(head);
      if (call.lookingAt()) {
        byte[] body = in.readNBytes(length.find() ? Integer.parseInt(length.group(1)) : 0);
        String json = respond(call.group(1), new String(body, ISO_8859_1));
        String response = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n" + json;
        Channels.newOutputStream(connection).write(response.getBytes(UTF_8));
      }
    } catch (IOException | InterruptedException e) {
      Keeper.log("failed to serve a call: " + e);
    } finally {
      connections.release();
    }
  }

  private static String readHead(InputStream in) throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int next = in.read();
      if (next < 0 || head.length() > MAX_REQUEST_BYTES) {
        return "";
      }
      head.append((char) next);
    }
    return head.toString();
  }

  private String respond(String path, String body) throws IOException, InterruptedException {
    return switch (path) {
      case "/Plugin.Activate" -> "{\"Implements\":[\"VolumeDriver\"]}";
      case "/VolumeDriver.Capabilities" -> "{\"Capabilities\":{\"Scope\":\"global\"}}";
      case "/VolumeDriver.Get" -> get(body);
      case "/VolumeDriver.List" ->
          knownNames().stream()
              .map(StandIn::volume)
              .collect(Collectors.joining(",", "{\"Volumes\":[", "]}"));
      // Nothing is mounted before the driver has started.
      case "/VolumeDriver.Path", "/VolumeDriver.Unmount" -> "{\"Err\":\"\"}";
      case DriverPaths.YIELD_CALL -> yieldSocket();
      default -> forward(path, body);
    };
  }

  private String get(String body) throws IOException {
    Matcher name = NAME.matcher(body);
    return name.find() && knownNames().contains(name.group(1))
        ? "{\"Volume\":" + volume(name.group(1)) + "}"
        : "{\"Err\":\"the volume driver has not started yet, and has never seen this volume\"}";
  }

  private static String volume(String name) {
    return "{\"Name\":\"" + name + "\"}";
  }

  private List<String> knownNames() throws IOException {
    try {
      return Files.readAllLines(DriverPaths.knownVolumes(paths.mounts()), ISO_8859_1).stream()
          .filter(Pattern.compile(VALID_NAME).asMatchPredicate())
          .toList();
    } catch (NoSuchFileException _) {
      return List.of();
    }
  }

  private synchronized String yieldSocket() throws IOException {
    if (!hasYielded) {
      hasYielded = true;
      Files.deleteIfExists(paths.socket());
      server.close();
    }
    return "{\"Err\":\"\"}";
  }

  private String forward(String path, String body) throws IOException, InterruptedException {
    long end = System.nanoTime() + DRIVER_WAIT.toNanos();
    while (System.nanoTime() - end < 0) {
      if (hasYielded && DriverPaths.isServed(paths.socket())) {
        return callDriver(path, body);
      }
      Thread.sleep(RETRY_INTERVAL);
    }
    return "{\"Err\":\"the volume driver has not started within "
        + DRIVER_WAIT.toSeconds()
        + " s\"}";
  }

  /** The driver limits the time of each call, and closes the connection after its response. */
  private String callDriver(String path, String body) throws IOException {
    try (SocketChannel driver = SocketChannel.open(UnixDomainSocketAddress.of(paths.socket()))) {
      String request =
          "POST %s HTTP/1.1\r\nHost: driver\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
              .formatted(path, body.length(), body);
      Channels.newOutputStream(driver).write(request.getBytes(ISO_8859_1));
      InputStream response = new BufferedInputStream(Channels.newInputStream(driver));
      return readHead(response).isEmpty()
          ? "{\"Err\":\"the volume driver has ended without a response\"}"
          : new String(response.readNBytes(MAX_REQUEST_BYTES), UTF_8);
    }
  }
}
