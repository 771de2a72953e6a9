package dev.trivet.installer.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.installer.stack.StackFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The installer's steps on Docker daemons of swarm-lab, with an image that has only busybox. */
@Tag("long")
final class InstallerStepsIT {
  private static final Server SERVER = new Server("10.71.0.1", null);
  private static final Server SECOND = new Server("10.71.0.2", null);
  private static final Path ROOT = Path.of("..").toAbsolutePath();

  /** The default of the wrapper. */
  private static final String IMAGE = "trivet:0.8.0";

  @TempDir private Path directory;
  private final List<String> printed = new ArrayList<>();

  @BeforeAll
  static void requireLab() {
    assumeTrue(
        System.getProperty("user.name").equals("root")
            && Stream.of("/usr/sbin/dockerd", "/usr/share/doc/busybox-static", "/dev/fuse")
                .map(Path::of)
                .allMatch(Files::exists),
        "needs root, FUSE, docker.io and busybox-static");
  }

  @AfterEach
  void stop() throws Exception {
    shell("\"$LAB\" down");
  }

  @Test
  void liveRestoreIsRejectedBeforeThereIsASwarm() throws Exception {
    try (SwarmSession session = start("--live-restore")) {
      assertThatThrownBy(() ->
              ServerPlan.check(
                  session, Deployment.EMPTY, List.of(SERVER.address()), image(session), 9000))
          .hasMessageStartingWith("n1 uses live-restore");
      assertThat(session.hasSwarm()).isFalse();
    }
  }

  @Test
  void theProbeFindsPublicAddressesAndTheMtu() throws Exception {
    try (SwarmSession session = start("")) {
      Preflight before = check(session);
      assertThat(before.exposures()).isEmpty();
      assertThat(before.mtu()).isEqualTo(1500);

      shell(
          """
          "$LAB" exec 1 ip link set eth0 mtu 1450
          "$LAB" exec 1 ip link add public mtu 1300 type bridge
          "$LAB" exec 1 ip address add 203.0.113.5/24 dev public
          """);

      Preflight after = check(session);
      assertThat(after.exposures()).singleElement().asString().contains("public at 203.0.113.5.");
      assertThat(after.mtu()).isEqualTo(1450);
    }
  }

  @Test
  void theImageSurvivesARebuildAndAPrune() throws Exception {
    try (SwarmSession session = start("")) {
      Image deployed = image(session);
      var _ = check(session);

      shell("docker build -q --build-arg VERSION=2 -t $IMAGE image; docker image prune -f");

      assertThat(image(session)).isNotEqualTo(deployed);
      assertThat(
              shell(
                  "docker run --rm --pull never --network none --entrypoint /bin/busybox "
                      + deployed.reference()
                      + " echo runs"))
          .isEqualTo("runs");
    }
  }

  @Test
  void aServiceGetsTheMtuAndALogLimit() throws Exception {
    try (SwarmSession session = start("")) {
      new SwarmSetup(session).create(SERVER.address(), List.of());
      Image image = image(session);

      new Stacks(session, new StackFiles(ROOT.resolve("deploy")))
          .deployDriver(
              image,
              false,
              Map.of(
                  "TRIVET_STACK_IMAGE",
                  image.reference(),
                  "TRIVET_ENDPOINTS",
                  "unused",
                  StackVariables.MTU,
                  "1450"));

      String container = await().until(() -> shell("docker ps -q"), id -> !id.isEmpty());
      assertThat(shell("docker exec " + container + " /bin/busybox cat /sys/class/net/eth0/mtu"))
          .isEqualTo("1400");
      assertThat(shell("docker inspect -f {{.HostConfig.LogConfig}} " + container))
          .contains("max-size:10m", "max-file:3");
    }
  }

