package dev.trivet.chaos.workload.ledger;

import dev.trivet.chaos.environment.VolumeOwner;
import java.io.IOException;
import java.util.List;

/** Clients that write during faults, and the check of their acknowledged writes. */
public interface Workload extends AutoCloseable {
  /** For the report. */
  String name();

  void start() throws InterruptedException;

  /** Ends the writing; every write that began has ended when this returns. */
  void stop() throws InterruptedException;

  Ledger ledger();

  /**
   * Compares the stored data with the acknowledged writes, after {@link #stop}.
   *
   * @return a line for each violated guarantee; empty if all held
   */
  List<String> check();

  /** A line for the report. */
  default String summary(List<String> broken) {
    return "%s: %d acknowledged, %d open, %d promises broken"
        .formatted(name(), ledger().count(), ledger().unknownCount(), broken.size());
  }

  /** Called before each fault. A workload that recovers slowly waits here until it works again. */
  default void awaitProgress() throws InterruptedException {}

  /** The mount processes that a fault may kill, because the workload restarts them. */
  default List<ProcessHandle> restartableMounts() {
    return List.of();
  }

  /** The volumes that a fault may copy, because the workload can check a copy. */
  default List<VolumeOwner> volumeOwners() {
    return List.of();
  }

  @Override
  void close() throws IOException;
}
