package dev.trivet.installer.drill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.deployment.ScriptedDaemon;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drills on a manager that starts a task wherever the service's constraint says. */
final class DrillTest {
  private final Json original =
      Json.parse(
          """
          {Name: web, Labels: {}, Mode: {Replicated: {Replicas: 1}},
           UpdateConfig: {Order: start-first, FailureAction: rollback},
           TaskTemplate: {
             Placement: {Constraints: ['node.labels.disk != slow']},
             ContainerSpec: {Image: web, Mounts: [
               {Type: volume, Source: data, Target: '/data', VolumeOptions: {DriverConfig: {Name: trivet}}},
               {Type: bind, Source: '/var/run/docker.sock', Target: '/docker.sock'}]}}}
          """);
  private final Json image = Json.parse("{Config: {Volumes: {'/data': {}}}}");
  private final List<Json> specs = new CopyOnWriteArrayList<>(List.of(original));
  private final List<String> hosts = new CopyOnWriteArrayList<>(List.of("n1"));
  private final List<String> printed = new CopyOnWriteArrayList<>();
  private final Path directory;
  private final ScriptedDaemon manager;
  private volatile String broken = "";

  DrillTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    this.manager = new ScriptedDaemon(directory.resolve("socket"), this::respond);
  }

  @AfterEach
  void close() throws IOException {
    manager.close();
  }

  @Test
  void aServiceVisitsEachEligibleServerAndEndsAsItWas() {
    List<Drill.Move> moves = drill("", printed::add);

    assertThat(moves).map(Drill.Move::to).containsExactly("n2", "n3", "n1");
    assertThat(hosts).containsExactly("n1", "n2", "n3", "n1");
    assertThat(String.join("\n", printed))
        .contains(
            "skip n4: the constraint",
            "skip n5: its state is down",
            "n1 > n2 > n3 > n1",
            "without a health check");
    assertThat(specs.get(1).text("UpdateConfig", "Order")).isEqualTo("stop-first");
    assertThat(specs.getLast()).isEqualTo(original);
    assertThat(specs.get(specs.size() - 2).toString())
        .as("what a rollback restores")
        .doesNotContain("node.id");
  }

  @Test
  void theDrillSaysWhenAnEvictionWouldNotMoveTheService() {
    original.child("Labels").put("dev.trivet.failover", "false");

    assertThat(drill("", printed::add)).hasSize(3);

    assertThat(printed)
        .anyMatch(line -> line.contains("waits for swarm, because it has the label"));
  }

  @Test
  void aServiceThatFitsNowhereElseIsNotMoved() {
    original.child("TaskTemplate", "Resources", "Reservations").put("MemoryBytes", 1 << 30);

    assertThatThrownBy(() -> drill("", printed::add)).hasMessageContaining("no other server");

    assertThat(printed).anyMatch(line -> line.contains("skip n2: too little of its memory"));
    assertThat(specs).hasSize(1);
  }

  @Test
  void nothingChangesWithoutConsent() {
    assertThatThrownBy(() ->
            drill(
                "",
                _ -> {
                  throw new CancellationException();
                }))
        .isInstanceOf(CancellationException.class);

    assertThat(specs).hasSize(1);
  }

  @Test
  void aServerThatCannotRunTheServiceFailsTheDrillAndTheServiceIsReleased() {
    broken = "n2";

    assertThatThrownBy(() -> drill("", printed::add))
        .hasMessageContainingAll("back on n2", "No such image");

    assertThat(specs.getLast()).isEqualTo(original);
  }

  @Test
  void theNextDrillUndoesOneThatWasKilledAndAReleasedPinStaysReleased() {
    Pin killed = new Pin(manager.address(), "web");
    killed.moveTo("n2");

    assertThat(drill("", printed::add)).map(Drill.Move::to).containsExactly("n1", "n3", "n2");
    killed.release();

    assertThatThrownBy(() -> killed.moveTo("n3")).hasMessageContaining("interrupted");
    assertThat(specs.getLast()).isEqualTo(original);
  }

  @Test
  void aServiceWithLocalDataIsNotMoved() {
    image.child("Config", "Volumes").put("/cache", Json.object());
    original.at("TaskTemplate", "ContainerSpec").list("Mounts").getFirst().remove("VolumeOptions");

    assertThatThrownBy(() -> drill("", printed::add))
        .hasMessageContaining("without its data at /data, /cache");

    assertThat(specs).hasSize(1);
  }

  @Test
  void withAUrlAMoveEndsOnlyWhenThatResponds() throws IOException {
    AtomicInteger failuresOnN2 = new AtomicInteger();
    HttpServer site =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    site.createContext(
        "/",
        exchange -> {
          boolean fails =
              exchange.getRequestURI().getPath().equals("/missing")
                  || (hosts.getLast().equals("n2") && failuresOnN2.incrementAndGet() <= 2);
          exchange.sendResponseHeaders(fails ? 503 : 302, -1);
          exchange.close();
        });
    site.start();
    try {
      String url = "http://{server}:" + site.getAddress().getPort();
      assertThatThrownBy(() -> drill(url + "/missing", printed::add))
          .hasMessageContainingAll("before the drill", "503");
      assertThatThrownBy(() -> drill("example", printed::add)).hasMessageContaining("not an http");
      assertThat(specs).hasSize(1);

      List<Drill.Move> moves = drill(url, printed::add);

      assertThat(failuresOnN2).hasValue(3);
      assertThat(moves).map(move -> move.away().isZero()).containsExactly(false, true, true);
    } finally {
      site.stop(0);
    }
  }

  private List<Drill.Move> drill(String url, Consumer<String> confirm) {
    try (SwarmSession session =
        new SwarmSession(
            new SwarmSession.Options(manager.address(), Map.of(), "", null, directory),
            new Steps(printed::add, Duration.ofMinutes(broken.isEmpty() ? 1 : 0), false))) {
      return new Drill(session, new Drill.Request("web", url, false)).run(confirm);
    }
  }

  private @Nullable Json respond(String method, String path, String body) {
    Json service = Json.object().put("ID", "web").put("Spec", specs.getLast());
    return switch (path.split("\\?", -1)[0]) {
      case "/info" -> Json.parse("{Swarm: {ControlAvailable: true}}");
      case "/nodes" ->
          Json.of(Stream.of("n1", "n2", "n3", "n4", "n5").map(DrillTest::server).toList());
      case "/images/web/json" -> image;
      case "/services" -> Json.of(List.of(service));
      case "/services/web" -> service;
      case "/services/web/update" -> update(Json.parse(body));
      case "/tasks" -> Json.of(List.of(task()));
      default -> null;
    };
  }

  private Json update(Json spec) {
    specs.add(spec);
    spec.texts("TaskTemplate", "Placement", "Constraints").stream()
        .filter(constraint -> constraint.startsWith("node.id=="))
        .forEach(constraint -> hosts.add(constraint.substring("node.id==".length())));
    return Json.object();
  }

  private Json task() {
    String status =
        hosts.getLast().equals(broken)
            ? "{State: rejected, Err: 'No such image'}"
            : "{State: running}";
    return Json.parse(
        "{ID: t%d, ServiceID: web, Slot: 1, NodeID: %s, DesiredState: running, CreatedAt: '2026-01-01T00:00:00Z', Status: %s}"
            .formatted(hosts.size(), hosts.getLast(), status));
  }

  private static Json server(String name) {
    return Json.parse(
        """
        {ID: %1$s, Description: {Hostname: %1$s}, Status: {State: %2$s, Addr: '127.0.0.1'},
         Spec: {Availability: active, Labels: {disk: %3$s}}}
        """
            .formatted(
                name, name.equals("n5") ? "down" : "ready", name.equals("n4") ? "Slow" : "fast"));
  }
}
