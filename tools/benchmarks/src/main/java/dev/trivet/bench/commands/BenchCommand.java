package dev.trivet.bench.commands;

import picocli.CommandLine.Command;

@Command(
    name = "bench",
    description = "Benchmark a cluster or a file system.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      BenchKeysCommand.class,
      BenchWatchCommand.class,
      BenchLeasesCommand.class,
      BenchGrowCommand.class,
      BenchChurnCommand.class,
      BenchMountCommand.class,
      BenchSiteCommand.class,
      BenchAppsCommand.class,
      BenchS3Command.class
    })
public final class BenchCommand {}