  @Test
  void theHostProgramsAreInstalledAndAForeignCommandStays() throws Exception {
    try (SwarmSession session = start("")) {
      new SwarmSetup(session).create(SERVER.address(), List.of());
      await().until(() -> session.swarm().nodes().getFirst().isUsable());
      HostPrograms programs = new HostPrograms(session, image(session));
      shell("\"$LAB\" exec 1 sh -c 'ip route add default dev eth0; rm -f /usr/local/bin/trivet'");
      programs.closePorts(SERVER, "2379/tcp", List.of(), Deployment.EMPTY, false);
      assertThat(shell("\"$LAB\" exec 1 iptables -t mangle -S")).doesNotContain("DROP");
      programs.closePorts(SERVER, "2379/tcp", List.of(), Deployment.EMPTY, true);
      assertThat(shell("\"$LAB\" exec 1 iptables -t mangle -S")).contains("--dport 2379 -j DROP");
      assertThat(programs.hasFirewall()).isFalse();

      programs.installFirewall(List.of(SERVER), Deployment.EMPTY);
      programs.installWrapper();

      assertThat(programs.hasFirewall()).isTrue();
      assertThat(shell("\"$LAB\" exec 1 iptables -t mangle -S")).contains("-i eth0 -j DROP");
      assertThat(shell("\"$LAB\" exec 1 env HOME=/srv A=b trivet 'c d'")).isEqualTo("b c d");
      HostScript rules =
          new HostScript(
              "/bin/busybox chroot /host /usr/local/sbin/trivet-firewall apply",
              Map.of("/host", "/"),
              List.of("CAP_NET_ADMIN"));
      assertThat(
              rules
                  .throughSwarm(
                      session, Server.of(session.swarm().nodes().getFirst()), image(session))
                  .orElseThrow())
          .anyMatch(line -> line.startsWith("closed eth0"));

      shell("\"$LAB\" exec 1 sh -c 'echo foreign >/usr/local/bin/trivet'");
      programs.installWrapper();
      assertThat(shell("\"$LAB\" exec 1 cat /usr/local/bin/trivet")).isEqualTo("foreign");
    }
  }

  @Test
  void theWrapperLogsInOnceOnAManagerWithoutSettings() throws Exception {
    try (SwarmSession session = start("")) {
      String prelude =
          """
          export XDG_CACHE_HOME=$PWD/cache XDG_CONFIG_HOME=$PWD/own PATH=$PWD/image/trivet/deploy/host:$PATH
          unset TRIVET_CONFIG TRIVET_ENDPOINTS
          """;
      shell(
          prelude
              + """
              echo 'echo "$1 $2" >>calls; [ "$2" != login ] || touch own/trivet/trivet.properties' >image/trivet/entrypoint
              docker build -q -t trivet:0.2 image
              docker create -l com.docker.swarm.service.name=trivet-driver_agent trivet:0.2
              mkdir -p own/trivet
              trivet without swarm
              """);
      new SwarmSetup(session).create(SERVER.address(), List.of());

      String calls =
          shell(
              prelude
                  + """
                  trivet swarm status
                  trivet get other --endpoints=host:2379
                  TRIVET_ENDPOINTS=host:2379 trivet get variable
                  trivet volume ls
                  trivet cluster status
                  cat calls
                  """);

      assertThat(calls.lines().filter(line -> !line.startsWith("trivet:")))
          .containsExactly(
              "without swarm",
              "swarm status",
              "get other",
              "get variable",
              "swarm login",
              "volume ls",
              "cluster status");
    }
  }

  @Test
  void theWrapperFollowsTheDeployedImageAndWorksWhileDockerIsDown() throws Exception {
    try (SwarmSession _ = start("")) {
      String output =
          shell(
              """
              export XDG_CACHE_HOME=$PWD/cache PATH=$PWD/image/trivet/deploy/host:$PATH A=old
              trivet default
              echo 'echo new "$1"' >image/trivet/entrypoint
              docker build -q -t trivet:0.2 image >&2
              docker create -l com.docker.swarm.service.name=trivet-driver_agent trivet:0.2 >&2
              docker create $IMAGE >&2
              trivet deployed
              TRIVET_IMAGE=$IMAGE trivet named
              TRIVET_IMAGE=absent trivet named || echo rejected
              "$LAB" kill-node 1
              trivet down
              """);

      assertThat(output.lines())
          .containsExactly("old default", "new deployed", "old named", "rejected", "new down");
    }
  }

