package dev.trivet.cli.swarm;

import picocli.CommandLine.Command;

/** {@code trivet swarm}. */
@Command(
    name = "swarm",
    description = "Install and operate Trivet on a Docker swarm.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      SwarmInstallCommand.class,
      SwarmStatusCommand.class,
      SwarmLoginCommand.class,
      SwarmAdoptCommand.class,
      SwarmDrillCommand.class,
      SwarmUpgradeCommand.class,
      RepositoryServiceCommand.Backup.class,
      SwarmRestoreCommand.class,
      SwarmRedeployCommand.class,
      SwarmRebuildCommand.class,
      RepositoryServiceCommand.Standby.class,
      SwarmMaintenanceCommand.class,
      SwarmMoveDataCommand.class,
      SwarmAddNodeCommand.class,
      SwarmReplaceCommand.class,
      SwarmRotateCommand.class,
      SwarmUninstallCommand.class
    },
    footer = "Each command can be interrupted and run again, on any manager.")
public final class SwarmCommand {}
