package dev.trivet.bench.commands;

import dev.trivet.bench.GrowBench;
import dev.trivet.bench.GrowLoad;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "grow",
    description =
        "Write many keys in random order, and measure one client's gets and puts at each power of ten.",
    footer = "Example: trivet bench grow --keys 100000")
final class BenchGrowCommand implements Callable<Integer> {
  @Mixin private final BenchOptions options = new BenchOptions();

  @Option(
      names = "--keys",
      paramLabel = "N",
      defaultValue = "1000000",
      description = "Final number of keys (default: ${DEFAULT-VALUE}).")
  private int keys;

  @Option(
      names = "--writers",
      paramLabel = "N",
      defaultValue = "256",
      description = "Requests in flight while loading (default: ${DEFAULT-VALUE}).")
  private int writers;

  @Option(
      names = "--puts-per-request",
      paramLabel = "N",
      defaultValue = "1",
      description =
          "Puts per request while loading; more than one uses a transaction (default: ${DEFAULT-VALUE}).")
  private int putsPerRequest;

  @Option(
      names = "--value-size",
      paramLabel = "BYTES",
      defaultValue = "256",
      description = "Bytes per value (default: ${DEFAULT-VALUE}).")
  private int valueSize;

  @Override
  public Integer call() throws InterruptedException {
    GrowBench.run(
        new GrowLoad(
            options.endpoints(),
            options.connections(),
            keys,
            writers,
            putsPerRequest,
            valueSize,
            options.timing()),
        options.access(),
        options::show);
    return 0;
  }
}
