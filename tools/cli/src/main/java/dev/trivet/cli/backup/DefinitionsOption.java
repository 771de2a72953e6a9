package dev.trivet.cli.backup;

import dev.trivet.backup.repository.Progress;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.cli.settings.CommandScoped;
import dev.trivet.client.TrivetClient;
import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.restore.SwarmDefinitions;
import dev.trivet.installer.restore.SwarmSecrets;
import dev.trivet.proto.definitions.Definitions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Option;

/** The option {@code --stacks-from}, and what a backup holds besides the cluster's data. */
final class DefinitionsOption implements CommandScoped {
  /** Set by the {@code trivet} command that the installer puts on a swarm's managers. */
  private static final String WRAPPED = "trivet.image";

  @Option(
      names = "--stacks-from",
      paramLabel = "URL",
      description = "Save this Docker daemon's stacks, or 'none'.")
  private String daemon = "";

  private final SwarmSecrets secrets = new SwarmSecrets();

  /** Rejects a malformed value before any work. */
  void check() {
    var _ = address();
  }

  private Optional<DaemonAddress> address() {
    String url = daemon.strip();
    if (url.isEmpty() && System.getProperty(WRAPPED) != null) {
      url = System.getenv().getOrDefault("DOCKER_HOST", "");
      return url.isBlank() || url.matches("(unix|ssh)://.+")
          ? Optional.of(DaemonAddress.parse(url.isBlank() ? "unix:///var/run/docker.sock" : url))
          : Optional.empty();
    }
    return url.matches("(?i)|none") ? Optional.empty() : Optional.of(DaemonAddress.parse(url));
  }

  /** Variables and URLs often have passwords, so only an encrypted repository gets them. */
  Definitions read(TrivetClient client, List<String> endpoints, Repository repository) {
    Progress progress = repository.progress();
    Definitions.Builder definitions =
        Definitions.newBuilder().addAllWebhooks(BackupCalls.retrying(client.webhooks()::export));
    address().ifPresent(url -> addSwarm(definitions, url, endpoints, progress));
    if (!repository.isEncrypted()) {
      if (definitions.getWebhooksCount() + definitions.getSwarm().getServicesCount() > 0) {
        progress.note("the repository has no key, so it gets no stacks and no webhooks");
      }
      return Definitions.newBuilder()
          .setLacksStacks(
              definitions.getLacksStacks() || definitions.getSwarm().getServicesCount() > 0)
          .build();
    }
    if (definitions.hasSwarm()) {
      addSecrets(definitions, address().orElseThrow(), progress);
    }
    return definitions.build();
  }

  /** Stacks without their secrets cannot be deployed, so a failure is a finding. */
  private void addSecrets(Definitions.Builder definitions, DaemonAddress url, Progress progress) {
    try {
      definitions.getSwarmBuilder().addAllSecrets(secrets.read(url, definitions.getSwarm()));
    } catch (TrivetException e) {
      progress.note("warning: cannot read the swarm's secrets: " + e.getMessage());
      definitions.setLacksStacks(true);
    }
    Set<String> lacking = SwarmSecrets.lackingIn(definitions.getSwarm());
    if (!lacking.isEmpty()) {
      progress.note(describeLacking(lacking));
    }
  }

  static String describeLacking(Set<String> secrets) {
    return "the backup lacks these swarm secrets, so keep them elsewhere: "
        + String.join(", ", secrets);
  }

  /** The data is saved also when the swarm has no leader. */
  private void addSwarm(
      Definitions.Builder definitions,
      DaemonAddress url,
      List<String> endpoints,
      Progress progress) {
    try (Daemon manager = new Daemon(url)) {
      if (!daemon.isBlank() || SwarmDefinitions.manages(manager, endpoints)) {
        definitions.setSwarm(
            SwarmDefinitions.read(manager, text -> progress.note("warning: " + text)));
      }
    } catch (TrivetException e) {
      progress.note("warning: the backup lacks the stacks: " + e.getMessage());
      definitions.setLacksStacks(true);
    }
  }
}
