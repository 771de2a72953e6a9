package dev.trivet.chaos;

import dev.trivet.chaos.environment.Containers;
import dev.trivet.chaos.environment.Environment;
import dev.trivet.chaos.environment.Existing;
import dev.trivet.chaos.environment.Hosts;
import dev.trivet.chaos.environment.Loopback;
import dev.trivet.chaos.environment.Software;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select and configure a run's environment. */
final class EnvironmentOptions {
  /** The log is purged by whole segments. */
  private static final int SEGMENT_BYTES = 1 << 20;

  private static final int SIZE = 3;

  /** Set in the process that runs inside of the hosts' network. */
  private static final String INSIDE = "trivet.chaos.inside";

  @Option(
      names = "--system",
      paramLabel = "trivet|etcd",
      description = "The system to test: trivet, or the installed etcd (${DEFAULT-VALUE}).")
  private String system = "trivet";

  @Option(
      names = "--environment",
      paramLabel = "hosts|loopback|containers|existing|auto",
      description =
          "hosts: a network and a disk for each node, needs root; loopback: plain processes with a"
              + " proxy between them; containers: of the engine that DOCKER_HOST names; existing: a"
              + " running cluster; auto: hosts, or loopback (${DEFAULT-VALUE}).")
  private String environment = "auto";

  @Option(
      names = "--work-dir",
      paramLabel = "DIR",
      description = "The directory for the nodes' data; it must have none yet (${DEFAULT-VALUE}).")
  private Path folder = Path.of("chaos-data");

  @Option(
      names = "--endpoints",
      paramLabel = "HOST:PORT,...",
      split = ",",
      description = "The endpoints of an existing cluster.")
  private List<String> endpoints = List.of();

  @Option(
      names = "--kill-command",
      paramLabel = "COMMAND",
      description = "For an existing cluster: kills a node. Its number, from 1, is appended.")
  private String killCommand = "";

  @Option(
      names = "--start-command",
      paramLabel = "COMMAND",
      description = "For an existing cluster: starts a node. Its number is appended.")
  private String startCommand = "";

  @Option(
      names = "--pause-command",
      paramLabel = "COMMAND",
      description = "For an existing cluster: pauses a node. Optional.")
  private String pauseCommand = "";

  @Option(
      names = "--resume-command",
      paramLabel = "COMMAND",
      description = "For an existing cluster: resumes a node. Optional.")
  private String resumeCommand = "";

  @Option(
      names = "--network-command",
      paramLabel = "COMMAND",
      description =
          "For an existing cluster: 'cut 1 2' drops packets from node 1 to node 2, 'heal' ends all"
              + " cuts, and 'count' prints the number of dropped packets. Optional.")
  private String networkCommand = "";

  @Option(
      names = "--snapshot-every",
      paramLabel = "ENTRIES",
      description =
          "Entries between the snapshots of node processes, so that logs are purged and snapshots sent"
              + " within a run; 0 is the nodes' default (${DEFAULT-VALUE}).")
  private int snapshotEvery = 1_000;

  @Option(
      names = "--upgrade-from",
      paramLabel = "DIR",
      description =
          "For the fault upgrade: the distribution of an older version, on which the node"
              + " processes start.")
  private @Nullable Path former;

  @Option(
      names = "--image",
      paramLabel = "NAME",
      description = "The local image for the environment containers (${DEFAULT-VALUE}).")
  private String image = "trivet:chaos";

  @Option(
      names = "--programs",
      paramLabel = "DIR",
      defaultValue = "${sys:trivet.chaos.programs:-chaos-tests/faults}",
      description = "Where the programs net and disk are (${DEFAULT-VALUE}).")
  private Path programs = Path.of("");

  Path folder() {
    return folder.toAbsolutePath().normalize();
  }

  /** Whether the run must continue in another process, inside its own network. */
  boolean needsHosts() throws IOException {
    return kind().equals("hosts") && !Boolean.getBoolean(INSIDE);
  }

  private String kind() throws IOException {
    String obstacle = Hosts.obstacle();
    if (environment.equals("auto")) {
      return obstacle.isEmpty() ? "hosts" : "loopback";
    }
    if (environment.equals("hosts") && !obstacle.isEmpty()) {
      throw new IllegalStateException("no hosts can be made: " + obstacle);
    }
    return environment;
  }

