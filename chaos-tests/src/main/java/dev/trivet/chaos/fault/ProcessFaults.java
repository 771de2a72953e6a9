package dev.trivet.chaos.fault;

import dev.trivet.chaos.environment.Capability;
import dev.trivet.chaos.environment.Each;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Network;
import dev.trivet.chaos.environment.Node;
import dev.trivet.chaos.environment.Waiting;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** Faults that kill or pause processes. */
final class ProcessFaults {
  /** Exceeds the time after which Ratis closes a group: it treats a one-minute pause as fatal. */
  private static final Duration BEYOND = Duration.ofSeconds(66);

  private static final Duration READY = Duration.ofMinutes(1);
  private static final Duration MOUNT_EXIT = Duration.ofSeconds(4);
  private static final int CRASHES = 4;
  private static final long CRASH_MILLIS = 1_500;

  /** How long a resumed node stays partitioned from the others. */
  private static final long ALONE_MILLIS = 1_000;

  private ProcessFaults() {}

  static List<FaultKind> kinds() {
    return List.of(
        kill("kill-leader", scene -> List.of(scene.leader())),
        kill("kill-follower", scene -> List.of(scene.follower())),
        kill("kill-majority", scene -> scene.others(scene.any())),
        kill("kill-all", FaultContext::nodes),
        FaultKind.of(
                "kill-mount",
                "SIGKILL of the mounts under the database workloads",
                Set.of(),
                ProcessFaults::killMounts)
            .ofTrivet()
            .onlyWhenNamed(),
        pause("pause-leader", scene -> List.of(scene.leader())),
        pause("pause-follower", scene -> List.of(scene.follower())),
        pause("pause-all", FaultContext::nodes),
        pause("pause-leader-long", scene -> List.of(scene.leader())).lasting(BEYOND),
        pause("pause-all-long", FaultContext::nodes).lasting(BEYOND).onlyWhenNamed(),
        FaultKind.of(
            "pause-cut-leader",
            "the leader is isolated and paused, and resumes before the partition ends",
            Set.of(Capability.PAUSES, Capability.PARTITIONS),
            ProcessFaults::pauseCutOff),
        FaultKind.of(
            "crash-loop",
            "SIGKILL of a node again and again, soon after its start",
            ProcessFaults::crashLoop),
        FaultKind.of(
            "rolling-restart",
            "SIGTERM of each node in turn, the next when it is back",
            scene -> {
              List<String> ends = restartInTurn(scene, _ -> {});
              return ended(scene, true, ends);
            }),
        FaultKind.of(
                "upgrade",
                "the same, and each comes back as this version; --upgrade-from says what they are before",
                ProcessFaults::upgrade)
            .ofTrivet()
            .onlyWhenNamed());
  }

  private static InjectedFault killMounts(FaultContext scene) {
    List<ProcessHandle> mounts = scene.mounts();
    mounts.forEach(ProcessHandle::destroyForcibly);
    return InjectedFault.on(List.of(), () -> mountsGone(mounts), () -> {});
  }

  /** Waits for killed mounts to exit. */
  static Evidence mountsGone(List<ProcessHandle> mounts) throws InterruptedException {
    var _ = Waiting.comes(MOUNT_EXIT, () -> mounts.stream().noneMatch(ProcessHandle::isAlive));
    long gone = mounts.stream().filter(mount -> !mount.isAlive()).count();
    return new Evidence(gone == mounts.size(), gone + " mount processes gone");
  }

  private static FaultKind kill(String name, Function<FaultContext, List<Node>> victims) {
    return FaultKind.of(
        name,
        "SIGKILL",
        // An existing cluster's nodes are killed by a command.
        Set.of(),
        scene -> {
          long term = scene.term();
          List<Node> chosen = victims.apply(scene);
          for (Node victim : chosen) {
            victim.kill();
          }
          return InjectedFault.on(
                  chosen,
                  () -> {
                    boolean areGone = chosen.stream().noneMatch(Node::isRunning);
                    return new Evidence(areGone, areGone ? "process gone" : "process still there");
                  },
                  () -> startAll(chosen))
              .thenLook(() -> new Evidence(false, "term " + term + " -> " + scene.term()));
        });
  }

