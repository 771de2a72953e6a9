package dev.trivet.driver.docker.agent;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.ContainerSummary;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerContainer;
import dev.trivet.docker.model.DockerPlugin;
import dev.trivet.docker.model.DockerVolume;
import dev.trivet.errors.TrivetException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The agent's requests to its local daemon. Each names an API version, and each method has a
 * connection of its own and throws {@link IOException} with the daemon's message if it fails.
 */
final class DockerEngine {
  /** Of Docker 20.10. If a daemon no longer supports it, the daemon's oldest version is used. */
  private static final int MINOR_VERSION = 41;

  private static final Path SOCKET = Path.of("/var/run/docker.sock");

  /** The longest request is the one that stops the driver. */
  private static final Duration TIMEOUT = Duration.ofSeconds(DriverContainer.STOP_SECONDS + 30);

  /** Docker compresses a plugin while it receives it, which takes minutes on a starved server. */
  private static final int UPLOAD_TIMEOUT_FACTOR = 10;

  private final Daemon daemon;
  private final Duration uploadTimeout;

  /** Empty until the first request. Containers restart with the daemon, so it never changes. */
  private String prefix = "";

  DockerEngine(Path socket, Duration timeout) {
    this.daemon = new Daemon(new DaemonAddress.Unix(socket), timeout);
    this.uploadTimeout = timeout.multipliedBy(UPLOAD_TIMEOUT_FACTOR);
  }

  /** The daemon whose socket the agent's and the driver's containers have. */
  static DockerEngine local() {
    return new DockerEngine(SOCKET, TIMEOUT);
  }

  /** Sends the requests of one function, whose result must not be null. */
  <T> T read(Function<DockerApi, T> requests) throws IOException {
    return call("", version -> requests.apply(new DockerApi(daemon, version)));
  }

  List<ContainerSummary> runningContainers() throws IOException {
    return read(docker -> docker.containers(DockerApi.ALL));
  }

  @Nullable DockerContainer findContainer(String name) throws IOException {
    return read(docker -> Optional.ofNullable(docker.findContainer(name))).orElse(null);
  }

  @Nullable DockerVolume findVolume(String name) throws IOException {
    return read(docker -> Optional.ofNullable(docker.findVolume(name))).orElse(null);
  }

  @Nullable DockerPlugin findPlugin(String name) throws IOException {
    return read(docker -> Optional.ofNullable(docker.findPlugin(name))).orElse(null);
  }

  static boolean isTask(DockerContainer container) {
    return container.labels().containsKey(ContainerSummary.TASK_LABEL);
  }

  /** Returns when it has ended. Docker then ignores its restart policy, but swarm does not. */
  void kill(String container) throws IOException {
    post("/containers/" + container + "/kill", "");
  }

  /** Swarm replaces a task whose container has ended, and would not know of a restarted one. */
  void restart(DockerContainer container) throws IOException {
    if (isTask(container)) {
      kill(container.id());
    } else {
      post("/containers/" + container.id() + "/restart?t=0", "");
    }
  }

  boolean isLongerThan(String path, int bytes) throws IOException {
    return call(path, url -> daemon.isLongerThan(url, bytes));
  }

  void post(String path, String json) throws IOException {
    var _ =
        call(path, url -> daemon.require("POST", url, json.isEmpty() ? null : Json.parse(json)));
  }

  void postArchive(String path, Path tar) throws IOException {
    long length = Files.size(tar);
    try (InputStream content = Files.newInputStream(tar);
        Daemon uploader = new Daemon(daemon.address(), uploadTimeout)) {
      var _ = call(path, url -> uploader.upload("POST", url, content, length));
    }
  }

  void putArchive(String path, byte[] tar) throws IOException {
    var _ = call(path, url -> daemon.upload("PUT", url, new ByteArrayInputStream(tar), tar.length));
  }

  void delete(String path) throws IOException {
    var _ = call(path, url -> daemon.require("DELETE", url, null));
  }

  private <T> T call(String path, Function<String, T> request) throws IOException {
    try (daemon) {
      if (prefix.isEmpty()) {
        String oldest = new DockerApi(daemon).oldestApiVersion();
        int minor = oldest.matches("1\\.[0-9]{1,4}") ? Integer.parseInt(oldest.substring(2)) : 0;
        prefix = "/v1." + Math.max(MINOR_VERSION, minor);
      }
      return request.apply(prefix + path);
    } catch (TrivetException e) {
      throw new IOException(e.getMessage(), e);
    }
  }
}
