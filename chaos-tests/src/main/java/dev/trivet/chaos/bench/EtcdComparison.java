package dev.trivet.chaos.bench;

import dev.trivet.bench.LeaderOnly;
import dev.trivet.bench.LoadReport;
import dev.trivet.bench.Timing;
import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.ProgramFailures;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.DirectNodes;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Software;
import dev.trivet.chaos.environment.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Measures three Trivet nodes and three members of the installed etcd alternately. */
@Command(
    name = "trivet chaos compare-etcd",
    mixinStandardHelpOptions = true,
    description = "Measure Trivet and etcd in turn, three nodes each, and print a table.",
    footer = {
      "",
      "Give it a quiet machine. Exit code 1 when a request failed: the table is printed all the"
          + " same."
    })
public final class EtcdComparison implements Callable<Integer> {
  private static final int SIZE = 3;
  private static final int FAILED = 1;
  private static final Duration READY = Duration.ofMinutes(2);

  /**
   * The client counts for the warm-up. Work that a lone put does by itself is shared under
   * concurrency, and would then run too seldom to be fully compiled.
   */
  private static final List<Integer> WARMING_CLIENTS = List.of(64, 1);

  @Option(
      names = "--loads",
      split = ",",
      paramLabel = "NAME,...",
      description = "put, get, watch, lease (${DEFAULT-VALUE}).")
  private List<Task.Load> loads = List.of(Task.Load.values());

  @Option(
      names = "--clients",
      split = ",",
      paramLabel = "COUNT,...",
      description = "Of puts and gets (${DEFAULT-VALUE}); watchers and leases are 1,000.")
  private List<Integer> clients = List.of(1, 16, 64, 256, 1_000);

  @Option(
      names = "--rounds",
      paramLabel = "COUNT",
      description = "Runs of each load on each system; medians are printed (${DEFAULT-VALUE}).")
  private int rounds = 3;

  @Option(
      names = "--seconds",
      paramLabel = "SECONDS",
      description = "Of each run, counted after one that is not (${DEFAULT-VALUE}).")
  private int seconds = 4;

  @Option(
      names = "--warm",
      paramLabel = "SECONDS",
      description =
          "Of each load on each system before the first run; puts and gets by 64 clients, then one"
              + " (${DEFAULT-VALUE}).")
  private int warmSeconds = 40;

  @Option(names = "--leader-only", description = "Talk to the leaders alone.")
  private boolean isLeaderOnly;

  @Option(
      names = "--work-dir",
      paramLabel = "DIR",
      description = "Where the nodes' data goes; must not exist (${DEFAULT-VALUE}).")
  private Path directory = Path.of("beside-data");

  @Spec private CommandSpec spec = CommandSpec.create();

  public static void main(String[] arguments) {
    Descendants.endWithThisProcess();
    System.exit(commandLine().execute(arguments));
  }

  static CommandLine commandLine() {
    return new CommandLine(new EtcdComparison())
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setExecutionExceptionHandler(new ProgramFailures());
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (Files.exists(directory)) {
      throw new IllegalArgumentException(directory + " already exists; choose another --work-dir");
    }
    String obstacle = Software.ETCD.obstacle();
    if (!obstacle.isEmpty()) {
      throw new IllegalStateException("there is no etcd to compare with: " + obstacle);
    }
    Comparison comparison = new Comparison();
    try (DirectNodes etcd = DirectNodes.bare(Software.ETCD, directory.resolve("etcd"), SIZE);
        DirectNodes ours = DirectNodes.bare(Software.TRIVET, directory.resolve("trivet"), SIZE)) {
      Map<Software, DirectNodes> both =
          new EnumMap<>(Map.of(Software.ETCD, etcd, Software.TRIVET, ours));
      for (DirectNodes nodes : both.values()) {
        start(nodes);
      }
      warm(both.values());
      for (int round = 1; round <= rounds; round++) {
        System.err.println("round " + round);
        measure(both, comparison);
      }
    }
    comparison.table().forEach(spec.commandLine().getOut()::println);
    return comparison.errors() == 0 ? 0 : FAILED;
  }

  private static void start(DirectNodes plain) throws IOException, InterruptedException {
    for (LocalNode node : plain.nodes()) {
      node.start();
    }
    for (LocalNode node : plain.nodes()) {
      Waiting.until(node.name() + " serves", READY, node::isReady);
    }
  }

  private void warm(Collection<DirectNodes> both) throws InterruptedException {
    if (warmSeconds == 0) {
      return;
    }
    for (Task task : tasks(WARMING_CLIENTS)) {
      for (DirectNodes nodes : both) {
        var _ = run(task, nodes, warmSeconds);
      }
    }
  }

  /** Each load once on each system. */
  private void measure(Map<Software, DirectNodes> both, Comparison comparison)
      throws InterruptedException {
    for (Task task : tasks(clients)) {
      for (Map.Entry<Software, DirectNodes> one : both.entrySet()) {
        LoadReport report = run(task, one.getValue(), seconds);
        comparison.add(task, one.getKey(), report);
        System.err.printf(
            "%s by %s, %s: %,.0f per second, %d failed %s%n",
            task.load(),
            task.describeClients(),
            one.getKey(),
            report.perSecond(),
            report.errors(),
            report.firstError());
      }
    }
  }

  private List<Task> tasks(List<Integer> counts) {
    return loads.stream()
        .flatMap(load -> load.tasks(counts))
        .filter(task -> !isLeaderOnly || task.target() != Task.Target.FOLLOWER)
        .toList();
  }

  private LoadReport run(Task task, DirectNodes plain, int counted) throws InterruptedException {
    List<String> all = plain.nodes().stream().map(LocalNode::endpoint).toList();
    // Leaders may have changed since the last run.
    String leader = LeaderOnly.of(all, one -> Clusters.connect(List.of(one)));
    List<String> endpoints =
        (isLeaderOnly ? Task.Target.LEADER : task.target()).select(all, leader);
    List<Long> pids = plain.nodes().stream().map(LocalNode::pid).toList();
    return task.run(
        endpoints, new Timing(Duration.ofSeconds(1), Duration.ofSeconds(counted), pids));
  }
}
