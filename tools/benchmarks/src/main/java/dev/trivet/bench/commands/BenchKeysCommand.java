package dev.trivet.bench.commands;

import dev.trivet.bench.KeyBench;
import dev.trivet.bench.KeyLoad;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "kv",
    description = "Measure puts or linearizable gets. Writes keys under bench/.",
    footer = "Example: trivet bench kv --op put --clients 64")
final class BenchKeysCommand implements Callable<Integer> {
  @Mixin private final BenchOptions options = new BenchOptions();

  @Option(
      names = "--op",
      paramLabel = "OPERATION",
      defaultValue = "put",
      description = "Operation: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE}).")
  private KeyLoad.Op op = KeyLoad.Op.PUT;

  @Option(
      names = "--clients",
      paramLabel = "N",
      defaultValue = "64",
      description = "Requests in flight (default: ${DEFAULT-VALUE}).")
  private int clients;

  @Option(
      names = "--value-size",
      paramLabel = "BYTES",
      defaultValue = "256",
      description = "Bytes per value (default: ${DEFAULT-VALUE}).")
  private int valueSize;

  @Option(
      names = "--keys",
      paramLabel = "N",
      defaultValue = "10000",
      description = "Number of distinct keys (default: ${DEFAULT-VALUE}).")
  private int keys;

  @Override
  public Integer call() throws InterruptedException {
    options.show(
        KeyBench.run(
            new KeyLoad(
                options.endpoints(),
                options.connections(),
                op,
                clients,
                valueSize,
                keys,
                options.timing()),
            options.access()));
    return 0;
  }
}
