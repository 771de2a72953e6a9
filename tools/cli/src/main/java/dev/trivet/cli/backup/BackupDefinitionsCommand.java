package dev.trivet.cli.backup;

import dev.trivet.backup.repository.Repository;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.output.Table;
import dev.trivet.installer.restore.SwarmSecrets;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.definitions.Definitions;
import dev.trivet.proto.definitions.DockerObject;
import dev.trivet.proto.definitions.SavedService;
import dev.trivet.proto.webhooks.ExportedWebhook;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "definitions",
    description = "List a backup's services, swarm secrets and webhooks.",
    footer = {
      "-o json prints the services' variables too. 'trivet swarm redeploy' creates the services.",
      "Example: trivet backup definitions --repo /mnt/backups --restore-webhooks"
    })
final class BackupDefinitionsCommand extends ClientAction {
  @Mixin private final RepositoryOptions repo = new RepositoryOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "ID",
      description = "An ID or its start. Default, or 'latest': the newest that has any.")
  private String id = "";

  @Option(names = "--restore-webhooks", description = "Set those that the cluster lacks.")
  private boolean restoresWebhooks;

  @Override
  protected void run() {
    Definitions definitions = repo.use(output, this::read);
    if (restoresWebhooks) {
      restore(definitions.getWebhooksList());
      return;
    }
    List<SavedService> services = definitions.getSwarm().getServicesList();
    output.show(
        () -> withoutSecrets(definitions),
        () ->
            Stream.concat(
                    services.stream().map(each -> each.getService().getName()),
                    definitions.getWebhooksList().stream().map(ExportedWebhook::getName))
                .toList(),
        () -> print(definitions));
    Set<String> secrets = SwarmSecrets.lackingIn(definitions.getSwarm());
    if (!secrets.isEmpty()) {
      output.hint(DefinitionsOption.describeLacking(secrets));
    }
  }

  private Definitions read(Repository repository) {
    BackupSummary backup =
        BackupFinder.ofOptionalCluster(repository, connection, id)
            .with(
                id,
                restoresWebhooks ? "webhooks" : "stacks or webhooks",
                each -> each.getWebhooks() > 0 || (!restoresWebhooks && each.getServices() > 0));
    repository.progress().note("backup " + backup.getId());
    return repository.openIndex(backup).definitions();
  }

  /** Only their names remain. */
  private static Definitions withoutSecrets(Definitions definitions) {
    Definitions.Builder shown = definitions.toBuilder();
    if (shown.hasSwarm()) {
      shown.getSwarmBuilder().getSecretsBuilderList().forEach(DockerObject.Builder::clearSpec);
    }
    return shown.build();
  }

  private void print(Definitions definitions) {
    Table table = new Table("KIND", "NAME", "STACK", "SECRETS");
    for (SavedService each : definitions.getSwarm().getServicesList()) {
      table.row(
          "service",
          each.getService().getName(),
          each.getStack(),
          String.join(",", each.getSecretsList()));
    }
    definitions
        .getSwarm()
        .getNetworksList()
        .forEach(n -> table.row("network", n.getName(), "", ""));
    definitions.getSwarm().getConfigsList().forEach(c -> table.row("config", c.getName(), "", ""));
    definitions.getSwarm().getSecretsList().forEach(s -> table.row("secret", s.getName(), "", ""));
    definitions.getWebhooksList().forEach(w -> table.row("webhook", w.getName(), "", ""));
    table.print(output);
  }

  private void restore(List<ExportedWebhook> webhooks) {
    SavedWebhooks.restore(
        client(),
        webhooks,
        output::hint,
        set -> output.result(set, set.getName(), "set webhook " + set.getName()));
  }
}
