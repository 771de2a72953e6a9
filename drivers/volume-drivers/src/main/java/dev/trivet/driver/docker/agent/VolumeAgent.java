package dev.trivet.driver.docker.agent;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerInfo;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Brings the driver and its keeper to this agent's version, and makes the driver known to the
 * swarm. When the agent itself ends, the driver goes on.
 *
 * <p>Usage: {@code VolumeAgent ENDPOINTS}. The driver's image is the agent's own. The JVM exits
 * once nothing is left to do, and {@code deploy/image/agent} starts it again when that changes.
 */
public final class VolumeAgent {
  /** A stopped driver is noticed this soon, because its mounts' sessions are running out. */
  private static final Duration TICK = Duration.ofMillis(500);

  private static final int TICKS_PER_ROUND = 8;

  private final DockerApi docker;
  private final String ownContainer;
  private final String endpoints;
  private final Access access;
  private final DriverSupervisor driver;
  private final KeeperPlugin keeper;
  private String lastMessage = "";

  /** Whether the last round found nothing to do. */
  private boolean isSettled;

  /**
   * @param ownContainer the name or id of the container that this agent runs in
   * @param endpoints client addresses of the nodes, HOST:PORT, separated by commas
   */
  VolumeAgent(
      DockerApi docker,
      String ownContainer,
      String endpoints,
      Access access,
      KeeperPlugin.Packer packer) {
    this.docker = docker;
    this.ownContainer = ownContainer;
    this.endpoints = endpoints;
    this.access = access;
    this.driver = new DriverSupervisor(docker, this::log);
    this.keeper = new KeeperPlugin(docker, packer, this::log);
  }

  /**
   * Runs until the driver and its keeper are ready.
   *
   * @param arguments the client addresses of the nodes
   * @throws IOException when a secret cannot be read
   * @throws InterruptedException never in practice: nothing interrupts the main thread
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    if (arguments.length != 1) {
      System.err.println("usage: VolumeAgent HOST:PORT,HOST:PORT,...");
      System.exit(2);
    }
    VolumeAgent agent =
        new VolumeAgent(
            localDocker(),
            // A container's host name is its id, unless it is given another.
            System.getenv().getOrDefault("HOSTNAME", ""),
            arguments[0],
            Access.given(System.getenv(), Path.of("/")),
            KeeperFiles.ofImage());
    while (!agent.reconcile()) {
      agent.pause();
    }
  }

  /** The daemon whose socket the agent's and the driver's containers have. */
  static DockerApi localDocker() {
    // The longest request is the one that stops the driver.
    Duration timeout = Duration.ofSeconds(DriverContainer.STOP_SECONDS + 30);
    return DockerApi.ofOldestVersion(
        Daemon.connectingEachTime(Path.of("/var/run/docker.sock"), timeout));
  }

  private void pause() throws InterruptedException {
    try {
      for (int tick = 0; tick < (isSettled ? TICKS_PER_ROUND : 2); tick++) {
        Thread.sleep(TICK);
        if (!driver.isRunning()) {
          return;
        }
      }
    } catch (TrivetException _) {
      // The next round reports it.
    }
  }

  /**
   * One round. A failed one is reported and tried again: daemons restart.
   *
   * @return whether the driver and the keeper of this version run, and the driver is announced
   */
  boolean reconcile() {
    isSettled = false;
    try {
      DriverContainer wanted = new DriverContainer(ownImage(), endpoints, access);
      DriverSupervisor.State state = driver.reconcile(wanted, keeper.isRunning());
      // Docker holds up every use of volumes while it waits for a driver that is not listening.
      if (state == DriverSupervisor.State.STARTING || !isAnnounced()) {
        log("the driver is not responding yet");
        return false;
      }
      boolean isCurrent = state == DriverSupervisor.State.CURRENT;
      boolean hasKeeper = keeper.install(() -> isCurrent && driver.responds());
      // deploy/image/agent repeats this message.
      log("the driver runs and is announced" + remark(state));
      isSettled = isCurrent || state == DriverSupervisor.State.OUTDATED;
      return isCurrent && hasKeeper;
    } catch (IOException | TrivetException e) {
      log("will try again: " + e.getMessage());
      return false;
    }
  }

  private static String remark(DriverSupervisor.State state) {
    return switch (state) {
      case CURRENT, STARTING -> "";
      case HANDING_OVER ->
          ", but with older settings until the new one takes over (see: docker logs "
              + DriverContainer.NAME
              + ")";
      case OUTDATED ->
          ", but with older settings: it is replaced once no container here uses a volume"
              + " (drain this server, then make it active again)";
    };
  }

  /**
   * The id of the image that this agent runs. A swarm pulls an image from a registry by its digest,
   * and leaves no name by which Docker would find it.
   */
  private String ownImage() throws IOException {
    String image = docker.container(ownContainer).imageId();
    if (image.isEmpty()) {
      throw new IOException("Docker names no image of container " + ownContainer);
    }
    return image;
  }

  /**
   * Swarm places a task only on servers that have announced its volume driver. Docker announces one
   * only after its first use, such as a listing of the volumes.
   */
  private boolean isAnnounced() {
    if (knowsDriver(docker.info())) {
      return true;
    }
    var _ = docker.volumes(DockerApi.ALL);
    return knowsDriver(docker.info());
  }

  static boolean knowsDriver(DockerInfo info) {
    return info.volumeDrivers().contains(DriverContainer.DRIVER);
  }

  /** A message that repeats the last one is not printed. */
  private void log(String text) {
    if (!text.equals(lastMessage)) {
      print(text);
      lastMessage = text;
    }
  }

  /** The installer and {@code deploy/image/agent} look for the prefix. */
  static void print(String text) {
    System.out.println("volume-agent: " + text);
  }
}
