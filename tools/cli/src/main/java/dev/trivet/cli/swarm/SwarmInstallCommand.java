package dev.trivet.cli.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.installer.commands.Installation;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.stack.StackFiles;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.proto.definitions.RecoveryFile;
import java.nio.file.Path;
import java.util.List;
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
final class SwarmInstallCommand extends SessionCommand {
  @Parameters(
      paramLabel = "SERVER",
      arity = "0..*",
      description =
          "A private IPv4 address, or a host name in the swarm. The first three get the nodes, and those"
              + " that are in no swarm are added (default: the swarm's servers, managers first).")
  private List<String> servers = List.of();

  @Mixin private final InstallOptions install = new InstallOptions();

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

  @Override
  public Integer call() {
    if (stackDirectory != null) {
      ContainerFiles.requirePersistent(stackDirectory);
    }
    Installation.Request request = install.request(servers, stackDirectory);
    try (SwarmSession session = open(isDryRun)) {
      new Installation(
              session,
              StackFiles.shipped(),
              request,
              install.s3Port(),
              RecoveryFile.getDefaultInstance())
          .run()
          .ifPresentOrElse(
              result -> print(result, Deployment.read(session.swarm()).s3Port()),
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
    show(json, result.endpoints(), () -> printNextSteps(result, usedS3Port));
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
        install.wantsFirewall()
            ? "  Open your services' public ports: docs/how-to/deploy-swarm.md#firewall"
            : "  Admit public clients to port 2379 or %d, if you have any: docs/how-to/deploy-swarm.md#firewall"
                .formatted(usedS3Port));
    output.line("  Check on the deployment with 'trivet swarm status'.");
  }
}
