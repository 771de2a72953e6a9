package dev.trivet.plugin.agent;

import dev.trivet.swarm.docker.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;

/**
 * Checks every few seconds that the driver and its keeper run, that the swarm knows of the driver,
 * and that no container is on a dead mount. It also tells the driver which containers use each
 * volume, and what the cluster needs to check the swarm's services. When the agent itself ends, the
 * driver goes on.
 *
 * <p>Usage: {@code VolumeAgent ENDPOINTS}. The driver's image is the agent's own.
 */
public final class VolumeAgent {
  private static final Path SOCKET = Path.of("/var/run/docker.sock");

  /** The longest request is the one that stops the driver. */
  private static final Duration REQUEST_TIMEOUT =
      Duration.ofSeconds(DriverContainer.STOP_SECONDS + 30);

  /** A stopped driver is noticed this soon, because its mounts' sessions are running out. */
  private static final Duration TICK = Duration.ofMillis(500);

  private static final int TICKS_PER_ROUND = 8;

  private final DockerEngine engine;
  private final String ownContainer;
  private final String endpoints;
  private final Access access;
  private final DriverSupervisor driver;
  private final KeeperPlugin keeper;
  private final VolumeUsers users;
  private final WorkloadFile workloads;
  private String lastMessage = "";

  /** Whether the last round found nothing to do. */
  private boolean isSettled;

  /** Whether the last round found a driver of this version running. Read by the survey's thread. */
  private volatile boolean isDriverCurrent;

  /**
   * @param ownContainer the name or id of the container that this agent runs in
   * @param endpoints client addresses of the nodes, HOST:PORT, separated by commas
   */
  VolumeAgent(
      DockerEngine engine,
      String ownContainer,
      String endpoints,
      Access access,
      KeeperPlugin.Packer packer) {
    this.engine = engine;
    this.ownContainer = ownContainer;
    this.endpoints = endpoints;
    this.access = access;
    this.driver = new DriverSupervisor(engine, this::log);
    this.keeper = new KeeperPlugin(engine, packer, this::log);
    this.users = new VolumeUsers(engine, this::log);
    this.workloads = new WorkloadFile(engine);
  }

  /**
   * Runs until it is stopped.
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
            new DockerEngine(SOCKET, REQUEST_TIMEOUT),
            // A container's host name is its id, unless it is given another.
            System.getenv().getOrDefault("HOSTNAME", ""),
            arguments[0],
            Access.given(System.getenv(), Path.of("/")),
            KeeperFiles::pack);
    SurveyFile survey =
        new SurveyFile(new DockerEngine(SOCKET, REQUEST_TIMEOUT), InstantSource.system());
    Thread.ofPlatform()
        .daemon()
        .name("survey")
        .start(() -> survey.run(() -> agent.isDriverCurrent));
    while (true) {
      agent.look();
      agent.pause();
    }
  }

  private void pause() throws InterruptedException {
    try {
      for (int tick = 0; tick < (isSettled ? TICKS_PER_ROUND : 2); tick++) {
        Thread.sleep(TICK);
        if (!driver.isRunning()) {
          return;
        }
      }
    } catch (IOException _) {
      // The next round reports it.
    }
  }

  /** One round. A failed one is reported and tried again: daemons restart. */
  void look() {
    isSettled = false;
    try {
      DriverContainer wanted = new DriverContainer(ownImage(), endpoints, access);
      DriverSupervisor.State state = driver.reconcile(wanted, keeper.isRunning());
      isDriverCurrent = state == DriverSupervisor.State.CURRENT;
      // Docker holds up every use of volumes while it waits for a driver that is not listening.
      if (state == DriverSupervisor.State.STARTING || !isAnnounced()) {
        log("the driver is not responding yet");
        return;
      }
      users.check();
      keeper.install();
      log("the driver runs and is announced" + remark(state) + reportWorkloads(state));
      isSettled = state != DriverSupervisor.State.HANDING_OVER && !users.hasSuspects();
    } catch (IOException e) {
      log("will try again: " + e.getMessage());
    }
  }

  /** A failure is only a remark, because volumes work without these names. */
  private String reportWorkloads(DriverSupervisor.State state) {
    try {
      if (state == DriverSupervisor.State.CURRENT) {
        workloads.update();
      }
      return "";
    } catch (IOException e) {
      return "; failed to tell it the names of the containers: " + e.getMessage();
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
    String image = engine.get("/containers/" + ownContainer + "/json").text("Image");
    if (image.isEmpty()) {
      throw new IOException("Docker names no image of container " + ownContainer);
    }
    return image;
  }

  /**
   * Swarm places a task only on servers that have announced its volume driver. Docker announces one
   * only after its first use, such as a listing of the volumes.
   */
  private boolean isAnnounced() throws IOException {
    if (knowsDriver(engine.get("/info"))) {
      return true;
    }
    var _ = engine.get("/volumes");
    return knowsDriver(engine.get("/info"));
  }

  static boolean knowsDriver(Json info) {
    return info.list("Plugins", "Volume").stream()
        .anyMatch(name -> name.text().equals(DriverContainer.DRIVER));
  }

  /** A message that repeats the last one is not printed. */
  private void log(String text) {
    if (!text.equals(lastMessage)) {
      System.out.println("volume-agent: " + text);
      lastMessage = text;
    }
  }
}
