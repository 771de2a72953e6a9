package dev.trivet.installer.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.installer.stack.StackFiles;
import dev.trivet.node.InProcessCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Three Docker daemons of swarm-lab, and a cluster in this JVM. In place of a node, the image runs
 * busybox, which logs its starts and stops in the data directory and forwards clients to that
 * cluster. So the operations meet a real swarm and a real cluster, but stopping a service stops no
 * member. Its addresses are fixed, so its tests need the tag {@code exclusive}.
 */
final class StandInSwarm {
  static final List<String> ADDRESSES = List.of("10.69.0.1", "10.69.0.2", "10.69.0.3");
  private static final Path ROOT = Path.of("..").toAbsolutePath();

  final InProcessCluster cluster;
  private final Path directory;
  private final ServerSocket relay = new ServerSocket();

  StandInSwarm(Path directory) throws IOException {
    this.directory = directory;
    this.cluster = new InProcessCluster(directory.resolve("cluster"), 3);
  }

  void start() throws IOException, InterruptedException {
    shell("\"$LAB\" up --bare");
    relay.bind(new InetSocketAddress(InetAddress.ofLiteral("10.69.0.254"), 0));
    Thread.ofVirtual().start(this::forwardClients);
    shell(
        """
        mkdir -p image/trivet/deploy stack
        cp /bin/busybox image
        cp -r "$ROOT/deploy/host" image/trivet/deploy
        cat >image/trivet/entrypoint <<'END'
        if [ "$1" = volume-agent ]; then
          echo 'volume-agent: the driver runs and is announced'
          trap exit TERM
          /bin/busybox sleep 1d &
          wait
        fi
        if [ "$1" = backup ] || [ "$1" = standby ]; then
          echo "$1 finds no repository"
          exit 4
        fi
        echo started >>/var/lib/trivet/log
        trap '/bin/busybox sleep 1; echo stopped >>/var/lib/trivet/log; exit' TERM
        /bin/busybox nc -ll -p 2379 -e /bin/busybox nc 10.69.0.254 %d &
        wait
        END
        cat >image/Dockerfile <<'END'
        FROM scratch
        COPY busybox /bin/busybox
        COPY trivet /opt/trivet
        VOLUME /var/lib/trivet
        ENTRYPOINT ["/bin/busybox", "sh", "/opt/trivet/entrypoint"]
        END
        DOCKER_BUILDKIT=0 docker build -q -t stand-in image
        cp "$ROOT"/deploy/{*.yml,node.options} stack
        sed -i 's/interval: 15s/interval: 2s/; s/"nc", .*]/"true"]/' stack/stack.yml
        """
            .formatted(relay.getLocalPort()));
  }

  void stop() throws IOException, InterruptedException {
    try (cluster;
        relay) {
      shell("\"$LAB\" down");
    }
  }

  StackFiles stackFiles() {
    return new StackFiles(directory.resolve("stack"));
  }

  /** Opens a session on server 1. Unless it is direct, it reaches the others through the swarm. */
  SwarmSession open(boolean isDirect, boolean isDryRun, Consumer<String> lines) {
    return open(daemon(1), isDirect, isDryRun, lines);
  }

  SwarmSession open(
      DaemonAddress manager, boolean isDirect, boolean isDryRun, Consumer<String> lines) {
    return new SwarmSession(
        new SwarmSession.Options(
            manager,
            isDirect ? Map.of(ADDRESSES.get(1), daemon(2), ADDRESSES.get(2), daemon(3)) : Map.of(),
            "",
            null,
            directory.resolve("client")),
        new Steps(lines, Duration.ofMinutes(1), isDryRun));
  }

  private DaemonAddress daemon(int server) {
    return DaemonAddress.parse(socket(server));
  }

  private String socket(int server) {
    return "unix://" + socketFile(server);
  }

  Path socketFile(int server) {
    return directory.resolve("lab/n" + server + "/run/docker.sock");
  }

  String on(int server, String script) throws IOException, InterruptedException {
    return shell("\"$LAB\" exec " + server + " bash -ec " + HostScript.quote(script));
  }

  /** Returns the output of a script that must succeed. Its docker talks to server 1. */
  String shell(String script) throws IOException, InterruptedException {
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-ec", script)
            .directory(directory.toFile())
            .redirectErrorStream(true);
    Map<String, String> variables = builder.environment();
    variables.putAll(Map.of("LAB_NAME", "trst", "LAB_NET", "10.69.0", "LAB_PUBLIC", "1"));
    variables.put("ROOT", ROOT.toString());
    variables.put("LAB", ROOT.resolve("chaos-tests/swarm/swarm-lab").toString());
    variables.put("LAB_DIR", directory.resolve("lab").toString());
    variables.put("DOCKER_HOST", socket(1));
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s: %s", script, output).isZero();
    return output.strip();
  }

  private void forwardClients() {
    int port = Integer.parseInt(cluster.endpoint().replaceFirst(".*:", ""));
    while (!relay.isClosed()) {
      try {
        Socket client = relay.accept();
        Socket node = new Socket(InetAddress.getLoopbackAddress(), port);
        Thread.ofVirtual().start(() -> copy(client, node));
        Thread.ofVirtual().start(() -> copy(node, client));
      } catch (IOException _) {
        // The test has ended, or the client will retry.
      }
    }
  }

  private static void copy(Socket from, Socket to) {
    try (from;
        to) {
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException _) {
      // One side has closed the connection.
    }
  }
}
