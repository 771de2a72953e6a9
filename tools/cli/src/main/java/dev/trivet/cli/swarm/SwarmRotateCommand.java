package dev.trivet.cli.swarm;

import dev.trivet.docker.http.Json;
import dev.trivet.installer.commands.CertificateRotation;
import dev.trivet.installer.deployment.SwarmSession;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "rotate-certs",
    description = "Give the nodes a new certificate and key, one node at a time.",
    footer = {
      "",
      "The CA stays the same, so clients and mounted volumes keep working.",
      "Example: trivet swarm rotate-certs --cert-name s3.example.com"
    })
final class SwarmRotateCommand extends SessionCommand {
  static final String CA_KEY = "The CA's private key (PEM), if you made the certificates yourself.";

  @Option(
      names = "--cert-name",
      paramLabel = "NAME",
      description = "Add a DNS name or address to the certificate.")
  private List<String> names = List.of();

  @Option(names = "--ca-key", paramLabel = "FILE", description = CA_KEY)
  private @Nullable Path caKey;

  @Override
  public Integer call() {
    try (SwarmSession session = open(/* isDryRun= */ false)) {
      Instant expiry = CertificateRotation.run(session, SwarmOptions.words(names), caKey);
      show(
          Json.object().put("certificate_expiry", expiry),
          List.of(expiry.toString()),
          () -> output.line("the new certificate is valid until " + expiry));
      return 0;
    }
  }
}
