package dev.trivet.cli.swarm;

import dev.trivet.cli.options.LoginOptions;
import dev.trivet.cli.output.Output;
import dev.trivet.client.ByteSize;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.swarm.Installation;
import dev.trivet.swarm.Session;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.internal.DataDirectory;
import dev.trivet.swarm.internal.Deployment;
import dev.trivet.swarm.stack.StackFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "install",
    description = "Deploy three nodes and the volume driver, with TLS and authentication.",
    footer = {
      "",
      "Checks the servers, creates or extends the swarm, copies the image, creates the secrets,"
          + " certificates and users, waits until all is healthy, and writes a client configuration."
          + " On a swarm that has Trivet, it adds only what is missing.",
      "Example: trivet swarm install 10.0.0.1 10.0.0.2 10.0.0.3"
    })
final class SwarmInstallCommand implements Callable<Integer> {
  private static final long MIN_NODE_MEMORY_BYTES = 512L << 20;

  @Parameters(
      paramLabel = "SERVER",
      arity = "0..*",
      description =
          "A private IPv4 address, or a host name in the swarm. The first three get the nodes, and those"
              + " that are in no swarm are added (default: the swarm's servers, managers first).")
  private List<String> servers = List.of();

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

  @Option(
      names = "--stack-dir",
      paramLabel = "DIR",
      description =
          "Also write the stack files and their variables to this directory, even in a dry run.")
  private @Nullable Path stackDirectory;

  @Option(
      names = "--dry-run",
      description = "Check the servers and print the changes without making them.")
  private boolean isDryRun;

  @Mixin private final SwarmOptions swarm = new SwarmOptions();
  @Mixin private final LoginOptions login = new LoginOptions();
  @Mixin private final Output output = new Output();

  @Override
  public Integer call() {
    long memory = nodeMemory.isBlank() ? 0 : ByteSize.parse(nodeMemory);
    if (!nodeMemory.isBlank() && memory < MIN_NODE_MEMORY_BYTES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--node-memory is " + nodeMemory + "; it must be at least 512m");
    }
    if (stackDirectory != null) {
      ContainerFiles.requirePersistent(stackDirectory);
    }
    Installation.Request request =
        new Installation.Request(
            SwarmOptions.words(servers),
            image,
            isInsecure,
            SwarmOptions.words(certificateNames),
            memory,
            stackDirectory,
            wantsFirewall,
            dataDisk == null ? "" : new DataDirectory(dataDisk, 1).disk());
    try (Session session = swarm.open(output, login, isDryRun)) {
      new Installation(session, StackFiles.shipped(), request, s3Port)
          .run()
          .ifPresentOrElse(
              result -> print(result, Deployment.read(session.internal().swarm()).s3Port()),
              () -> output.done("dry run: nothing was changed"));
      return 0;
    }
  }

  private void print(Installation.Result result, int usedS3Port) {
    if (ContainerFiles.isEphemeral(result.settings())) {
      output.hint(
          "warning: %s is removed with this container; mount its directory and run the command again"
              .formatted(result.settings()));
    }
    Json json =
        Json.object()
            .put("endpoints", result.endpoints())
            .put("tls", result.hasTls())
            .put("authentication", result.hasAuthentication())
            .put("settings", result.settings());
    if (result.s3() != null) {
      json.put("s3_variables", result.s3());
    }
    output.show(
        () -> SwarmOptions.message(json),
        result::endpoints,
        () -> printNextSteps(result, usedS3Port));
  }

  private void printNextSteps(Installation.Result result, int usedS3Port) {
    output.line("Trivet is ready.");
    output.line("");
    output.line("  Endpoints  " + String.join(",", result.endpoints()));
    output.line(
        "  Console    %s://%s/ui/"
            .formatted(result.hasTls() ? "https" : "http", result.endpoints().getFirst()));
    output.line(
        "  Settings   "
            + result.settings()
            + (result.hasAuthentication() ? ", with the password in the same directory" : ""));
    if (result.s3() != null) {
      output.line("  S3 key     " + result.s3());
    }
    if (!result.hasTls() || !result.hasAuthentication()) {
      output.line("");
      output.line(
          result.hasAuthentication()
              ? "Warning: TLS is off, so passwords and data travel in clear text."
              : "Warning: authentication is off, so anyone who can reach the ports can read and write everything.");
    }
    output.line("");
    output.line("Next:");
    output.line(
        "  Give a volume 'driver: trivet' in a stack file, as deploy/examples/postgres.yml does.");
    output.line(
        wantsFirewall
            ? "  Open your services' public ports: docs/how-to/deploy-swarm.md#firewall"
            : "  Keep ports 2379 to 2381 and %d closed on public addresses: docs/how-to/deploy-swarm.md#firewall"
                .formatted(usedS3Port));
    output.line("  Check on the deployment with 'trivet swarm status'.");
  }
}
