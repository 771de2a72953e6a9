package dev.trivet.bench.commands;

import dev.trivet.bench.LeaseBench;
import dev.trivet.bench.LeaseLoad;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "lease",
    description = "Measure lease renewals.",
    footer = "Example: trivet bench lease --leases 1000")
final class BenchLeasesCommand implements Callable<Integer> {
  @Mixin private final BenchOptions options = new BenchOptions();

  @Option(
      names = "--leases",
      paramLabel = "N",
      defaultValue = "1000",
      description = "Number of leases (default: ${DEFAULT-VALUE}).")
  private int leases;

  @Option(
      names = "--rate",
      paramLabel = "N",
      defaultValue = "0",
      description = "Renewals per second; 0 means unlimited (default: ${DEFAULT-VALUE}).")
  private int perSecond;

  @Override
  public Integer call() throws InterruptedException {
    options.show(
        LeaseBench.run(
            new LeaseLoad(
                options.endpoints(), options.connections(), leases, perSecond, options.timing()),
            options.access()));
    return 0;
  }
}
