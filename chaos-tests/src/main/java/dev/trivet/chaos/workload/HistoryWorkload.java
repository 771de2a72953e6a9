package dev.trivet.chaos.workload;

import dev.trivet.chaos.check.Judgement;
import dev.trivet.chaos.check.Vacuity;
import dev.trivet.chaos.environment.VolumeOwner;
import dev.trivet.chaos.history.Operation;
import java.io.IOException;
import java.util.List;

/** A set of running clients, and the check of the responses that they got. */
public interface HistoryWorkload extends AutoCloseable {
  /** Its name on the command line and in the report. */
  String name();

  /** Begins; the cluster serves by now. */
  void start() throws IOException, InterruptedException;

  /** Ends the work; every call that began has ended when this returns. */
  void stop() throws InterruptedException;

  /** The number of calls with each outcome. */
  Vacuity.Effort effort();

  /** The calls and responses, for the report; empty if only acknowledgements are recorded. */
  default List<? extends Operation<?, ?>> operations() {
    return List.of();
  }

  /** Runs the checks, after {@link #stop}. May read the nodes' final state. */
  List<Judgement> judge() throws IOException, InterruptedException;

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
