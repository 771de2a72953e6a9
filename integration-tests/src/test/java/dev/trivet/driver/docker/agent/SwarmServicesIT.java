package dev.trivet.driver.docker.agent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.cli.Cli;
import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.driver.docker.VolumePlugin;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.local.CommandRun;
import dev.trivet.local.TestClients;
import dev.trivet.manual.Samples;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.proto.console.Finding;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * The check of services on a real swarm of one server, from the driver's survey to the verdict and
 * {@code swarm status}. The driver and the node run in this JVM. Docker does not see that driver,
 * so tasks with a Trivet volume do not start.
 */
@Tag("long")
final class SwarmServicesIT {
  private static final String HOST = "10.61.0.254";
  private static final Path ROOT = Path.of("..").toAbsolutePath();

  private static final String SET_UP =
      """
      "$LAB" up
      mkdir image
      cp /bin/busybox image
      cat >image/Dockerfile <<'END'
      FROM scratch
      COPY busybox /bin/busybox
      COPY busybox /bin/sh
      VOLUME /declared
      STOPSIGNAL SIGKILL
      CMD ["/bin/busybox", "sleep", "600"]
      END
      DOCKER_BUILDKIT=0 docker build -q -t app image
      mkdir lab/n1/srv/uploads
      image=$(docker images -q --no-trunc app)
      for i in 1 2 3; do docker service create -d --no-resolve-image --replicas 0 --name trivet_node-$i -e TRIVET_HOST=10.61.0.254 "$image"; done
      docker service create -d --no-resolve-image --name old --mount type=bind,src=/srv/uploads,dst=/declared "$image"
      docker volume create shop_data
      """;

  private static final String STACK =
      """
      cat >shop.yml <<END
      version: "3.8"
      x-app: &app {image: "$(docker images -q --no-trunc app)", networks: [host]}
      networks: {host: {external: true}}
      %s
      END
      docker stack deploy --resolve-image never -c shop.yml shop
      """;

  private static final String AT_RISK =
      """
      services:
        web:
          <<: *app
          volumes: ["cache:/cache", "/srv/uploads:/uploads", "/srv/uploads:/seed:ro", "/run/docker.sock:/docker.sock"]
          deploy: {placement: {constraints: [node.hostname == n1]}}
        db:
          <<: *app
          volumes: ["data:/declared"]
          deploy: {replicas: 2, update_config: {order: start-first}}
        proxy: {<<: *app, deploy: {mode: global}}
      volumes: {cache: {}, data: {driver: trivet}}\
      """;

  private static final String CURED =
      """
      services:
        web:
          <<: *app
          volumes: ["cache:/cache", "/srv/uploads:/uploads:ro", {type: tmpfs, target: /declared}]
          deploy: {labels: {dev.trivet.local: cache}}
        db: {<<: *app, volumes: ["data:/declared"], deploy: {replicas: 1}}
      volumes: {cache: {}, data: {driver: trivet}}\
      """;

  @TempDir private Path directory;

  @BeforeAll
  static void requireLab() {
    assumeTrue(
        System.getProperty("user.name").equals("root")
            && Stream.of("/usr/sbin/dockerd", "/usr/share/doc/busybox-static")
                .map(Path::of)
                .allMatch(Files::exists),
        "needs root, docker.io and busybox-static");
  }

  @AfterEach
  void stop() throws Exception {
    shell("\"$LAB\" down");
  }

