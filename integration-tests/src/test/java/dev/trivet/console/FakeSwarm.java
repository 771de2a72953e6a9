package dev.trivet.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.PartialResponses;
import dev.trivet.docker.swarm.LocalImages;
import dev.trivet.docker.swarm.ServerSurvey;
import dev.trivet.proto.services.ServerReport;
import dev.trivet.proto.services.ServicesGrpc;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The Docker API of three servers, host1 to host3, on one Unix socket. Each reports to a cluster
 * through the agent's own survey. JSON may be written without quotes. A service's id is its name.
 */
final class FakeSwarm implements AutoCloseable {
  static final List<Integer> SERVERS = List.of(1, 2, 3);
  private static final Instant AGENTS_STARTED = Instant.parse("2020-01-02T00:00:00Z");

  /** By path, such as /2/images/json for server 2. */
  private final Map<String, List<Json>> listings = new ConcurrentHashMap<>();

  private final Map<String, Json> services = new ConcurrentHashMap<>();
  private final Map<Integer, Json> nodes = new ConcurrentHashMap<>();
  private final ServerSocketChannel listener =
      ServerSocketChannel.open(StandardProtocolFamily.UNIX);
  private final Path socket;

  FakeSwarm(Path socket) throws IOException {
    this.socket = socket;
    reset();
    listener.bind(UnixDomainSocketAddress.of(socket));
    Thread.ofPlatform().daemon().start(this::serve);
  }

  /** Three managers that have nothing. */
  void reset() {
    listings.clear();
    services.clear();
    for (int server : SERVERS) {
      nodes.put(
          server,
          Json.parse(
              """
              {ID: id%1$d, Description: {Hostname: host%1$d}, Status: {State: ready},
               Spec: {Role: manager, Availability: active, Labels: {trivet: '%1$d'}}}\
              """
                  .formatted(server)));
    }
  }

  Json node(int server) {
    return requireNonNull(nodes.get(server));
  }

  /** Creates or replaces a service with one replica, and returns its spec for changes. */
  Json deploy(String name, String mounts) {
    Json service =
        Json.parse(
            """
            {ID: %1$s, CreatedAt: '2020-01-03T00:00:00.5Z', UpdatedAt: '2020-01-03T00:00:00.5Z',
             Spec: {Name: %1$s, Mode: {Replicated: {Replicas: 1}},
             TaskTemplate: {ContainerSpec: {Image: 'app:1@sha256:00', Mounts: [%2$s]}}}}\
            """
                .formatted(name, mounts));
    services.put(name, service);
    return service.at("Spec");
  }

  /** The same for a service that is older than the agents. */
  Json deployEarlier(String name, String mounts) {
    Json spec = deploy(name, mounts);
    requireNonNull(services.get(name)).put("CreatedAt", "2020-01-01T00:00:00Z");
    return spec;
  }

  static String volume(String name, String driver) {
    return "{Type: volume, Source: '%s', Target: '/data', VolumeOptions: {DriverConfig: {Name: '%s'}}}"
        .formatted(name, driver);
  }

  static String bind(String path) {
    return "{Type: bind, Source: '%s', Target: '/host'}".formatted(path);
  }

  void setVolumes(int server, String volumes) {
    listings.put("/" + server + "/volumes", Json.parse("[" + volumes + "]").list());
  }

  void setImages(int server, String images) {
    listings.put("/" + server + "/images/json", Json.parse("[" + images + "]").list());
  }

  /** The server's only container. An empty name is that of an anonymous volume. */
  void run(int server, String service, String volume, String driver, String target) {
    String container =
        """
        {Labels: {'com.docker.swarm.service.id': %s},
         Mounts: [{Type: volume, Name: '%s', Driver: '%s', Destination: '%s', RW: true}]}\
        """
            .formatted(service, volume.isEmpty() ? "ab".repeat(32) : volume, driver, target);
    listings.put("/" + server + "/containers/json", List.of(Json.parse(container)));
  }

  void report(TrivetClient client) {
    for (int server : SERVERS) {
      var _ = ServicesGrpc.newBlockingStub(client.channel()).report(survey(server));
    }
  }

  ServerReport survey(int server) {
    try (Daemon daemon = new Daemon(new DaemonAddress.Unix(socket))) {
      return requireNonNull(ServerSurvey.of(new DockerApi(daemon, "/" + server), new LocalImages()))
          .setAgentStartedMillis(AGENTS_STARTED.toEpochMilli())
          .build();
    }
  }

  private void serve() {
    while (listener.isOpen()) {
      try (SocketChannel client = listener.accept()) {
        BufferedReader in = new BufferedReader(Channels.newReader(client, UTF_8));
        String path = "";
        for (String line = in.readLine(); line != null; line = in.readLine()) {
          if (line.startsWith("GET ")) {
            path = line.split("[ ?]", -1)[1];
          } else if (line.isEmpty()) {
            String body = PartialResponses.complete(path.substring(2), respond(path)).toString();
            String head = "HTTP/1.1 200 OK\r\nContent-Length: " + body.getBytes(UTF_8).length;
            Channels.newOutputStream(client).write((head + "\r\n\r\n" + body).getBytes(UTF_8));
          }
        }
      } catch (IOException _) {
        // The test has ended, or the survey reports the failure.
      }
    }
  }

  private Json respond(String path) {
    Json node = node(Integer.parseInt(path.substring(1, 2)));
    List<Json> listing = listings.getOrDefault(path, List.of());
    return switch (path.substring(2)) {
      case "/info" ->
          Json.parse(
              "{Swarm: {NodeID: %s, ControlAvailable: %s, Cluster: {ID: swarm}}}"
                  .formatted(node.text("ID"), node.text("Spec", "Role").equals("manager")));
      case "/nodes" -> Json.of(new ArrayList<>(nodes.values()));
      case "/services" -> Json.of(new ArrayList<>(services.values()));
      case "/volumes" -> Json.object().put("Volumes", listing);
      default -> Json.of(listing);
    };
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
