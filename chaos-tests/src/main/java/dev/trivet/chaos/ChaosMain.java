package dev.trivet.chaos;

import dev.trivet.chaos.control.Descendants;
import dev.trivet.common.CheckedJvms;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The entry point of {@code trivet chaos SUBCOMMAND}. Options alone mean {@code run}. */
public final class ChaosMain {
  private static final int USAGE_ERROR = 2;

  /** Set in a process that runs inside the test network. */
  private static final String INSIDE = "trivet.chaos.inside";

  private static final String STALE_READS = "stale-reads";

  /**
   * @param names the name, then its aliases
   * @param mainClass by name, because a distribution leaves out the classes that inject bugs
   */
  private record Subcommand(String names, String mainClass, String arguments, String summary) {
    List<String> spellings() {
      return List.of(names.split(" ", -1));
    }

    /** Runs of {@link Chaos} enable assertions themselves, and measurements have none. */
    boolean needsAssertions() {
      return mainClass.matches("(scenario|endurance)\\..*|scaleout\\.ScaleOut");
    }
  }

  private static final List<Subcommand> SUBCOMMANDS =
      List.of(
          new Subcommand(
              "run", "Chaos", "[OPTIONS]", "inject faults under load and check the histories"),
          new Subcommand(
              "soak long",
              "LongRun",
              "[OPTIONS]",
              "repeat runs until every fault has come with several seeds"),
          new Subcommand(
              "io-faults nth",
              "nth.FailNth",
              "[OPTIONS]",
              "fail each disk operation of a node, one after the other"),
          new Subcommand(
              "mutants planted",
              "planted.Planted",
              "[NAME...]",
              "inject known bugs and check that runs find them"),
          new Subcommand(
              "rounds",
              "Rounds",
              "KIND ROUNDS SEED DIR",
              "repeat faults under writes; KIND is kill, power, databases or journal"),
          new Subcommand(
              "lost-disks disks",
              "scenario.LostDisks",
              "ROUNDS DIR",
              "wipe disks and replace the members"),
          new Subcommand(
              "former-leader",
              "scenario.FormerLeader",
              "DIR",
              "change the members while a former leader is down"),
          new Subcommand(
              STALE_READS + " stale",
              "scenario.StaleReads",
              "ROUNDS DIR",
              "read from a deposed leader; needs root"),
          new Subcommand(
              "lone-disk",
              "scenario.LoneDisk",
              "ROUNDS DIR",
              "check that a write on one disk is not acknowledged"),
          new Subcommand(
              "scale-out",
              "scaleout.ScaleOut",
              "DISK_MIB DIR",
              "fill, add, drain and destroy nodes under load; needs root"),
          new Subcommand(
              "capacity",
              "scaleout.CapacityBench",
              "DISK_MIB DIR",
              "measure capacity and moves at 3, 4 and 6 nodes; needs root"),
          new Subcommand(
              "clients",
              "scenario.Clients",
              "ENDPOINTS",
              "write to an existing cluster, then verify"),
          new Subcommand(
              "week",
              "WeekCommand",
              "[OPTIONS]",
              "an operator's week; chaos-tests/swarm/week starts its lab"),
          new Subcommand(
              "failover",
              "bench.Failovers",
              "KILLS TRANSFERS DIR",
              "measure how long a leader change blocks writes"),
          new Subcommand(
              "growth", "bench.Growth", "KEYS DIR", "measure a cluster with millions of keys"),
          new Subcommand(
              "generate",
              "large.Generator",
              "COUNT NODES DIR",
              "build data directories with millions of files and objects"),
          new Subcommand(
              "large",
              "large.LargeBench",
              "COUNT COUNT3 DIR",
              "measure one node on generated data, and replace one of three"),
          new Subcommand(
              "endurance",
              "endurance.Endurance",
              "MINUTES DIR",
              "check that resources level off under load, backups and faults; needs root"),
          new Subcommand(
              "metadata",
              "bench.MetadataCost",
              "COUNT DIR",
              "measure store bytes and CPU time per file and object; needs root"),
          new Subcommand(
              "compare-etcd beside",
              "bench.EtcdComparison",
              "[OPTIONS]",
              "measure Trivet and etcd alternately"));

  private ChaosMain() {}

  public static void main(String[] arguments) throws Throwable {
    String first = arguments.length == 0 ? "" : arguments[0];
    if (first.equals("--help") || first.equals("-h")) {
      System.out.println(usage() + "Options of run:\n");
    }
    if (first.isEmpty() || first.startsWith("-")) {
      Chaos.main(arguments);
      return;
    }
    for (Subcommand subcommand : SUBCOMMANDS) {
      if (!subcommand.spellings().contains(first)) {
        continue;
      }
      if (subcommand.spellings().contains(STALE_READS) && !Boolean.getBoolean(INSIDE)) {
        System.exit(runInTestNetwork(arguments));
      }
      run(subcommand, Arrays.copyOfRange(arguments, 1, arguments.length));
      return;
    }
    System.err.println("trivet chaos: unknown subcommand '" + first + "'\n\n" + usage());
    System.exit(USAGE_ERROR);
  }

  private static void run(Subcommand subcommand, String[] arguments) throws Throwable {
    Class<?> program;
    try {
      program = Class.forName("dev.trivet.chaos." + subcommand.mainClass());
    } catch (ClassNotFoundException _) {
      System.err.println(
          "trivet chaos " + subcommand.spellings().getFirst() + " needs a source checkout");
      System.exit(USAGE_ERROR);
      return;
    }
    if (subcommand.needsAssertions() && System.getProperty(CheckedJvms.PROPERTY) == null) {
      Path reports = Files.createTempDirectory("trivet-assertions");
      // It stays if it has a report.
      reports.toFile().deleteOnExit();
      System.setProperty(CheckedJvms.PROPERTY, reports.toString());
    }
    try {
      var _ = program.getMethod("main", String[].class).invoke(null, (Object) arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }

  private static int runInTestNetwork(String[] arguments) throws IOException, InterruptedException {
    Path programs = Path.of(System.getProperty("trivet.chaos.programs", "chaos-tests/faults"));
    List<String> command = new ArrayList<>(List.of(programs.resolve("net").toString(), "run", "3"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.add("-D" + INSIDE + "=true");
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), ChaosMain.class.getName()));
    command.addAll(List.of(arguments));
    Descendants.endWithThisProcess();
    return new ProcessBuilder(command).inheritIO().start().waitFor();
  }

  private static String usage() {
    StringBuilder text =
        new StringBuilder("Usage: trivet chaos [SUBCOMMAND] ...\n\nSubcommands:\n");
    for (Subcommand subcommand : SUBCOMMANDS) {
      List<String> names = subcommand.spellings();
      text.append(
          "  %-34s %s"
              .formatted(names.getFirst() + " " + subcommand.arguments(), subcommand.summary()));
      text.append(names.size() > 1 ? " (alias: " + names.getLast() + ")\n" : "\n");
    }
    return text.append('\n').toString();
  }
}