  private static void startAll(List<Node> nodes) throws IOException {
    Each.of(
        nodes,
        node -> {
          if (!node.isRunning()) {
            node.start();
          }
        });
  }

  private static FaultKind pause(String name, Function<FaultContext, List<Node>> victims) {
    return FaultKind.of(
        name,
        "SIGSTOP, then SIGCONT",
        Set.of(Capability.PAUSES),
        scene -> {
          long term = scene.term();
          List<Node> chosen = victims.apply(scene);
          for (Node victim : chosen) {
            scene.willUndo(victim::resume);
            victim.pause();
          }
          return InjectedFault.on(
                  chosen,
                  () -> {
                    boolean areStill = true;
                    List<String> shows = new ArrayList<>();
                    for (Node victim : chosen) {
                      Node.Standstill standstill = victim.standstill();
                      areStill &= standstill.isThere();
                      shows.add(standstill.how());
                    }
                    return new Evidence(areStill, String.join(", ", shows));
                  },
                  () -> Each.of(chosen, Node::resume))
              .thenLook(() -> new Evidence(false, "term " + term + " -> " + scene.term()));
        });
  }

  /**
   * On resuming, the node believes that it leads, has client requests queued, and cannot know of
   * its successor. A node that was only paused would learn of it before handling anything else.
   */
  private static InjectedFault pauseCutOff(FaultContext scene)
      throws IOException, InterruptedException {
    Node leader = scene.leader();
    Network network = scene.network();
    scene.willUndo(leader::resume);
    leader.pause();
    scene.willUndo(network::heal);
    for (Node other : scene.others(leader)) {
      network.cut(leader, other);
      network.cut(other, leader);
    }
    return InjectedFault.on(
        List.of(leader),
        () -> {
          Node.Standstill standstill = leader.standstill();
          Network.Touched touched = network.touched();
          return new Evidence(
              standstill.isThere() && touched.count() > 0,
              standstill.how() + ", " + touched.what());
        },
        () -> {
          try {
            leader.resume();
            Thread.sleep(ALONE_MILLIS);
          } finally {
            network.heal();
          }
        });
  }

  private static InjectedFault crashLoop(FaultContext scene)
      throws IOException, InterruptedException {
    LocalNode victim = scene.any().local();
    List<Long> pids = new ArrayList<>();
    for (int i = 0; i < CRASHES; i++) {
      pids.add(victim.pid());
      victim.kill();
      victim.start();
      Thread.sleep(scene.random().nextLong(CRASH_MILLIS));
    }
    return InjectedFault.on(
        List.of(victim),
        () -> new Evidence(true, "processes " + pids + " gone, now " + victim.pid()),
        () -> {});
  }

  private static InjectedFault upgrade(FaultContext scene)
      throws IOException, InterruptedException {
    List<String> former = new ArrayList<>();
    List<String> ends =
        restartInTurn(
            scene,
            node -> {
              if (node.becomeCurrent()) {
                former.add(node.name());
              }
            });
    ends.add("of another version before: " + former);
    return ended(scene, former.size() == scene.nodes().size(), ends);
  }

  /**
   * Restarts the nodes one at a time, each after the previous one is back.
   *
   * @param between runs between a node's stop and its start
   * @return lines for the report
   */
  private static List<String> restartInTurn(FaultContext scene, Consumer<LocalNode> between)
      throws IOException, InterruptedException {
    List<String> ends = new ArrayList<>();
    for (Node node : scene.shuffled()) {
      ends.add(node.name() + " ended with " + node.local().stop());
      between.accept(node.local());
      node.start();
      if (!Waiting.comes(READY, node::isReady)) {
        ends.add(node.name() + " is not back");
      }
    }
    return ends;
  }

  private static InjectedFault ended(FaultContext scene, boolean isSeen, List<String> ends) {
    return InjectedFault.on(
        scene.nodes(), () -> new Evidence(isSeen, String.join(", ", ends)), () -> {});
  }
}
