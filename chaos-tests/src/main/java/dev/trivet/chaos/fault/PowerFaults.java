package dev.trivet.chaos.fault;

import dev.trivet.chaos.environment.Capability;
import dev.trivet.chaos.environment.Each;
import dev.trivet.chaos.environment.LocalNode;
import dev.trivet.chaos.environment.Node;
import dev.trivet.chaos.environment.VolumeOwner;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Power that fails, disks that vanish and disks that are full. */
final class PowerFaults {
  private static final Set<Capability> NEEDS = Set.of(Capability.PROCESSES, Capability.DISKS);

  private PowerFaults() {}

  static List<FaultKind> kinds() {
    return List.of(
        cut("power-leader", scene -> List.of(scene.leader())),
        cut("power-follower", scene -> List.of(scene.follower())),
        cut("power-all", FaultContext::nodes),
        cutWithMounts("power-all-mount", FaultContext::nodes),
        cutWithMounts("power-node-mount", scene -> List.of(scene.any())),
        FaultKind.of(
            "disk-gone",
            "a running node's disk answers EIO to everything",
            NEEDS,
            PowerFaults::gone),
        FaultKind.of(
            "disk-full-leader",
            "the leader's disk has no room left",
            NEEDS,
            scene -> full(scene, scene.leader().local())),
        FaultKind.of(
            "disk-full-follower",
            "a follower's disk has no room left",
            NEEDS,
            scene -> full(scene, scene.follower().local())),
        FaultKind.of(
                "volume-fills-disks",
                "a file in a volume grows until all disks are full, and is deleted",
                NEEDS,
                FullVolume::inflict)
            .ofTrivet()
            .lasting(Duration.ofSeconds(30))
            .onlyWhenNamed());
  }

  private static FaultKind cut(String name, Function<FaultContext, List<Node>> victims) {
    return FaultKind.of(
        name,
        "the power fails: what was not synced is gone",
        NEEDS,
        scene -> {
          List<LocalNode> chosen = victims.apply(scene).stream().map(Node::local).toList();
          cutPower(scene, chosen, List.of());
          return InjectedFault.on(
              chosen, () -> gone(chosen), () -> Each.of(chosen, PowerFaults::back));
        });
  }

  private static FaultKind cutWithMounts(String name, Function<FaultContext, List<Node>> victims) {
    return FaultKind.of(
            name,
            "the power fails, also for the mounts under the database workloads",
            NEEDS,
            scene -> {
              List<ProcessHandle> mounts = scene.mounts();
              List<LocalNode> chosen = victims.apply(scene).stream().map(Node::local).toList();
              cutPower(scene, chosen, mounts);
              return InjectedFault.on(
                  chosen,
                  () -> {
                    if (chosen.size() < scene.nodes().size()) {
                      // The surviving nodes must recover the volumes without the victim.
                      for (VolumeOwner owner : scene.volumeOwners()) {
                        owner.awaitProgress();
                      }
                    }
                    scene.volumeOwners().forEach(VolumeOwner::slowDown);
                    return Evidence.ofAll(List.of(gone(chosen), ProcessFaults.mountsGone(mounts)));
                  },
                  () -> Each.of(chosen, PowerFaults::back));
            })
        .lasting(Duration.ZERO)
        .ofTrivet()
        .onlyWhenNamed();
  }

  /** A mount has its unsynced data only in memory, so killing it is the same as a power cut. */
  private static void cutPower(
      FaultContext scene, List<LocalNode> victims, List<ProcessHandle> mounts)
      throws IOException, InterruptedException {
    // Paused first. Otherwise a node could acknowledge a write between its disk's failure and its
    // own.
    for (LocalNode victim : victims) {
      scene.willUndo(victim::resume);
      victim.pause();
    }
    mounts.forEach(ProcessHandle::destroyForcibly);
    for (LocalNode victim : victims) {
      scene.willUndo(() -> back(victim));
      victim.disk().cut();
      victim.kill();
    }
  }

  private static Evidence gone(List<LocalNode> victims) {
    boolean areGone = victims.stream().allMatch(victim -> victim.disk().isGone());
    boolean haveEnded = victims.stream().noneMatch(LocalNode::isRunning);
    return new Evidence(
        areGone,
        (areGone ? "disk answers EIO" : "disk is there")
            + (haveEnded ? ", process gone" : ", process still there"));
  }

  private static void back(LocalNode victim) throws IOException, InterruptedException {
    if (victim.isRunning()) {
      victim.kill();
    }
    victim.disk().back();
    victim.start();
  }

  private static InjectedFault gone(FaultContext scene) throws IOException {
    LocalNode victim = scene.any().local();
    scene.willUndo(() -> back(victim));
    victim.disk().cut();
    return InjectedFault.on(List.of(victim), () -> gone(List.of(victim)), () -> back(victim));
  }

  private static InjectedFault full(FaultContext scene, LocalNode victim) throws IOException {
    scene.willUndo(victim.disk()::free);
    long left = victim.disk().fill();
    long begin = victim.logBytes();
    return InjectedFault.on(
        List.of(victim),
        () -> {
          String said =
              victim.said(begin).stream()
                  .filter(line -> line.contains("space") || line.contains("NOSPACE"))
                  .findFirst()
                  .map(line -> "; it says: " + Traces.shortened(line))
                  .orElse("");
          return new Evidence(
              left < 1 << 20,
              "%d bytes left%s%s".formatted(left, victim.isRunning() ? "" : ", ended", said));
        },
        victim.disk()::free);
  }
}
