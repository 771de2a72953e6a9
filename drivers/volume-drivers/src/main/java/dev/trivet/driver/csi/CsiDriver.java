package dev.trivet.driver.csi;

import dev.trivet.client.TrivetClient;
import dev.trivet.driver.csi.controller.ControllerSettings;
import dev.trivet.driver.csi.controller.KubernetesController;
import dev.trivet.driver.csi.kubernetes.Reconcilers;
import dev.trivet.driver.csi.pods.DeletedPods;
import dev.trivet.driver.csi.services.ControllerService;
import dev.trivet.driver.csi.services.IdentityService;
import dev.trivet.driver.csi.services.NodeService;
import dev.trivet.driver.csi.services.RegistrationService;
import dev.trivet.driver.csi.services.Targets;
import dev.trivet.driver.docker.ControlSocket;
import dev.trivet.driver.docker.DriverCore;
import dev.trivet.driver.docker.keeper.DriverPaths;
import dev.trivet.metrics.MetricsPage;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The running CSI driver: sockets, mounts and, optionally, the controller. Closed once. */
public final class CsiDriver implements AutoCloseable {
  /** How long a mount waits for an election, or for another server to release the volume. */
  private static final Duration WAIT = Duration.ofSeconds(30);

  /** Added to the wait, so that a call reports the last attempt's error instead of a timeout. */
  private static final Duration LAST_ATTEMPT = Duration.ofSeconds(20);

  /** How long a stopping driver serves its pods, which may be stopping with the server too. */
  private static final Duration DRAIN = Duration.ofSeconds(10);

  private final CsiSettings settings;
  private final TrivetClient client;
  private final DriverCore core;
  private final Targets targets;
  private final ControllerService volumes;
  private final GrpcSockets sockets = new GrpcSockets();
  private final CountDownLatch replaced = new CountDownLatch(1);

  // Guarded by this object's monitor.
  private @Nullable ControlSocket control;
  private @Nullable Reconcilers controller;

  private CsiDriver(CsiSettings settings, TrivetClient client, DriverCore core, Targets targets) {
    this.settings = settings;
    this.client = client;
    this.core = core;
    this.targets = targets;
    this.volumes = new ControllerService(client.volumes());
  }

  /**
   * Resumes the mounts of the previous driver and serves. The cluster need not be up, except to
   * take over from a running driver.
   *
   * @param client stays the caller's
   * @param kubernetes is asked whether the pods on a volume still exist; null to skip that check
   * @param takesOver whether to replace a running driver
   * @return null if a driver is running that is not to be replaced
   */
  public static @Nullable CsiDriver start(
      CsiSettings settings,
      TrivetClient client,
      @Nullable ControllerSettings kubernetes,
      boolean takesOver)
      throws IOException {
    return start(settings, client, kubernetes, takesOver, WAIT);
  }

  static @Nullable CsiDriver start(
      CsiSettings settings,
      TrivetClient client,
      @Nullable ControllerSettings kubernetes,
      boolean takesOver,
      Duration wait)
      throws IOException {
    Path root = Files.createDirectories(settings.mounts()).toRealPath();
    Path lockFile = Files.createDirectories(settings.stateDirectory()).resolve("start.lock");
    // Without the lock, two drivers that start at once would both find no predecessor.
    try (FileChannel file =
            FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        var _ = file.lock()) {
      if (!takesOver && DriverPaths.isServed(settings.controlSocket())) {
        return null;
      }
      DriverPaths paths = DriverPaths.ofCsi(settings.stateDirectory(), root);
      String holder = settings.nodeId() + ", CSI driver";
      ControlSocket.takeOver(
          settings.controlSocket(), client, new TakeoverCheck(client, paths, holder));
      DriverCore core = DriverCore.start(paths, client, holder, wait);
      Targets targets =
          new Targets(core, root, wait.plus(LAST_ATTEMPT), podCheck(settings, kubernetes));
      CsiDriver driver = new CsiDriver(settings, client, core, targets);
      try {
        driver.serve();
      } catch (IOException | RuntimeException e) {
        driver.close();
        throw e;
      }
      return driver;
    }
  }

  private static Consumer<List<Path>> podCheck(
      CsiSettings settings, @Nullable ControllerSettings kubernetes) {
    if (kubernetes == null) {
      return _ -> {};
    }
    DeletedPods deleted = new DeletedPods(kubernetes.api(), settings.nodeId());
    return targets -> deleted.requireNone(PodTargets.podUids(targets.stream()));
  }

  private synchronized void serve() throws IOException {
    String name = settings.driverName();
    NodeService node = new NodeService(settings.nodeId(), targets, client.volumes());
    sockets.serve(
        settings.csiSocket(),
        List.of(new IdentityService(name).bind(), volumes.bind(), node.bind()));
    sockets.serve(
        settings.registrationSocket(),
        List.of(new RegistrationService(name, settings.csiSocket()).bind()));
    control = ControlSocket.serve(settings.controlSocket(), client, this::handOver);
  }

  /** Runs the controller until this driver is replaced or closed. Called at most once. */
  public synchronized void startController(ControllerSettings kubernetes) {
    if (replaced.getCount() > 0) {
      controller =
          new KubernetesController(
                  kubernetes,
                  settings.driverName(),
                  settings.nodeId(),
                  client,
                  volumes,
                  this::podsOnDeadMounts)
              .start();
    }
  }

  /** Waits for a handover in progress, after which this driver cannot tell. */
  synchronized Set<String> podsOnDeadMounts() {
    return replaced.getCount() == 0
        ? Set.of()
        : new DeadMounts(settings.driverName(), targets).podUids();
  }

  public void addMetrics(MetricsPage page) {
    core.addMetrics(page);
  }

  private synchronized void handOver() {
    core.handOver();
    stopController();
    sockets.close();
    Objects.requireNonNull(control).stopListening();
    replaced.countDown();
  }

  private synchronized void stopController() {
    if (controller != null) {
      controller.close();
    }
  }

  /** Waits until another driver has taken over. This one must then be closed. */
  public void awaitReplaced() throws InterruptedException {
    replaced.await();
  }

  /** Mounts that stay in use are left to the next driver if a keeper runs, and end otherwise. */
  @Override
  public void close() {
    stopController();
    core.drain(DRAIN);
    sockets.close();
    core.close();
    // Last, because the next driver starts as soon as nothing serves it.
    ControlSocket last;
    synchronized (this) {
      last = control;
    }
    if (last != null) {
      last.close();
    }
  }
}
