package dev.trivet.chaos;

import dev.trivet.local.MountProcess;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** {@code trivet chaos rounds}: a chaos run that repeats kills or power losses under writes. */
public final class Rounds {
  private static final Map<String, List<String>> FAULTS =
      Map.of(
          "kill", List.of("kill-leader", "kill-follower", "kill-all"),
          "power", List.of("power-all"),
          "databases", List.of("kill-mount,kill-leader,power-all"),
          "journal",
              List.of("power-all-mount,volume-snapshot,power-node-mount,volume-backup,disk-wiped"));

  private Rounds() {}

  /** Takes {@code kill|power|databases|journal ROUNDS SEED DIR}. */
  public static void main(String[] arguments) throws IOException {
    List<String> cycle = arguments.length == 4 ? FAULTS.get(arguments[0]) : null;
    if (cycle == null || !arguments[1].matches("[1-9][0-9]{0,3}")) {
      System.err.println("usage: trivet chaos rounds kill|power|databases|journal ROUNDS SEED DIR");
      System.exit(2);
      return;
    }
    String faults =
        IntStream.range(0, Integer.parseInt(arguments[1]))
            .mapToObj(round -> cycle.get(round % cycle.size()))
            .collect(Collectors.joining(","));
    boolean isJournal = arguments[0].equals("journal");
    String workloads =
        isJournal || arguments[0].equals("databases")
            ? "postgres,mariadb"
            : "keys,blobs" + (MountProcess.obstacle().isEmpty() ? ",files" : "");
    Chaos.main(
        new String[] {
          "--faults=" + faults,
          "--seconds=0",
          "--workloads=" + workloads,
          "--environment=" + (arguments[0].equals("kill") ? "loopback" : "hosts"),
          "--recovery-seconds=90",
          "--require-journal=" + isJournal,
          "--short-sessions=" + isJournal,
          "--seed=" + arguments[2],
          "--work-dir=" + arguments[3]
        });
  }
}
