package dev.trivet.cli.volume;

import dev.trivet.cli.options.ClientCall;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.mount.VolumeMount;
import dev.trivet.mount.WriteBudget;
import dev.trivet.mount.kernel.MountOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "mount",
    description = "Mount a volume, and serve it until it is unmounted or interrupted. Needs root.",
    footer = "Example: trivet mount --create data /mnt/data")
public final class MountCommand extends ClientCall {
  /** Outlasts the lease of a mount that has died, and the replay of its journal. */
  private static final Duration LEASE_WAIT = Duration.ofSeconds(20);

  private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

  @Mixin private final MetricsOption metrics = new MetricsOption();

  @Parameters(
      paramLabel = "VOLUME",
      index = "0",
      description = "The volume, or VOLUME@NAME for a snapshot, which is mounted read-only.")
  private String volume = "";

  @Parameters(paramLabel = "DIRECTORY", index = "1", description = "The mount point.")
  private Path directory = Path.of("");

  @Option(names = "--create", description = "Create the volume if it does not exist.")
  private boolean mayCreate;

  @Option(names = "--read-only", description = "Reject all changes with EROFS.")
  private boolean isReadOnly;

  @Option(
      names = "--suid",
      description =
          "Honor set-user-ID bits, set-group-ID bits and file capabilities. Anyone who may write to the volume can then become root on this machine.")
  private boolean allowsSuid;

  @Option(names = "--nonempty", description = "Mount even if that hides files or another volume.")
  private boolean mayHide;

  private volatile boolean hasFailed;

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (MetricsOption.Endpoint endpoint = metrics.start();
        TrivetClient client = connection.connect()) {
      if (!mayHide) {
        requireVacant();
      }
      volume = SnapshotArgument.resolve(volume, client, output);
      if (mayCreate) {
        var _ = client.volumes().create(volume, 0, true);
      }
      VolumeMount mount = openWhenFree(client);
      endpoint.add(mount::addMetrics);
      Runtime.getRuntime()
          .addShutdownHook(
              Thread.ofPlatform()
                  .name("unmount-at-exit")
                  .unstarted(() -> {
                    mount.close();
                    if (!hasFailed) {
                      // A mount that was signalled to stop and did so has not failed, whatever
                      // the signal was.
                      Runtime.getRuntime().halt(exitCode(mount));
                    }
                  }));
      try {
        output.place("mounted " + volume + " at ", directory);
      } catch (TrivetException e) {
        hasFailed = true;
        mount.close();
        throw e;
      }
      mount.awaitEnd();
      return exitCode(mount);
    }
  }

  private void requireVacant() throws IOException {
    if (VolumeMount.wouldHideFiles(directory)) {
      throw new CommandFailure(
          ErrorCode.DIRECTORY_NOT_EMPTY.exception(
              directory + " has files or another volume, which the mount would hide"),
          "move the files away or unmount the volume; --nonempty mounts over them");
    }
  }

  private VolumeMount openWhenFree(TrivetClient client) throws InterruptedException {
    long end = System.nanoTime() + LEASE_WAIT.toNanos();
    for (boolean isFirst = true; ; isFirst = false) {
      try {
        return VolumeMount.openInProcess(
            client,
            volume,
            directory,
            holder(),
            WriteBudget.ofHeap(),
            new MountOptions(isReadOnly, allowsSuid));
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.VOLUME_IN_USE) {
          throw e;
        }
        if (System.nanoTime() - end >= 0) {
          // The cluster's text suggests that waiting would help.
          throw ErrorCode.VOLUME_IN_USE.exception(
              String.valueOf(e.getMessage())
                  .replaceFirst(
                      "whose session ends in -?\\d+ ms unless renewed", "which still holds it"),
              e);
        }
        if (isFirst) {
          output.hint(
              "volume %s is in use; waiting up to %d s in case its holder has died"
                  .formatted(volume, LEASE_WAIT.toSeconds()));
        }
        Thread.sleep(RETRY_PAUSE);
      }
    }
  }

  private static int exitCode(VolumeMount mount) {
    if (mount.isFenced()) {
      return ErrorCode.SESSION_EXPIRED.exitCode();
    }
    return mount.hasLostWrites() ? ErrorCode.DATA_LOST.exitCode() : 0;
  }

  private static String holder() {
    String process = "process " + ProcessHandle.current().pid();
    try {
      return InetAddress.getLocalHost().getHostName() + ", " + process;
    } catch (UnknownHostException _) {
      return process;
    }
  }
}
