package dev.trivet.driver.csi.kubernetes;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Runs each reconciler on its own thread, so that a slow one does not delay the others. */
public final class Reconcilers implements AutoCloseable {
  private static final Schedule SCHEDULE =
      Schedule.timeCritical(Duration.ofSeconds(1)).startingAtOnce();

  private final DutyRunner duties = DutyRunner.standalone();

  private Reconcilers() {}

  /**
   * Starts the threads.
   *
   * @param mayRun checked before each pass
   */
  public static Reconcilers start(List<Reconciler> reconcilers, BooleanSupplier mayRun) {
    Reconcilers running = new Reconcilers();
    reconcilers.forEach(each -> running.duties.start(dutyOf(each, mayRun)));
    return running;
  }

  private static Duty dutyOf(Reconciler reconciler, BooleanSupplier mayRun) {
    return Duty.named(reconciler.getClass().getName().replaceFirst(".*\\.", ""), SCHEDULE)
        .endingWith(reconciler::close)
        .running(() -> {
          if (mayRun.getAsBoolean()) {
            reconciler.reconcile();
          }
        });
  }

  /** Interrupts the threads without waiting for them. */
  @Override
  public void close() {
    duties.closeAll();
  }
}