  @Test
  void theCausesOfARealStackAreSeenAndCured() throws Exception {
    shell(SET_UP);
    try (InProcessCluster cluster = new InProcessCluster(directory, 1, SwarmServicesIT::onTheLab);
        TrivetClient client = connect(cluster);
        VolumePlugin plugin =
            VolumePlugin.start(
                new DriverPaths(directory.resolve("trivet.sock"), directory.resolve("mounts")),
                connect(cluster),
                LostServers.DEFAULT_LIMIT,
                false);
        ServerWatch _ =
            ServerWatch.start(
                plugin,
                () ->
                    DockerApi.ofOldestVersion(
                        Daemon.connectingEachTime(socket(), Duration.ofMinutes(1))))) {
      client.volumes().create("shop_data", 0, false);
      await().until(() -> !status().out().contains("no complete report"));
      assertThat(status().out()).containsPattern("old +NO").contains("/srv/uploads");
      assertThat(status().err()).contains("only one manager").doesNotContain("service old");
      assertThat(findings(client)).as("after an upgrade").isEmpty();

      shell(STACK.formatted(AT_RISK));
      await()
          .untilAsserted(() ->
              assertThat(causesOf("shop_web"))
                  .containsExactly(
                      "local_volume", "anonymous_volume", "bind_mount", "pinned", "few_managers"));
      assertThat(causesOf("shop_db"))
          .containsExactly("twin", "exclusive_volume", "start_first", "few_managers");
      assertThat(causesOf("shop_proxy")).isEmpty();
      CommandRun status = status();
      Samples.assertShown(
          "how-to/check-services.md", "Check that your services survive", status.out());
      assertThat(status.code()).isEqualTo(7);
      assertThat(status.err()).contains("service shop_db may not", "service shop_web may not");
      assertThat(findings(client)).hasSize(3);

      shell(STACK.formatted(CURED) + "docker volume rm shop_data");
      await()
          .untilAsserted(
              () -> assertThat(findings(client)).containsExactly(Finding.Kind.TOO_FEW_MANAGERS));
      assertThat(status().err()).doesNotContain("may not survive");
    }
  }

  private static NodeOptions onTheLab(NodeOptions options) {
    InitialMember.Addresses addresses =
        new InitialMember.Addresses(
            options.addresses().raft(), options.addresses().peer(), HOST + ":2379");
    return new NodeOptions(
        "n1",
        options.data(),
        addresses,
        "",
        options.secret(),
        List.of(new InitialMember("n1", addresses)));
  }

  private static TrivetClient connect(InProcessCluster cluster) {
    cluster.awaitStart("n1");
    TrivetClient client = TestClients.connect(List.of(HOST + ":2379"));
    await()
        .ignoreExceptions()
        .until(() -> client.cluster().status().getFeatureLevel() == FeatureLevel.HIGHEST);
    return client;
  }

  private static List<Finding.Kind> findings(TrivetClient client) {
    return client.cluster().status().getVerdict().getFindingsList().stream()
        .map(Finding::getKind)
        .filter(
            kind -> kind == Finding.Kind.SERVICE_AT_RISK || kind == Finding.Kind.TOO_FEW_MANAGERS)
        .toList();
  }

  private List<String> causesOf(String name) {
    return Json.parse(status("-o", "json").out()).list("services").stream()
        .filter(service -> service.text("name").equals(name))
        .findFirst()
        .orElseThrow()
        .list("causes")
        .stream()
        .map(cause -> cause.text("kind"))
        .toList();
  }

  private CommandRun status(String... options) {
    String[] arguments =
        Stream.concat(
                Stream.of("swarm", "status", "--docker-host=unix://" + socket()),
                Stream.of(options))
            .toArray(String[]::new);
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    CommandLine commandLine =
        Cli.commandLineFor(arguments).setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
    int code = Cli.execute(commandLine, arguments);
    return new CommandRun(code, out.toString(), err.toString());
  }

  private Path socket() {
    return directory.resolve("lab/n1/run/docker.sock");
  }

  private void shell(String script) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-ec", script)
            .directory(directory.toFile())
            .redirectErrorStream(true);
    Map<String, String> variables = builder.environment();
    variables.putAll(Map.of("LAB_NAME", "trsv", "LAB_NET", "10.61.0", "LAB_NODES", "1"));
    variables.put("LAB", ROOT.resolve("chaos-tests/swarm/swarm-lab").toString());
    variables.put("LAB_DIR", directory.resolve("lab").toString());
    variables.put("DOCKER_HOST", "unix://" + socket());
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s: %s", script, output).isZero();
  }
}
