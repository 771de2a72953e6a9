package dev.trivet.chaos;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;

/**
 * Injects a deliberate bug into the nodes of a run. A checkout has an implementation, found as a
 * service. A distribution does not, so no user's cluster can be given such a bug.
 */
public interface Planting {
  /**
   * The configuration of a run.
   *
   * @param flags for the nodes' JVMs
   * @param faults that expose the bug, in their order
   * @param workloads that detect it
   */
  record Planted(List<String> flags, List<String> faults, List<String> workloads) {
    /** Copies the lists. */
    public Planted {
      flags = List.copyOf(flags);
      faults = List.copyOf(faults);
      workloads = List.copyOf(workloads);
    }
  }

  /**
   * Prepares a bug.
   *
   * @param directory the run's directory
   * @throws IllegalArgumentException when no bug has that name
   */
  Planted plant(String name, Path directory) throws IOException;

  /**
   * The available implementation.
   *
   * @throws IllegalArgumentException in a distribution
   */
  static Planting here() {
    return ServiceLoader.load(Planting.class)
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "--inject-bug: this distribution has no bugs to plant; a checkout of the source"
                    + " has: chaos-tests/run chaos --inject-bug NAME"));
  }
}
