package dev.trivet.chaos.check;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks that a run tested the journal. Mounts fall back to Raft without an error, so a run can
 * lose no commit and still say nothing about the journal.
 */
public final class JournalUse {
  private static final String USED = "every node appends to the journal around each fault";
  private static final String REPLAYED = "the journal of a crashed mount is replayed";
  private static final String UNDISTURBED = "closing a journal does not interrupt its database";

  private static final Set<String> MOUNT_CRASHES =
      Set.of("kill-mount", "power-all-mount", "power-node-mount");

  /** These close the journal under a live mount. */
  private static final Set<String> CLOSING =
      Set.of("disk-wiped", "member-replaced", "volume-snapshot", "volume-backup");

  /**
   * What was observed once the workloads had recovered from a fault.
   *
   * @param faults those of one step; empty at the start of the run
   * @param idleNodes the nodes that did not append
   * @param appends on all nodes, since the previous observation
   * @param replayedEntries on all nodes, since the previous observation
   * @param hasMountExited whether a mount of the previous observation is gone
   */
  public record Observation(
      List<String> faults,
      List<String> idleNodes,
      long appends,
      long replayedEntries,
      boolean hasMountExited) {
    /** Copies the lists. */
    public Observation {
      faults = List.copyOf(faults);
      idleNodes = List.copyOf(idleNodes);
    }
  }

  private JournalUse() {}

  /** A crash right after a checkpoint leaves nothing to replay, so one replay per kind suffices. */
  public static Judgement check(List<Observation> observations) {
    Findings findings = new Findings("journal");
    Map<String, Long> replayed = new TreeMap<>();
    for (Observation seen : observations) {
      String step = String.join("+", seen.faults());
      String when = step.isEmpty() ? "at the start" : "after " + step;
      if (!seen.idleNodes().isEmpty()) {
        findings.add(USED, seen.idleNodes() + " appended nothing " + when);
      }
      if (seen.hasMountExited() && CLOSING.contains(step)) {
        findings.add(UNDISTURBED, "a database and its mount were restarted " + when);
      }
      seen.faults().stream()
          .filter(MOUNT_CRASHES::contains)
          .forEach(fault -> replayed.merge(fault, seen.replayedEntries(), Long::sum));
    }
    if (replayed.isEmpty()) {
      findings.add(REPLAYED, "no fault crashed a mount");
    }
    replayed.forEach((fault, entries) -> {
      if (entries == 0) {
        findings.add(REPLAYED, "no entry was replayed after any " + fault);
      }
    });
    long appends = observations.stream().mapToLong(Observation::appends).sum();
    return findings.judgement(appends + " appends on all nodes; replayed entries: " + replayed);
  }
}
