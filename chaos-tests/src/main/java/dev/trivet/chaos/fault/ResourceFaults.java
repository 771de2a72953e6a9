package dev.trivet.chaos.fault;

import dev.trivet.chaos.environment.Capability;
import dev.trivet.chaos.environment.ControlGroup;
import dev.trivet.chaos.environment.ControlGroup.Resource;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Node;
import dev.trivet.chaos.environment.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Faults that starve nodes of resources, and clients that never read their responses. */
final class ResourceFaults {
  private static final Set<Capability> GROUPS =
      Set.of(Capability.PROCESSES, Capability.CONTROL_GROUPS);
  private static final Duration LONG = Duration.ofSeconds(8);

  /** Includes a JVM start, which takes ten seconds or more while both cores are busy. */
  private static final Duration WITH_START = Duration.ofSeconds(20);

  /** Thousandths of a core. */
  private static final long LITTLE_CPU = 60;

  /**
   * A node that neither starts nor opens new connections takes some MiB more in ten seconds, not
   * always eight.
   */
  private static final long LITTLE_MEMORY_BYTES = 2 << 20;

  private static final String SMALL_HEAP = "-Xmx40m";
  private static final String SMALL_BUFFERS = "-XX:MaxDirectMemorySize=11m";
  private static final int BUSY = 6;
  private static final int STUCK = 60;
  private static final Pattern FILES = Pattern.compile("Too many open files");
  private static final Pattern MEMORY =
      Pattern.compile("OutOf(Direct)?Memory|GC overhead|direct buffer");

  private ResourceFaults() {}

  static List<FaultKind> kinds() {
    return List.of(
        FaultKind.of("few-files", "the leader may open no more files", ResourceFaults::fewFiles)
            .lasting(LONG),
        smallMemory("small-heap", SMALL_HEAP),
        smallMemory("small-buffers", SMALL_BUFFERS),
        FaultKind.of(
                "little-memory",
                "a node may take 2 MiB more memory, in a control group",
                GROUPS,
                scene -> grouped(scene.any().local(), Resource.MEMORY, LITTLE_MEMORY_BYTES))
            .lasting(LONG),
        FaultKind.of(
                "little-cpu",
                "the leader gets 6 % of a processor",
                GROUPS,
                scene -> grouped(scene.leader().local(), Resource.CPU, LITTLE_CPU))
            .lasting(LONG),
        FaultKind.of(
                "busy-machine",
                BUSY + " processes take all the time they get",
                ResourceFaults::busy)
            .lasting(LONG),
        FaultKind.of(
                "stuck-clients",
                STUCK + " clients watch and list all at the leader, and read nothing",
                Set.of(),
                ResourceFaults::stuck)
            .lasting(LONG));
  }

  private static InjectedFault fewFiles(FaultContext scene) throws IOException {
    LocalNode victim = scene.leader().local();
    String pid = Long.toString(victim.pid());
    String before =
        Programs.run("prlimit", "--pid", pid, "--nofile", "--raw", "--noheadings", "-o", "SOFT");
    long open = openFiles(victim);
    var _ = Programs.run("prlimit", "--pid", pid, "--nofile=" + open + ":");
    long begin = victim.logBytes();
    StuckClients stuckClients = StuckClients.at(victim.endpoint(), STUCK / 4);
    return InjectedFault.on(
        List.of(victim),
        () -> {
          String said = Traces.first(victim, begin, FILES);
          long now = victim.isRunning() ? openFiles(victim) : 0;
          return new Evidence(
              now == 0 || now >= open || !said.isEmpty(),
              "%d files open, %d allowed%s; %s"
                  .formatted(now, open, victim.isRunning() ? "" : ", ended", said));
        },
        () -> {
          stuckClients.close();
          if (victim.isRunning()) {
            var _ = Programs.run("prlimit", "--pid", pid, "--nofile=" + before.strip() + ":");
          }
        });
  }

  private static long openFiles(LocalNode node) throws IOException {
    try (var files = Files.list(Path.of("/proc", Long.toString(node.pid()), "fd"))) {
      return files.count();
    }
  }

  private static FaultKind smallMemory(String name, String option) {
    return FaultKind.of(name, "a node restarts with " + option, scene -> restarted(scene, option))
        .lasting(WITH_START)
        .ofTrivet();
  }

  private static InjectedFault restarted(FaultContext scene, String option)
      throws IOException, InterruptedException {
    LocalNode victim = scene.any().local();
    victim.kill();
    long begin = victim.logBytes();
    victim.start(List.of(option));
    return InjectedFault.on(
        List.of(victim),
        () -> {
          boolean isSmall =
              !victim.isRunning()
                  || Files.readString(Path.of("/proc", Long.toString(victim.pid()), "cmdline"))
                      .contains(option);
          return new Evidence(
              isSmall,
              "%s, node %s; %s"
                  .formatted(
                      option,
                      victim.isReady() ? "serves" : victim.isRunning() ? "runs" : "ended",
                      Traces.first(victim, begin, MEMORY)));
        },
        () -> {
          if (victim.isRunning()) {
            victim.kill();
          }
          victim.start();
        });
  }

  private static InjectedFault grouped(LocalNode victim, Resource resource, long limit)
      throws IOException {
    ControlGroup group = ControlGroup.around(victim, resource, limit);
    return InjectedFault.on(
        List.of(victim),
        () -> {
          long met = group.met();
          return new Evidence(
              met > 0,
              "limit met %d times, node %s".formatted(met, victim.isRunning() ? "runs" : "ended"));
        },
        group::remove);
  }

  private static InjectedFault busy(FaultContext scene) throws IOException {
    List<Process> busy = new ArrayList<>();
    for (int i = 0; i < BUSY; i++) {
      busy.add(new ProcessBuilder("sh", "-c", "while :; do :; done").start());
    }
    return InjectedFault.on(
        scene.nodes(),
        () -> {
          long millis =
              busy.stream()
                  .flatMap(process -> process.info().totalCpuDuration().stream())
                  .mapToLong(Duration::toMillis)
                  .sum();
          return new Evidence(millis > 0, "they took " + millis + " ms of CPU time");
        },
        () -> {
          for (Process process : busy) {
            process.destroyForcibly().waitFor();
          }
        });
  }

  private static InjectedFault stuck(FaultContext scene) {
    Node leader = scene.leader();
    StuckClients clients = StuckClients.at(leader.endpoint(), STUCK);
    return InjectedFault.on(
        List.of(leader),
        () ->
            new Evidence(
                clients.open() > 0, clients.open() + " of " + 2 * STUCK + " calls open, none read"),
        clients::close);
  }
}
