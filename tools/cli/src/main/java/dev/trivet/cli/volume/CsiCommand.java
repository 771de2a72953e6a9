package dev.trivet.cli.volume;

import dev.trivet.cli.options.ClientCall;
import dev.trivet.client.TrivetClient;
import dev.trivet.driver.csi.CsiDriver;
import dev.trivet.driver.csi.CsiSettings;
import dev.trivet.driver.csi.controller.ControllerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "csi",
    description = "Run the CSI driver for Kubernetes on this server. Needs root.",
    footer = {
      "The Helm chart runs this command. It registers with kubelet, and takes over the mounts of a",
      "running driver, which then exits with code 75.",
      "Example: trivet csi --node-id server1 --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379"
    })
public final class CsiCommand extends ClientCall {
  /** The image's entry point waits after this exit code. */
  private static final int REPLACED = 75;

  enum ControllerScope {
    NONE,
    PODS,
    ALL
  }

  @Mixin private final MetricsOption metrics = new MetricsOption();

  @Option(
      names = "--node-id",
      required = true,
      paramLabel = "NAME",
      description = "The name of this server's Node in Kubernetes.")
  private String nodeId = "";

  @Option(
      names = "--driver-name",
      defaultValue = "csi.trivet.dev",
      paramLabel = "NAME",
      description = "The provisioner that StorageClasses name (default: ${DEFAULT-VALUE}).")
  private String driverName = "";

  @Option(
      names = "--kubelet-dir",
      defaultValue = "/var/lib/kubelet",
      paramLabel = "DIR",
      description = "Kubelet's root directory (default: ${DEFAULT-VALUE}).")
  private Path kubeletDirectory = Path.of("");

  @Option(
      names = "--state-dir",
      defaultValue = "/run/trivet-csi",
      paramLabel = "DIR",
      description = "Shared with the keeper and the next driver (default: ${DEFAULT-VALUE}).")
  private Path stateDirectory = Path.of("");

  @Option(
      names = "--controller",
      defaultValue = "none",
      paramLabel = "SCOPE",
      description =
          "What to do through the Kubernetes API: none, pods (replace those that have lost their"
              + " volume), or all (also create, expand and delete volumes) (default: ${DEFAULT-VALUE}).")
  private ControllerScope controller = ControllerScope.NONE;

  @Option(names = "--no-failover", description = "Leave the pods of a lost server to Kubernetes.")
  private boolean skipsFailover;

  @Option(
      names = "--standby",
      description = "If a driver is running, exit with code 75 instead of taking over.")
  private boolean isStandby;

  @Override
  public Integer call() throws IOException {
    // All settings are checked before a working driver is replaced.
    CsiSettings settings = new CsiSettings(driverName, nodeId, kubeletDirectory, stateDirectory);
    metrics.validate();
    ControllerSettings kubernetes =
        controller == ControllerScope.NONE
            ? null
            : ControllerSettings.ofPod(controller == ControllerScope.ALL, !skipsFailover);
    CountDownLatch closed = new CountDownLatch(1);
    try (TrivetClient client = connection.connect();
        CsiDriver driver = CsiDriver.start(settings, client, kubernetes, !isStandby)) {
      if (driver == null) {
        return REPLACED;
      }
      Thread serving = Thread.currentThread();
      Runtime.getRuntime()
          .addShutdownHook(new Thread(() -> VolumePluginCommand.stop(serving, closed), "csi-stop"));
      if (kubernetes != null) {
        driver.startController(kubernetes);
      }
      // The port opens last, so it can serve as the readiness probe.
      try (MetricsOption.Endpoint endpoint = metrics.startWhenFree()) {
        endpoint.add(driver::addMetrics);
        output.place("serving volumes at ", settings.csiSocket());
        driver.awaitReplaced();
      }
      return REPLACED;
    } catch (InterruptedException _) {
      return 0; // A requested stop. The driver is closed by now.
    } finally {
      closed.countDown();
    }
  }
}
