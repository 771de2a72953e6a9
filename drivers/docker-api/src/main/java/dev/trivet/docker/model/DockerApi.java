package dev.trivet.docker.model;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The requests to any daemon. Every failure is a DOCKER_FAILED. A method whose name begins with
 * "find" returns null if the object does not exist, and the others fail.
 *
 * <p>A query is what follows the question mark, such as {@link Daemon#filter}, or {@link #ALL}.
 */
public final class DockerApi {
  /** The query without a filter. */
  public static final String ALL = "";

  /** Of Docker 20.10. */
  private static final int MINOR_VERSION = 41;

  private final Daemon daemon;

  /** Of each path, such as /v1.41. Null until the daemon was asked for it. */
  private @Nullable String prefix;

  /** Uses the daemon's newest API version. */
  public DockerApi(Daemon daemon) {
    this(daemon, "");
  }

  /**
   * @param prefix of each path; null to ask the daemon for its oldest version
   */
  public DockerApi(Daemon daemon, @Nullable String prefix) {
    this.daemon = daemon;
    this.prefix = prefix;
  }

  /** Uses the API version of Docker 20.10, or the daemon's oldest if it no longer has that. */
  public static DockerApi ofOldestVersion(Daemon daemon) {
    return new DockerApi(daemon, null);
  }

  public SwarmApi swarm() {
    return new SwarmApi(this);
  }

  /** Such as 1.24; empty if the daemon does not say. */
  public String oldestApiVersion() {
    return Document.of("version", get("/version")).textOrEmpty("MinAPIVersion");
  }

  public DockerInfo info() {
    return DockerInfo.parse(get("/info"));
  }

  /** Only the running ones, unless the query has {@code all=1}. */
  public List<ContainerSummary> containers(String query) {
    return list("/containers/json", query, ContainerSummary::parse);
  }

  /** Like {@link #containers}, but holds only one at a time. */
  public void forEachContainer(String query, Consumer<ContainerSummary> visitor) {
    forEach("/containers/json", query, item -> visitor.accept(ContainerSummary.parse(item)));
  }

  public DockerContainer container(String name) {
    return DockerContainer.parse(get("/containers/" + name + "/json"));
  }

  public @Nullable DockerContainer findContainer(String name) {
    return find("/containers/" + name + "/json", DockerContainer::parse);
  }

  /** The id of its first process on the server; zero unless it runs. */
  public long pidOf(String container) {
    return Document.of("container", get("/containers/" + container + "/json"))
        .number("State", "Pid");
  }

  /** Returns its id. */
  public String createContainer(Json request) {
    return Document.of("new container", post("/containers/create", request)).text("Id");
  }

  /** Waits until the container has ended, and returns its exit code. */
  public long awaitExit(String container) {
    return Document.of("ended container", post("/containers/" + container + "/wait", null))
        .number("StatusCode");
  }

  /** Prepares a command in a running container, and returns its id. */
  public String createExec(String container, Json request) {
    return Document.of("new exec", post("/containers/" + container + "/exec", request)).text("Id");
  }

  /** Empty while Docker has not seen the command end. */
  public OptionalLong exitCodeOf(String execId) {
    Document exec = Document.of("exec", get("/exec/" + execId + "/json"));
    return exec.has("ExitCode") ? OptionalLong.of(exec.number("ExitCode")) : OptionalLong.empty();
  }

  /** Docker waits for every volume driver that the query does not exclude. */
  public DockerVolume.Listing volumes(String query) {
    return DockerVolume.Listing.parse(get(withQuery("/volumes", query)));
  }

  /** Asks no plugin. */
  public List<LocalVolume> localVolumes() {
    Json listing = get(withQuery("/volumes", Daemon.filter("driver", LocalVolume.DRIVER)));
    return Document.of("list of volumes", listing).list(LocalVolume::parse, "Volumes");
  }

  public @Nullable DockerVolume findVolume(String name) {
    return find("/volumes/" + name, DockerVolume::parse);
  }

  /** Holds only one at a time. */
  public void forEachImage(Consumer<DockerImage.Summary> visitor) {
    forEach("/images/json", ALL, item -> visitor.accept(DockerImage.Summary.parse(item)));
  }

  /**
   * Whether Docker remembers a change of an image between two times of its clock. The second must
   * have passed.
   */
  public boolean hasImageEvents(Instant since, Instant until) {
    return isLongerThan(
        "/events?since=%s&until=%s&%s"
            .formatted(timestamp(since), timestamp(until), Daemon.filter("type", "image")),
        0);
  }

  private static String timestamp(Instant time) {
    return String.format(Locale.ROOT, "%d.%09d", time.getEpochSecond(), time.getNano());
  }

  public DockerImage image(String name) {
    return DockerImage.parse(get("/images/" + name + "/json"));
  }

  public @Nullable DockerImage findImage(String name) {
    return find("/images/" + name + "/json", DockerImage::parse);
  }

  public List<DockerNetwork> networks(String query) {
    return list("/networks", query, DockerNetwork::parse);
  }

  /** Returns its id. */
  public String createNetwork(Json request) {
    return Document.of("new network", post("/networks/create", request)).text("Id");
  }

  public @Nullable DockerPlugin findPlugin(String name) {
    return find("/plugins/" + name + "/json", DockerPlugin::parse);
  }

  /** Returns when it has ended. Docker then ignores its restart policy, but swarm does not. */
  public void kill(String container) {
    change("/containers/" + container + "/kill", null);
  }

  /** Swarm replaces a task whose container has ended, and would not know of a restarted one. */
  public void restart(DockerContainer container) {
    if (container.isTask()) {
      kill(container.id());
    } else {
      change("/containers/" + container.id() + "/restart?t=0", null);
    }
  }

  /** Sends a POST whose response says nothing. */
  public void change(String path, @Nullable Json body) {
    var _ = daemon.require("POST", versioned(path), body);
  }

  /** As {@link Daemon#upload}. */
  public void upload(String method, String path, InputStream tar, long length) {
    var _ = daemon.upload(method, versioned(path), tar, length);
  }

  /** As {@link Daemon#delete}. */
  public void delete(String path) {
    daemon.delete(versioned(path));
  }

  /** As {@link Daemon#isLongerThan}. */
  public boolean isLongerThan(String path, int bytes) {
    return daemon.isLongerThan(versioned(path), bytes);
  }

  private String versioned(String path) {
    if (prefix == null) {
      String oldest = new DockerApi(daemon).oldestApiVersion();
      int minor = oldest.matches("1\\.[0-9]{1,4}") ? Integer.parseInt(oldest.substring(2)) : 0;
      prefix = "/v1." + Math.max(MINOR_VERSION, minor);
    }
    return prefix + path;
  }

  Json get(String path) {
    return daemon.get(versioned(path));
  }

  Daemon.Reply getWithin(Duration limit, String path) {
    return daemon.requireWithin(limit, versioned(path));
  }

  Json post(String path, @Nullable Json body) {
    return daemon.require("POST", versioned(path), body).json();
  }

  void tryDelete(String path) {
    var _ = daemon.send("DELETE", versioned(path), null);
  }

  <T> @Nullable T find(String path, Function<Json, T> parser) {
    Json found = daemon.find(versioned(path));
    return found == null ? null : parser.apply(found);
  }

  <T> List<T> list(String path, String query, Function<Json, T> parser) {
    List<T> items = new ArrayList<>();
    forEach(path, query, item -> items.add(parser.apply(item)));
    return List.copyOf(items);
  }

  void forEach(String path, String query, Consumer<Json> visitor) {
    daemon.require("GET", versioned(withQuery(path, query)), null).forEach(visitor);
  }

  private static String withQuery(String path, String query) {
    return query.isEmpty() ? path : path + "?" + query;
  }
}
