package dev.trivet.bench.commands;

import dev.trivet.bench.WatchBench;
import dev.trivet.bench.WatchLoad;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "watch",
    description = "Measure event delivery to many watchers. Writes the key bench/watched.",
    footer = "Example: trivet bench watch --watchers 1000")
final class BenchWatchCommand implements Callable<Integer> {
  @Mixin private final BenchOptions options = new BenchOptions();

  @Option(
      names = "--watchers",
      paramLabel = "N",
      defaultValue = "1000",
      description = "Number of watchers (default: ${DEFAULT-VALUE}).")
  private int watchers;

  @Option(
      names = "--streams",
      paramLabel = "N",
      defaultValue = "1",
      description = "Watch streams per connection (default: ${DEFAULT-VALUE}).")
  private int streams;

  @Option(
      names = "--puts-at-once",
      paramLabel = "N",
      defaultValue = "1",
      description = "Puts in flight (default: ${DEFAULT-VALUE}).")
  private int putsAtOnce;

  @Option(
      names = "--rate",
      paramLabel = "N",
      defaultValue = "0",
      description = "Puts per second; 0 means unlimited (default: ${DEFAULT-VALUE}).")
  private int putsPerSecond;

  @Option(
      names = "--value-size",
      paramLabel = "BYTES",
      defaultValue = "256",
      description = "Bytes per value (default: ${DEFAULT-VALUE}).")
  private int valueSize;

  @Override
  public Integer call() throws InterruptedException {
    options.show(
        WatchBench.run(
            new WatchLoad(
                options.endpoints(),
                options.connections(),
                streams,
                watchers,
                putsAtOnce,
                putsPerSecond,
                valueSize,
                options.timing()),
            options.access()));
    return 0;
  }
}
