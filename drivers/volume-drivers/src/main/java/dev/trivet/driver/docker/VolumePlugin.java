package dev.trivet.driver.docker;

import dev.trivet.client.TrivetClient;
import dev.trivet.driver.docker.failover.LostServers;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.driver.docker.spares.LocalDocker;
import dev.trivet.driver.docker.spares.Spares;
import dev.trivet.metrics.MetricsPage;
import io.grpc.Channel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;

/** The running driver: socket, mounts and connections to the cluster. Closed once. */
public final class VolumePlugin implements AutoCloseable {
  /** How long Mount and Create wait for an election, or for a dead holder's session to expire. */
  private static final Duration WAIT = Duration.ofSeconds(30);

  private static final String DOCKER_SOCKET = "/var/run/docker.sock";
  private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

  /**
   * How long a driver that is being stopped keeps serving its containers. When Docker shuts down,
   * it stops all containers at once, and they need their volumes for their last writes.
   */
  private static final int USE_SECONDS = 40;

  /** A stopped plugin has exited by then, and must not be killed earlier. */
  public static final int STOP_SECONDS = USE_SECONDS + DriverCore.CLOSE_SECONDS + 15;

  private final TrivetClient client;
  private final VolumeCatalog catalog;
  private final DriverCore core;
  private final LostServers lostServers;
  private final Spares spares;
  private final VolumeOptions options;
  private final PluginSocket socket;
  private final CountDownLatch replaced = new CountDownLatch(1);

  VolumePlugin(
      TrivetClient client, DriverPaths paths, DriverCore core, Duration wait, Duration lostAfter)
      throws IOException {
    this.client = client;
    this.core = core;
    LiveMounts mounts = core.mounts();
    this.catalog = VolumeCatalog.start(client.volumes(), paths.mounts());
    this.lostServers =
        new LostServers(dockerSocket(), client.channel(), lostAfter, System::nanoTime);
    this.spares =
        Spares.start(paths.mounts(), dockerSocket(), catalog, core.soleMounts(), lostServers);
    this.options = new VolumeOptions(catalog, new LocalDocker(dockerSocket()), lostServers);
    try {
      VolumeDriver driver =
          new VolumeDriver(
              catalog,
              mounts,
              core.soleMounts(),
              spares,
              options,
              dockerSocket(),
              wait,
              this::handOver);
      this.socket =
          PluginSocket.serve(paths.socket(), CredentialOffer.accepting(client, driver::handle));
    } catch (IOException | RuntimeException e) {
      spares.close();
      catalog.close();
      throw e;
    }
  }

  /**
   * Resumes or detaches what an earlier driver left, then serves. The cluster need not be up yet.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if another process serves the socket
   * @param paths with the socket where Docker looks, {@code /run/docker/plugins/NAME.sock}, and the
   *     directory in which volumes are mounted. Docker must see its mounts. It also holds the known
   *     volume names, so it should survive a reboot
   * @param client of the cluster; closed with the plugin, also when this fails
   * @param takesOver whether to wait until a running driver has handed over its mounts
   * @param lostAfter how long a server of the swarm must be silent to count as lost
   */
  public static VolumePlugin start(
      DriverPaths paths, TrivetClient client, Duration lostAfter, boolean takesOver)
      throws IOException {
    return start(paths, client, takesOver, WAIT, lostAfter);
  }

  static VolumePlugin start(
      DriverPaths given, TrivetClient client, boolean takesOver, Duration wait, Duration lostAfter)
      throws IOException {
    DriverCore core = null;
    try {
      Predecessor.displace(given.socket(), takesOver, client, client.volumes()::list);
      // The mount table has paths without symbolic links.
      DriverPaths paths =
          new DriverPaths(given.socket(), Files.createDirectories(given.mounts()).toRealPath());
      core = DriverCore.start(paths, client, holder(), wait);
      return new VolumePlugin(client, paths, core, wait, lostAfter);
    } catch (IOException | RuntimeException e) {
      if (core != null) {
        core.close();
      }
      client.close();
      throw e;
    }
  }

  /** Adds the metrics of the driver and of its mounts. */
  public void addMetrics(MetricsPage page) {
    core.addMetrics(page);
    page.gauge(
        "trivet_driver_awaited_volumes",
        "Volumes for which a spare waits on this server.",
        spares.awaitedVolumes().size());
  }

  /** The driver's connection to the cluster. */
  public Channel channel() {
    return client.channel();
  }

  /** The session of each open mount, by volume. */
  public Map<String, Long> sessionIds() {
    return core.mounts().sessionIds();
  }

  /** The volumes for which a spare waits on this server. */
  public List<String> awaitedVolumes() {
    return spares.awaitedVolumes();
  }

  /** Applies the options of containers to their volumes. */
  public VolumeOptions options() {
    return options;
  }

  /** When the cluster's volume of this name was created, as far as known. Does not block. */
  public Optional<Instant> creationOf(String volume) {
    return catalog.creationOf(volume);
  }

  /** Which servers of the swarm are lost. */
  public LostServers lostServers() {
    return lostServers;
  }

  private static Path dockerSocket() {
    String host = System.getenv().getOrDefault("DOCKER_HOST", "");
    return Path.of(host.startsWith("unix://") ? host.substring("unix://".length()) : DOCKER_SOCKET);
  }

  /** Without a process id, because the session outlives the process. */
  private static String holder() throws IOException {
    return Files.readString(HOST_NAME).strip() + ", volume plugin";
  }

  private void handOver() {
    core.handOver();
    spares.close();
    catalog.close();
    socket.stopListening();
    replaced.countDown();
  }

  /** Waits until another driver has taken over. This one must then be closed. */
  public void awaitReplaced() throws InterruptedException {
    replaced.await();
  }

  /**
   * Serves until no container uses a volume, for a limited time. Mounts that are still in use are
   * then left to the next driver if a keeper is running, and unmounted otherwise.
   */
  @Override
  public void close() {
    spares.close();
    core.drain(Duration.ofSeconds(USE_SECONDS));
    lostServers.close();
    socket.close();
    catalog.close();
    core.close();
    client.close();
  }
}
