package dev.trivet.api.health;

import dev.trivet.api.services.SurvivalCheck;
import dev.trivet.proto.console.Finding;
import dev.trivet.proto.services.StackDrill;
import dev.trivet.state.cluster.StackDrills;
import dev.trivet.store.Rows;
import java.time.Duration;
import java.util.List;

/** What the verdict says about the drills that start stacks from their backups. */
public final class DrillFindings {
  /** Of each kind. The console has all. */
  private static final int MAX_LINES = 20;

  private DrillFindings() {}

  /** One for each stack whose last drill has failed. */
  static List<Finding> of(List<StackDrill> drills, Viewer viewer) {
    return drills.stream()
        .filter(drill -> !drill.getFailure().isEmpty())
        .map(drill -> viewer.isRoot() ? named(drill) : unnamed())
        .distinct()
        .limit(MAX_LINES)
        .toList();
  }

  /** A sentence for each stack whose last drill has passed, if the reader may know the stacks. */
  public static List<String> passed(Rows rows, Viewer viewer, long nowMillis) {
    if (!viewer.isRoot() || StackDrills.all(rows).isEmpty()) {
      return List.of();
    }
    return SurvivalCheck.of(rows, List.of(), null, nowMillis).getDrillsList().stream()
        .filter(drill -> drill.getFailure().isEmpty())
        .limit(MAX_LINES)
        .map(drill ->
            "Stack %s passed its drill %s ago: it ran %d s after its restore began."
                .formatted(
                    drill.getStack(),
                    Findings.age(
                        Duration.ofMillis(Math.max(0, nowMillis - drill.getEndedMillis()))),
                    Math.ceilDiv(drill.getRestoreMillis(), 1000)))
        .toList();
  }

  /** The cause may be long, so only the console has it. */
  private static Finding named(StackDrill drill) {
    return Findings.about(
        "stack " + drill.getStack(),
        Findings.warning(
            Finding.Kind.DRILL_FAILED,
            "Stack " + drill.getStack() + " failed the drill of its backup",
            "find the cause on the console's page of services, fix it, and run 'trivet swarm drill %s --backup latest'"
                .formatted(drill.getStack())));
  }

  private static Finding unnamed() {
    return Findings.warning(
        Finding.Kind.DRILL_FAILED,
        "A stack failed the drill of its backup",
        "run 'trivet cluster status' as root to see which one");
  }
}
