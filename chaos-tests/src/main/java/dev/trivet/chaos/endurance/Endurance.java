package dev.trivet.chaos.endurance;

import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.Verdict;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.ControlGroup;
import dev.trivet.chaos.report.Run;
import dev.trivet.chaos.report.Trend;
import dev.trivet.chaos.report.TrendReport;
import dev.trivet.chaos.workload.S3Load;
import dev.trivet.chaos.workload.database.Pgbench;
import dev.trivet.chaos.workload.database.Postgres;
import dev.trivet.chaos.workload.ledger.WorkloadMount;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs PostgreSQL with more data than memory and an S3 load on three nodes. Each round takes a
 * snapshot and deletes an old one, every fifth backs up and prunes, and every tenth has a fault.
 * Resources and throughput must level off, nothing may be lost, and the last backup must start as a
 * database.
 */
public final class Endurance {
  /**
   * The size of a run.
   *
   * @param scale pgbench's, in units of 15 MiB
   * @param memoryMiB the database's limit, which includes its page cache
   */
  public record Plan(int rounds, int roundSeconds, int scale, int memoryMiB) {
    double seconds() {
      return (double) rounds * roundSeconds;
    }
  }

  /**
   * What a run found.
   *
   * @param violations wrong data and failed steps
   */
  public record Result(List<String> violations, List<Trend> trends, List<Run.Inflicted> faults) {}

  private static final int MIN_MINUTES = 30;

  private Endurance() {}

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Descendants.endWithThisProcess();
    if (arguments.length != 2
        || !arguments[0].matches("[0-9]{1,4}")
        || Integer.parseInt(arguments[0]) < MIN_MINUTES
        || Files.exists(Path.of(arguments[1]))) {
      System.err.printf(
          "usage: trivet chaos endurance MINUTES DIR (MINUTES is %d to 9999, and DIR must not exist)%n",
          MIN_MINUTES);
      System.exit(2);
    }
    Plan plan = new Plan(Integer.parseInt(arguments[0]), 60, 40, 256);
    Path directory = Files.createDirectories(Path.of(arguments[1]).toAbsolutePath());
    Result result = run(plan, directory);
    List<String> violations = new ArrayList<>(result.violations());
    for (Trend trend : result.trends()) {
      System.out.println(trend.describe(plan.seconds()));
      if (!trend.levelsOff(plan.seconds())) {
        violations.add(trend.describe(plan.seconds()));
      }
    }
    Path report = directory.resolve("report.html");
    Files.writeString(
        report, TrendReport.html(result.trends(), plan.seconds(), result.faults(), violations));
    System.out.println("The plots are in " + report);
    Verdict.end(violations);
  }

  public static Result run(Plan plan, Path directory) throws IOException, InterruptedException {
    ControlGroup memory =
        ControlGroup.create(
            Clusters.unusedName("postgres"),
            ControlGroup.Resource.MEMORY,
            (long) plan.memoryMiB() << 20);
    try (LocalCluster cluster = LocalCluster.at(directory, 3, List.of()).withS3()) {
      cluster.startAll();
      cluster.awaitReady(Duration.ofMinutes(2));
      return run(plan, directory, cluster, memory);
    } finally {
      memory.remove();
    }
  }

  private static Result run(Plan plan, Path directory, LocalCluster cluster, ControlGroup memory)
      throws IOException, InterruptedException {
    List<String> endpoints = cluster.endpoints();
    Postgres.Settings settings =
        new Postgres.Settings(
            memory.prefix(),
            16,
            List.of("--shared_buffers=" + plan.memoryMiB() / 4 + "MB", "--max_wal_size=256MB"));
    try (TrivetClient client =
            Clusters.builder(endpoints).deadline(Duration.ofSeconds(30)).connect();
        S3Load objects = new S3Load(client, cluster::s3Endpoints);
        Pgbench database =
            new Pgbench(
                (at, log) -> new WorkloadMount("pgbench", endpoints, Clusters.java(), at, log),
                settings,
                directory)) {
      database.initialize(plan.scale());
      database.start("--client=2");
      Routine routine = new Routine(plan, cluster, database, objects, directory);
      List<String> violations = new ArrayList<>();
      try {
        routine.run();
        database.stop();
        System.out.printf("%d transactions; %s%n", database.acknowledged(), objects.summary());
        if (memory.met() == 0) {
          violations.add("the database never reached its memory limit");
        }
        violations.addAll(objects.check());
        violations.addAll(database.check());
        routine.backup("restore", "--volume=" + database.mount().volume(), "--as=restored");
        try (Pgbench copy =
            new Pgbench(
                (at, log) -> WorkloadMount.of("restored", endpoints, at, log),
                settings,
                Files.createDirectory(directory.resolve("restored")))) {
          copy.checkCopy(routine.transactionsBeforeBackup())
              .forEach(text -> violations.add("the last backup: " + text));
        }
        routine.trivet(List.of("scrub", "start", "--wait", "--read-rate=1g"));
      } catch (IOException | RuntimeException e) {
        // The samples up to the failure still go into the report.
        violations.add("the run ended early: " + e);
      }
      return new Result(violations, routine.trends(), routine.faults());
    }
  }
}
