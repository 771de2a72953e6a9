package dev.trivet.cli.swarm;

import dev.trivet.cli.backup.ServiceBackups;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.restore.Redeployment;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "redeploy",
    description =
        "Create the services, networks, configs and secrets of a backup that the swarm lacks.",
    footer = {
      "Restore the data first. The command names what is missing.",
      "Example: trivet swarm redeploy blog"
    })
final class SwarmRedeployCommand extends SessionCommand {
  @Parameters(
      paramLabel = "NAME",
      arity = "0..*",
      description = "Stacks or services (default: all).")
  private List<String> given = List.of();

  @Option(
      names = "--backup",
      paramLabel = "ID",
      description = "From this backup (default: the newest that has them).")
  private String backup = "";

  @Mixin private final Confirmation confirmation = new Confirmation();
  @Mixin private final SwarmRepository repository = new SwarmRepository();

  @Override
  public Integer call() {
    List<String> names = SwarmOptions.words(given);
    try (SwarmSession session = open(/* isDryRun= */ false);
        ClusterConnection cluster = ClusterConnection.loggedIn(session)) {
      ServiceBackups.Stacks stacks =
          repository.use(session, cluster, output, backups -> backups.stacks(backup, names));
      session.progress().say("use the backup " + stacks.id());
      List<String> created =
          new Redeployment(session.manager(), session.progress(), stacks.swarm())
              .run(names, stacks.unrestoredIn(cluster.client()), confirmation::require);
      show(
          Json.object().put("backup_id", stacks.id()).put("services", created),
          created,
          () ->
              output.line(
                  created.isEmpty()
                      ? "The swarm has all these services already."
                      : "Created %s. 'docker service ls' shows whether they run."
                          .formatted(String.join(", ", created))));
      return 0;
    }
  }
}
