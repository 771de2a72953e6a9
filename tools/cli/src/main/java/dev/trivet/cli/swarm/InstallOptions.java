package dev.trivet.cli.swarm;

import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.client.ByteSize;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.commands.Installation;
import dev.trivet.installer.deployment.DataDirectory;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of the commands that install Trivet. */
final class InstallOptions implements CommandScoped {
  private static final long MIN_NODE_MEMORY_BYTES = 512L << 20;

  @Option(names = "--image", paramLabel = "IMAGE", description = SwarmUpgradeCommand.IMAGE)
  private String image = "";

  @Option(names = "--insecure", description = "Deploy without TLS and authentication.")
  private boolean isInsecure;

  @Option(
      names = "--firewall",
      description =
          "First close each server's public interfaces to all new connections but ssh, also those"
              + " to its other services. The rules survive a reboot, and servers that are added later get them too.")
  private boolean wantsFirewall;

  @Option(
      names = "--data-dir",
      paramLabel = "DIR",
      description = "The mount point of each server's data disk.")
  private @Nullable String dataDisk;

  @Option(
      names = "--cert-name",
      paramLabel = "NAME",
      description = "Another DNS name or address for the nodes' certificate.")
  private List<String> certificateNames = List.of();

  @Option(
      names = "--node-memory",
      paramLabel = "BYTES",
      description = "Each node's memory limit, at least 512m (default: that of stack.yml).")
  private String nodeMemory = "";

  @Option(
      names = "--s3-port",
      paramLabel = "PORT",
      description = "Each server's port for S3 (default: 9000).")
  private int s3Port;

  Installation.Request request(List<String> servers, @Nullable Path stackDirectory) {
    long memory = nodeMemory.isBlank() ? 0 : ByteSize.parse(nodeMemory);
    if (!nodeMemory.isBlank() && memory < MIN_NODE_MEMORY_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--node-memory is " + nodeMemory + "; it must be at least 512m");
    }
    return new Installation.Request(
        SwarmOptions.words(servers),
        image,
        isInsecure,
        SwarmOptions.words(certificateNames),
        memory,
        stackDirectory,
        wantsFirewall,
        dataDisk == null ? "" : new DataDirectory(dataDisk, 1).disk());
  }

  /** 0 for the default. */
  int s3Port() {
    return s3Port;
  }

  boolean wantsFirewall() {
    return wantsFirewall;
  }
}
