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
      SwarmBackupCommand.class,
      SwarmSnapshotCommand.class,
      SwarmCloneCommand.class,
      SwarmRestoreCommand.class,
      SwarmRedeployCommand.class,
      SwarmRebuildCommand.class,
      SwarmStandbyCommand.class,
      SwarmMaintenanceCommand.class,
      SwarmMoveDataCommand.class,
      SwarmAddNodeCommand.class,
      SwarmReplaceCommand.class,
      SwarmRotateCommand.class,
      SwarmPasswdCommand.class,
      SwarmUninstallCommand.class
    },
    footer = "Each command can be interrupted and run again, on any manager.")
public final class SwarmCommand {}