  /** Runs the same command where the hosts are; returns its exit code. */
  int runInHosts(List<String> arguments, long seed) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.addAll(List.of(programs.resolve("net").toString(), "run", Integer.toString(SIZE)));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(
        List.of(
            "-D" + INSIDE + "=true",
            "-Djdk.net.hosts.file=" + folder().resolve("hosts"),
            // Otherwise this program itself takes half a minute to find a node that moved.
            "-Dsun.net.inetaddr.ttl=1",
            "-Dnetworkaddress.cache.ttl=1",
            "-cp",
            System.getProperty("java.class.path"),
            Chaos.class.getName()));
    command.addAll(arguments);
    if (arguments.stream().noneMatch(argument -> argument.startsWith("--seed"))) {
      // Chosen here, and printed by the child process.
      command.addAll(List.of("--seed", Long.toString(seed)));
    }
    return new ProcessBuilder(command).inheritIO().start().waitFor();
  }

  /**
   * Creates the environment; starts nothing.
   *
   * @param flags JVM flags for the nodes, added after the defaults
   * @throws IllegalArgumentException if the directory holds data, because histories assume an empty
   *     cluster
   */
  Environment open(List<String> flags) throws IOException {
    Path first = folder().resolve("n1");
    if (Files.exists(first.resolve("identity")) || Files.exists(first.resolve("member"))) {
      throw new IllegalArgumentException(
          folder() + " holds data of nodes: choose another --work-dir");
    }
    if (former != null && !Files.isDirectory(former.resolve("lib"))) {
      throw new IllegalArgumentException(former + " has no lib: it is no distribution");
    }
    Environment opened = make(flags);
    if (former != null) {
      Path distribution = former.toAbsolutePath();
      opened.nodes().forEach(node -> node.local().becomeFormer(distribution));
    }
    return opened;
  }

  private Environment make(List<String> flags) throws IOException {
    return switch (kind()) {
      case "hosts" -> Hosts.at(local(), folder(), programs.toAbsolutePath(), SIZE, paced(flags));
      case "loopback" -> {
        if (environment.equals("auto")) {
          // Standard output is reserved for the report.
          System.err.println("plain processes on loopback, for " + Hosts.obstacle());
        }
        yield Loopback.at(local(), folder(), SIZE, paced(flags));
      }
      case "containers" -> {
        requireNoFlags(flags);
        yield containers();
      }
      case "existing" -> {
        requireNoFlags(flags);
        yield new Existing(
            software(),
            endpoints,
            new Existing.Commands(
                killCommand, startCommand, pauseCommand, resumeCommand, networkCommand));
      }
      default -> throw new IllegalArgumentException("no environment is called " + environment);
    };
  }

  private List<String> paced(List<String> flags) {
    if (snapshotEvery == 0 || software() != Software.TRIVET) {
      return flags;
    }
    List<String> all = new ArrayList<>(flags);
    all.add("-Dtrivet.snapshot-every-entries=" + snapshotEvery);
    all.add("-Dtrivet.log-segment-bytes=" + SEGMENT_BYTES);
    return all;
  }

  private static void requireNoFlags(List<String> flags) {
    if (!flags.isEmpty()) {
      throw new IllegalArgumentException(
          "a planted bug needs nodes that this run starts as processes: --environment hosts or"
              + " loopback");
    }
  }

  private Containers containers() {
    if (software() != Software.TRIVET) {
      throw new IllegalArgumentException("there is no image of " + system);
    }
    return new Containers(folder(), image, SIZE);
  }

  /** The selected software, provided that this machine can run it. */
  private Software local() {
    String obstacle = software().obstacle();
    if (!obstacle.isEmpty()) {
      throw new IllegalStateException(system + " cannot be run: " + obstacle);
    }
    return software();
  }

  private Software software() {
    return switch (system) {
      case "trivet" -> Software.TRIVET;
      case "etcd" -> Software.ETCD;
      default -> throw new IllegalArgumentException("no system is called " + system);
    };
  }
}
