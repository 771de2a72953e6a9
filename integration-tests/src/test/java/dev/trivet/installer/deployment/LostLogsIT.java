package dev.trivet.installer.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.trivet.installer.commands.DataMove;
import dev.trivet.installer.commands.Installation;
import dev.trivet.installer.commands.Maintenance;
import dev.trivet.installer.commands.Removal;
import dev.trivet.installer.commands.RepositorySetup;
import dev.trivet.installer.commands.StatusReport;
import dev.trivet.installer.commands.Upgrade;
import dev.trivet.installer.deployment.RepositoryServices.Kind;
import dev.trivet.proto.definitions.RecoveryFile;
import dev.trivet.proto.definitions.StoredCommand;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * The swarm commands on a {@link StandInSwarm} whose log broker fails or hangs. The agents only log
 * their state, as those of every release do.
 */
@Tag("long")
@Tag("exclusive")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class LostLogsIT {
  private static final String HEARTBEAT =
      "docker info -f {{.Swarm.Cluster.Spec.Dispatcher.HeartbeatPeriod}}";
  private static @Nullable StandInSwarm started;
  private static @Nullable HttpServer driver;

  private final StandInSwarm swarm = Objects.requireNonNull(started);
  @TempDir private Path directory;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    InstallerStepsIT.requireLab();
    StandInSwarm swarm = new StandInSwarm(directory);
    started = swarm;
    swarm.start();
    driver = startDriver();
    for (int server = 1; server <= 3; server++) {
      swarm.on(
          server,
          """
          mkdir -p /etc/docker/plugins
          echo tcp://10.69.0.254:%d >/etc/docker/plugins/trivet.spec
          docker volume ls
          docker info -f {{.Plugins.Volume}} | grep trivet
          """
              .formatted(driver.getAddress().getPort()));
    }
    try (SwarmSession session = swarm.open(true, false, LostLogsIT::print)) {
      install(swarm, session);
    }
  }

  /** Just enough of a volume driver for Docker to announce it. */
  private static HttpServer startDriver() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("10.69.0.254"), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          byte[] response =
              (exchange.getRequestURI().getPath().endsWith(".Get")
                      ? "{\"Err\":\"no such volume\"}"
                      : "{\"Implements\":[\"VolumeDriver\"],\"Capabilities\":{\"Scope\":\"global\"}}")
                  .getBytes(UTF_8);
          try (exchange) {
            exchange.sendResponseHeaders(200, response.length);
            exchange.getResponseBody().write(response);
          }
        });
    server.start();
    return server;
  }

  @AfterAll
  static void stop() throws Exception {
    if (driver != null) {
      driver.stop(0);
    }
    if (started != null) {
      started.stop();
    }
  }

  @Test
  @Order(1)
  void theStatusKnowsAServerThatTheBrokerHasLostOrSaysHowToReachIt() throws Exception {
    swarm.shell("\"$LAB\" lose-logs 2");

    StatusReport report = status(false);
    assertThat(report.problems()).isEmpty();
    assertThat(report.drivers().values()).containsExactly("ready", "ready", "ready");
    assertThat(report.firewalls().values()).containsExactly("own ports", "own ports", "own ports");
    await().until(() -> !swarm.shell("docker network ls; docker service ls").contains("helper"));

    // Each server has its own changes to this directory.
    swarm.on(
        2, "cd /usr/local/bin; [ ! -e docker ] || mv docker docker.real; ln -s /bin/false docker");
    try {
      assertThat(status(false).problems())
          .singleElement()
          .asString()
          .contains("(10.69.0.2) is unknown", "is not available", "--daemon 10.69.0.2=")
          .doesNotContain("starting");
      assertThat(status(true).problems()).isEmpty();
    } finally {
      swarm.on(2, "cd /usr/local/bin; rm docker; [ ! -e docker.real ] || mv docker.real docker");
    }
  }

  @Test
  @Order(2)
  void anUpgradeRaisesAShortHeartbeatWhileRequestsForLogsHang() throws Exception {
    swarm.shell("docker swarm update --dispatcher-heartbeat 2s");
    assertThat(status(true).problems()).singleElement().asString().contains("heartbeat");

    try (StalledLogs logs = stallLogs();
        SwarmSession session = open(logs)) {
      Upgrade.run(session, "stand-in", false);

      assertThat(logs.stalled).hasValue(2);
    }
    assertThat(swarm.shell(HEARTBEAT)).isEqualTo("10s");
  }

  @Test
  @Order(3)
  void theOtherCommandsWorkWhileRequestsForLogsHang() throws Exception {
    swarm.shell("docker swarm update --dispatcher-heartbeat 15s");
    swarm.on(2, "mkdir /srv/disk; mount -t tmpfs tmpfs /srv/disk");
    try (StalledLogs logs = stallLogs();
        SwarmSession session = open(logs)) {
      install(swarm, session);
      new Maintenance(session, "n2").start();
      new Maintenance(session, "n2").end();
      new DataMove(session, "n2", "/srv/disk").run();

      assertThat(StatusReport.collect(session).problems()).isEmpty();
      assertThat(logs.stalled).hasValue(2);
    }
    assertThat(swarm.on(2, "cat /srv/disk/trivet-n2/log")).startsWith("started");
    assertThat(swarm.shell(HEARTBEAT)).isEqualTo("15s");
  }

  @Test
  @Order(4)
  void aBackupOrStandbyServiceThatFailsIsReportedWithItsLastWordsAndCanBeRemoved()
      throws Exception {
    try (StalledLogs logs = stallLogs();
        SwarmSession session = open(logs)) {
      for (Kind kind : Kind.values()) {
        String command = kind.name().toLowerCase(Locale.ROOT);
        RepositorySetup setup = new RepositorySetup(session, kind);
        StoredCommand stored =
            StoredCommand.newBuilder()
                .addArguments(command)
                .putFiles("repo-key-file", "key")
                .build();

        assertThatThrownBy(() -> setup.start(stored, ""))
            .hasMessageContainingAll("non-zero exit (4)", command + " finds no repository");
        setup.remove();

        assertThat(swarm.shell("docker service ls; docker secret ls"))
            .contains("trivet_node-1")
            .doesNotContain(kind.serviceName());
      }
    }
  }

  @Test
  @Order(5)
  void aWorkersNodeThatFailsIsReportedWithItsLastWords() throws Exception {
    swarm.shell("docker node demote n3");
    try (StalledLogs logs = stallLogs();
        SwarmSession session = open(logs)) {
      Deployment deployment = Deployment.require(session);
      session
          .swarm()
          .update(
              "trivet_node-3",
              node -> {
                node.container()
                    .put(
                        "Command", List.of(HelperTask.BUSYBOX, "sh", "-c", "echo no disk; exit 3"));
                // Or the swarm would stop replacing the task after its first failure.
                node.json().child("UpdateConfig").put("FailureAction", "continue");
              });

      try (ClusterConnection cluster =
          new ClusterConnection(
              session, deployment.hosts(), Credentials.read(session, deployment))) {
        assertThatThrownBy(() -> new Nodes(session, cluster).awaitRunning(3))
            .hasMessageContainingAll("n3 does not start", "non-zero exit (3)", "\"no disk\"");
      }
    }
  }

  @Test
  @Order(6)
  void aRemovalWorksWhileRequestsForLogsHang() throws Exception {
    try (StalledLogs logs = stallLogs();
        SwarmSession session = swarm.open(logs.address(), true, false, LostLogsIT::print)) {
      assertThat(new Removal(session, true).run()).isEmpty();
    }
    assertThat(swarm.shell("docker service ls -q")).isEmpty();
  }

  private static void install(StandInSwarm swarm, SwarmSession session) {
    new Installation(
            session,
            swarm.stackFiles(),
            new Installation.Request(
                StandInSwarm.ADDRESSES, "stand-in", true, List.of(), 0, null, false, ""),
            0,
            RecoveryFile.getDefaultInstance())
        .run();
  }

  private StalledLogs stallLogs() throws IOException {
    return new StalledLogs(directory.resolve("socket"), swarm.socketFile(1));
  }

  private SwarmSession open(StalledLogs logs) {
    return swarm.open(logs.address(), false, false, LostLogsIT::print);
  }

  private StatusReport status(boolean isDirect) {
    try (SwarmSession session = swarm.open(isDirect, false, LostLogsIT::print)) {
      return StatusReport.collect(session);
    }
  }

  private static void print(String line) {
    System.out.println(line);
  }
}