  @Test
  void theWrapperUpgradesWithTheNewerOfTwoVersions() throws Exception {
    try (SwarmSession _ = start("")) {
      String output =
          shell(
              """
              export XDG_CACHE_HOME=$PWD/cache PATH=${LAB%/*}/../../deploy/host:$PATH A=deployed
              for version in 0.0.9 10.0.0; do
                echo "echo $version" >image/trivet/entrypoint
                echo "version=$version" >image/trivet/deploy/host/trivet
                docker build -q -t trivet:$version image >&2
              done
              trivet swarm upgrade --no-finalize --image trivet:10.0.0
              trivet --config file swarm upgrade --image=trivet:10.0.0
              trivet swarm upgrade --image trivet:0.0.9
              trivet swarm upgrade --image absent
              trivet swarm install --image trivet:10.0.0
              trivet
              """);

      assertThat(output.lines())
          .containsExactly(
              "10.0.0", "10.0.0", "deployed swarm", "deployed swarm", "deployed swarm", "deployed");
    }
  }

  /** Set LAB_NEW_ENGINE, and LAB_NEW_NODES to 1 or 2, for daemons with different image stores. */
  @Test
  void aCopiedImageHasOneNameOnBothDaemonsThatSurvivesPruningAllImages() throws Exception {
    try (SwarmSession session = start("")) {
      shell("LAB_NODES=2 \"$LAB\" start-node 2");
      List<Server> servers = List.of(SERVER, SECOND);
      Preflight preflight = new Preflight(session, image(session));
      preflight.require(servers, servers);
      Image image = preflight.retain(servers);

      for (int number : List.of(1, 2)) {
        assertThat(
                shell(
                    """
                    export DOCKER_HOST=unix://$LAB_DIR/n%d/run/docker.sock
                    docker create --pull never %2$s >&2
                    docker image prune -af >&2
                    docker run --pull never --network none --entrypoint /bin/busybox %2$s echo runs
                    """
                        .formatted(number, image.reference())))
            .isEqualTo("runs");
      }
    }
  }

  private static Image image(SwarmSession session) {
    return Image.resolve(session.manager(), IMAGE);
  }

  private Preflight check(SwarmSession session) {
    Preflight preflight = new Preflight(session, image(session));
    assertThat(preflight.ofManager().addresses()).contains(SERVER.address());
    preflight.require(List.of(SERVER), List.of(SERVER));
    var _ = preflight.retain(List.of(SERVER));
    assertThat(printed).noneMatch(line -> line.contains("warning"));
    return preflight;
  }

  private SwarmSession start(String daemonFlags) throws IOException, InterruptedException {
    Path context = Files.createDirectory(directory.resolve("image"));
    Files.writeString(
        context.resolve("Dockerfile"),
        """
        FROM scratch
        ARG VERSION=1
        LABEL version=$VERSION
        COPY busybox /bin/busybox
        COPY trivet /opt/trivet
        ENTRYPOINT ["/bin/busybox", "sh", "-c", "/bin/busybox sleep 600"]
        """);
    shell("LAB_DOCKERD_ARGS+=' " + daemonFlags + "' \"$LAB\" up --bare");
    shell(
        """
        cp /bin/busybox image
        mkdir -p image/trivet/deploy
        cp -r "${LAB%/*}/../../deploy/host" image/trivet/deploy
        touch image/trivet/class-path
        echo 'echo "$A" "$1"' >image/trivet/entrypoint
        docker build -q -t $IMAGE image
        """);
    SwarmSession session =
        new SwarmSession(
            new SwarmSession.Options(
                DaemonAddress.parse(dockerHost()),
                Map.of(SECOND.address(), DaemonAddress.parse(dockerHost().replace("/n1/", "/n2/"))),
                "",
                null,
                directory),
            new Steps(printed::add, Duration.ofMinutes(1), false));
    session.setManagerAddress(SERVER.address());
    return session;
  }

  private String dockerHost() {
    return "unix://" + directory.resolve("lab/n1/run/docker.sock");
  }

  /** Returns the standard output of a script that must succeed. */
  private String shell(String script) throws IOException, InterruptedException {
    Path errors = directory.resolve("errors");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-ec", script)
            .directory(directory.toFile())
            .redirectError(errors.toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "LAB",
                ROOT.resolve("chaos-tests/swarm/swarm-lab").toString(),
                "LAB_DIR",
                directory.resolve("lab").toString(),
                "LAB_NAME",
                "trone",
                "LAB_NET",
                "10.71.0",
                "LAB_NODES",
                "1",
                "IMAGE",
                IMAGE,
                "DOCKER_HOST",
                dockerHost()));
    builder.environment().putIfAbsent("DOCKER_BUILDKIT", "0");
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s: %s", script, Files.readString(errors)).isZero();
    return output.strip();
  }
}
