package dev.trivet.cli.volume;

import dev.trivet.cli.options.ClientAction;
import dev.trivet.client.Durations;
import dev.trivet.driver.docker.VolumePlugin;
import dev.trivet.driver.docker.agent.ServerWatch;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.driver.docker.keeper.Keeper;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "volume-plugin",
    description = "Run the Docker volume driver on this server. Needs root.",
    footer = {
      "Docker names the driver after its socket: trivet. Volumes take the option quota (or size):",
      "docker volume create -d trivet --opt quota=1g NAME (size=1g means the same)",
      "They also take durability (fsync or close), shared, uid, gid, mode, ro and suid.",
      "from=VOLUME[@NAME] makes a new volume a clone; snapshots=hourly=24,daily=7 sets a schedule.",
      "Example: trivet volume-plugin --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379"
    })
public final class VolumePluginCommand extends ClientAction {
  @Mixin private final MetricsOption metrics = new MetricsOption();

  @Option(
      names = "--socket",
      defaultValue = "/run/docker/plugins/trivet.sock",
      paramLabel = "FILE",
      description = "The plugin socket (default: ${DEFAULT-VALUE}).")
  private Path socket = Path.of("");

  @Option(
      names = "--mounts",
      defaultValue = "/var/lib/docker-plugins/trivet",
      paramLabel = "DIR",
      description =
          "Directory for the mounts, which must be visible to the Docker daemon (default:"
              + " ${DEFAULT-VALUE}).")
  private Path mounts = Path.of("");

  @Option(
      names = "--take-over",
      description =
          "If a driver is running, take over its mounts once the cluster responds, instead of"
              + " failing. Needs a keeper.")
  private boolean takesOver;

  @Option(
      names = "--keeper",
      description =
          "Run the keeper instead of the driver: a second process that keeps the mounts while the"
              + " driver restarts.")
  private boolean isKeeper;

  @Option(
      names = "--lost-after",
      defaultValue = "6s",
      paramLabel = "DURATION",
      description =
          "A swarm's server is lost if most managers get no response from it for this long, from 2s to 1h (default: ${DEFAULT-VALUE}).")
  private String lostAfter = "";

  @Option(
      names = "--no-failover",
      description =
          "Let swarm move the services of a lost server at its own pace. Spares still take over.")
  private boolean leavesFailoverToSwarm;

  /** The agent starts its driver with this. */
  @Option(names = "--for-agent", hidden = true)
  private boolean isForAgent;

  @Override
  protected void run() throws IOException, InterruptedException {
    if (isKeeper) {
      DriverPaths paths = new DriverPaths(socket, mounts);
      Keeper.run(paths, () -> output.place("keeping mounts at ", paths.keeperSocket()));
      return;
    }
    CountDownLatch closed = new CountDownLatch(1);
    // A driver that is being replaced still has the metrics port.
    try (MetricsOption.Endpoint endpoint = takesOver ? metrics.startWhenFree() : metrics.start();
        VolumePlugin plugin = startPlugin();
        ServerWatch _ = isForAgent ? ServerWatch.start(plugin, !leavesFailoverToSwarm) : null) {
      endpoint.add(plugin::addMetrics);
      Thread serving = Thread.currentThread();
      Runtime.getRuntime()
          .addShutdownHook(new Thread(() -> stop(serving, closed), "volume-plugin-stop"));
      output.place("serving volumes at ", socket);
      plugin.awaitReplaced();
    } catch (InterruptedException _) {
      return; // A requested stop. The plugin is closed by now.
    } finally {
      closed.countDown();
    }
  }

  private VolumePlugin startPlugin() throws IOException {
    Duration limit = Durations.parse(lostAfter);
    if (limit.compareTo(Duration.ofSeconds(2)) < 0 || limit.compareTo(Duration.ofHours(1)) > 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--lost-after must be from 2s to 1h, not " + lostAfter);
    }
    return VolumePlugin.start(
        new DriverPaths(socket, mounts), connection.connect(), limit, takesOver);
  }

  /** For a shutdown hook: interrupts a driver's thread and waits until it has closed. */
  static void stop(Thread serving, CountDownLatch closed) {
    serving.interrupt();
    try {
      closed.await();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
