package dev.trivet.chaos.scaleout;

import dev.trivet.chaos.control.ClusterCommands;
import dev.trivet.chaos.control.Descendants;
import dev.trivet.chaos.control.NodeReport;
import dev.trivet.chaos.control.Verdict;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.chaos.environment.Waiting;
import dev.trivet.chaos.scaleout.SmallServers.Copy;
import dev.trivet.chaos.workload.S3Load;
import dev.trivet.chaos.workload.database.Pgbench;
import dev.trivet.client.ClusterHealth;
import dev.trivet.client.TrivetClient;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.log.ClusterSettings;
import dev.trivet.proto.scrub.ScrubReport;
import dev.trivet.proto.scrub.ScrubStatus;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Small servers with a database and S3 objects, and an operator's steps on them. */
record Testbed(
    SmallServers servers,
    TrivetClient client,
    Pgbench database,
    S3Load objects,
    Duration stepLimit) {
  /** Smaller disks leave no room for the database beside the reserves and the journals. */
  private static final int MIN_DISK_MIB = 768;

  /** On larger disks, deleted objects would stay for ten minutes. */
  private static final int MAX_DISK_MIB = 4096;

  private static final Duration POLL = Duration.ofMillis(250);

  interface Script {
    /** Returns the violated guarantees. */
    List<String> run(Testbed testbed) throws IOException, InterruptedException;
  }

  /**
   * Runs a script on three of {@code nodes} nodes, and exits with its verdict.
   *
   * @param arguments the size of a disk in MiB, and the directory
   * @param flags for the JVMs of the nodes and the mount
   */
  static void run(String[] arguments, int nodes, List<String> flags, Script script)
      throws IOException, InterruptedException {
    Descendants.endWithThisProcess();
    int diskMiB =
        arguments.length == 2 && arguments[0].matches("[0-9]{1,9}")
            ? Integer.parseInt(arguments[0])
            : 0;
    if (diskMiB < MIN_DISK_MIB || diskMiB > MAX_DISK_MIB) {
      System.err.printf(
          "usage: trivet chaos scale-out|capacity DISK_MIB DIR (DISK_MIB is %d to %d)%n",
          MIN_DISK_MIB, MAX_DISK_MIB);
      System.exit(2);
    }
    Path directory = Files.createDirectories(Path.of(arguments[1]).toAbsolutePath());
    List<String> violations;
    try (SmallServers servers = new SmallServers(directory, nodes, diskMiB, flags)) {
      Runtime.getRuntime().addShutdownHook(new Thread(servers::close, "disks"));
      servers.bootstrap();
      report("three nodes are ready");
      List<String> endpoints = servers.all().endpoints();
      try (TrivetClient client =
              Clusters.builder(endpoints).deadline(Duration.ofSeconds(30)).connect();
          S3Load objects = new S3Load(client, () -> servers.members().s3Endpoints());
          Pgbench database = new Pgbench(endpoints, LocalCluster.java(flags), directory)) {
        objects.start();
        database.initialize(1);
        report("the database is ready");
        violations =
            script.run(
                new Testbed(servers, client, database, objects, Duration.ofSeconds(diskMiB / 6)));
      } catch (IOException | RuntimeException e) {
        System.err.println(new ClusterCommands(servers.members()).run("status").said());
        NodeReport.print(servers.members());
        throw e;
      }
    }
    Verdict.end(violations);
  }

  static void report(String line) {
    System.out.printf("%4d s  %s%n", ManagementFactory.getRuntimeMXBean().getUptime() / 1000, line);
  }

  /** Runs {@code trivet cluster ...} until it succeeds. */
  void command(String... arguments) throws IOException, InterruptedException {
    new ClusterCommands(servers.members()).await(stepLimit, arguments);
  }

  /** An attempt that failed may have removed the member, and then a retry would be rejected. */
  void remove(String name) throws IOException, InterruptedException {
    ClusterCommands.Outcome first = new ClusterCommands(servers.members()).run("remove", name);
    if (!first.isDone()) {
      report("the removal failed: " + first.said());
      var _ =
          await(
              name + " is removed",
              status -> {
                boolean isMember =
                    status.getMembersList().stream()
                        .anyMatch(member -> member.getName().equals(name));
                if (isMember) {
                  client.cluster().remove(name);
                }
                return !isMember;
              });
    }
  }

  void printStatus() throws IOException, InterruptedException {
    System.out.println(
        new ClusterCommands(servers.members()).run("status").said().indent(8).stripTrailing());
  }

  void change(ClusterSettings.Builder settings) throws InterruptedException {
    Waiting.untilAnswered("a setting is changed", () -> client.settings().change(settings.build()));
  }

  /** Starts nodes on new disks and adds them. Does not wait for data to move. */
  void add(String... names) throws IOException, InterruptedException {
    for (String name : names) {
      servers.start(servers.node(name));
    }
    for (String name : names) {
      command("add", "--storage", name);
      Waiting.until(name + " is ready", stepLimit, servers.node(name)::isReady);
      servers.markJoined(servers.node(name));
      report(name + " has joined");
    }
  }

  /** Waits until the running members, and only they, hold all partitions and three votes. */
  void awaitRest() throws InterruptedException {
    var _ = await("the layout is at rest", this::isAtRest);
  }

  boolean isAtRest(ClusterStatusResponse status) {
    Set<String> running =
        servers.members().nodes().stream().map(NodeProcess::name).collect(Collectors.toSet());
    Set<String> holders =
        status.getLayout().getHolderSetsList().stream()
            .flatMap(set -> set.getHoldersList().stream())
            .collect(Collectors.toSet());
    return status.getLayout().getMovesLeft() == 0
        && holders.equals(running)
        && status.getMembersList().stream()
                .filter(member -> member.getRole().equals("VOTER"))
                .count()
            == 3
        && ClusterHealth.problems(status, 0).isEmpty();
  }

  /**
   * Waits until the former holders have unlinked what moved away. An upload during a move goes to
   * four disks, and stays there for an hour if it is never committed, so those are only reported.
   *
   * @param before the copies when the move began
   */
  void awaitUnlinks(Set<Copy> before) throws InterruptedException {
    Set<String> older = new HashSet<>(before.stream().map(Copy::extent).toList());
    surplus(before).forEach(older::remove);
    var _ =
        await(
            "no moved extent is on more than three disks",
            _ -> Collections.disjoint(older, surplus(servers.copies())));
    report(
        "the former holders have unlinked; %d other extents are on four disks"
            .formatted(surplus(servers.copies()).size()));
  }

  private static List<String> surplus(Set<Copy> all) {
    return all.stream()
        .collect(Collectors.groupingBy(Copy::extent, Collectors.counting()))
        .entrySet()
        .stream()
        .filter(copies -> copies.getValue() > 3)
        .map(Map.Entry::getKey)
        .toList();
  }

  ClusterStatusResponse await(String what, Predicate<ClusterStatusResponse> condition)
      throws InterruptedException {
    return Waiting.untilPresent(
        what,
        stepLimit,
        () -> {
          // Each status asks every member, which would add to the load.
          LockSupport.parkNanos(POLL.toNanos());
          return Optional.of(client.cluster().status()).filter(condition);
        });
  }

  /** Returns what a scrub of all members finds. */
  List<String> scrub() throws InterruptedException {
    Waiting.untilAnswered("a scrub starts", () -> client.scrubs().start(1L << 30));
    ScrubStatus result =
        Waiting.untilPresent(
            "every member finishes the scrub",
            stepLimit,
            () ->
                Optional.of(client.scrubs().status())
                    .filter(status ->
                        status.getVerdict() != ScrubStatus.Verdict.RUNNING
                            && status.getVerdict() != ScrubStatus.Verdict.INCOMPLETE));
    report(
        "the scrub is %s, and repaired %d copies"
            .formatted(
                result.getVerdict(),
                result.getMembersList().stream().mapToLong(ScrubReport::getRepairedExtents).sum()));
    return result.getVerdict() == ScrubStatus.Verdict.CLEAN
        ? List.of()
        : List.of("the scrub is not clean: " + result);
  }
}
