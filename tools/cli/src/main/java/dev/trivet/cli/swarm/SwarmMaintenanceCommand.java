package dev.trivet.cli.swarm;

import dev.trivet.installer.commands.Maintenance;
import dev.trivet.installer.deployment.SwarmSession;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "maintenance",
    description = "Take a server out of service for a reboot or repair, and bring it back.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {SwarmMaintenanceCommand.Start.class, SwarmMaintenanceCommand.End.class})
final class SwarmMaintenanceCommand {
  private static final String SERVER = "The server's address, or its host name in the swarm.";

  @Command(
      name = "start",
      description = "Check that a server may go down, and move leadership and services away.",
      footer = {
        "",
        "Exits with 7 if the other servers cannot do without it.",
        "Example: trivet swarm maintenance start 10.0.0.2"
      })
  static final class Start extends SessionCommand {
    @Parameters(paramLabel = "SERVER", description = SERVER)
    private String server = "";

    @Option(names = "--dry-run", description = "Only check, and move nothing.")
    private boolean isDryRun;

    @Override
    public Integer call() {
      try (SwarmSession session = open(isDryRun)) {
        Maintenance maintenance = new Maintenance(session, server);
        maintenance.start();
        output.done(
            isDryRun
                ? "dry run: the other servers can do without " + maintenance.server()
                : maintenance.server() + " may go down now");
        return 0;
      }
    }
  }

  @Command(
      name = "end",
      description = "Bring a server back, and wait until the cluster is healthy.",
      footer = "Example: trivet swarm maintenance end 10.0.0.2")
  static final class End extends SessionCommand {
    @Parameters(paramLabel = "SERVER", description = SERVER)
    private String server = "";

    @Override
    public Integer call() {
      try (SwarmSession session = open(/* isDryRun= */ false)) {
        Maintenance maintenance = new Maintenance(session, server);
        maintenance.end();
        output.done(maintenance.server() + " is back, and the cluster is healthy");
        return 0;
      }
    }
  }
}
