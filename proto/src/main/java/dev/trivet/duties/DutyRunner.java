package dev.trivet.duties;

import dev.trivet.metrics.MetricsPage;
import dev.trivet.proto.api.DutyStatus;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs and supervises the duties of a node or of a part of a driver, each on its own thread.
 * Whoever starts a duty also closes it, before the parts that it uses.
 *
 * <p>Thread-safe. No method waits for a step.
 */
public final class DutyRunner {
  private static final Logger LOG = LoggerFactory.getLogger(DutyRunner.class);

  private final DutyClock clock;
  private final Consumer<Throwable> onFatal;
  private final Consumer<Duty> beforeStep;

  /** The duties that run, and those that have crashed. */
  private final List<DutyLoop> loops = new CopyOnWriteArrayList<>();

  private volatile BooleanSupplier isUnavailabilityExcused = () -> false;
  private volatile boolean isClosed;

  /**
   * Creates a runner on the system's clocks.
   *
   * @param onFatal gets a duty's {@link Error} on that duty's thread, and must end the node
   */
  public DutyRunner(Consumer<Throwable> onFatal) {
    this(System::nanoTime, InstantSource.system(), onFatal, duty -> {});
  }

  /**
   * Creates a runner on other clocks.
   *
   * @param nanos a monotonic clock, for all decisions
   * @param wall for display, and for work that is due on a date
   * @param beforeStep runs as the first part of each step, so that a test can inject a fault
   */
  public DutyRunner(
      LongSupplier nanos,
      InstantSource wall,
      Consumer<Throwable> onFatal,
      Consumer<Duty> beforeStep) {
    this.clock = new DutyClock(nanos, wall);
    this.onFatal = onFatal;
    this.beforeStep = beforeStep;
  }

  /**
   * A runner for a part that is used without a node. An {@link Error} goes to the handler for
   * uncaught exceptions.
   */
  public static DutyRunner standalone() {
    return new DutyRunner(Failures::escalateError);
  }

  /** The time on the wall clock. */
  public long wallMillis() {
    return clock.wallMillis();
  }

  /** Starts a duty, which must not have been started before, and returns it. */
  public Duty start(Duty duty) {
    DutyLoop loop = add(duty, LOG);
    if (isClosed) {
      duty.stop();
    }
    duty.startThread(loop::run);
    return duty;
  }

  /** Starts a duty at once, whose pause after a failure never grows. */
  public Duty repeat(String name, Duration afterFailure, Duty.PacedStep step) {
    return start(
        Duty.named(name, Schedule.timeCritical(afterFailure).startingAtOnce()).paced(step));
  }

  /** Closes all duties without waiting for them. One that is started later makes no step. */
  public void closeAll() {
    isClosed = true;
    duties().forEach(Duty::close);
  }

  /**
   * While the condition holds, steps that fail because the cluster does not respond make no duty
   * overdue. They are still counted and logged.
   */
  public void excuseUnavailabilityWhile(BooleanSupplier condition) {
    isUnavailabilityExcused = condition;
  }

  public List<Duty> duties() {
    return loops.stream().map(DutyLoop::duty).toList();
  }

  /** The status of each duty, by name. */
  public List<DutyStatus> statuses() {
    return loops.stream()
        .map(DutyLoop::status)
        .sorted(Comparator.comparing(DutyStatus::getName))
        .toList();
  }

  /** A {@link dev.trivet.metrics.MetricSource}. */
  public void addMetrics(MetricsPage page) {
    for (DutyStatus duty : statuses()) {
      String[] label = {"duty", duty.getName()};
      page.gauge(
          "trivet_duty_last_success_time_seconds",
          "When a step of the duty last succeeded, since the Unix epoch; 0 if none has.",
          duty.getLastSuccessMillis() / 1000,
          label);
      page.gauge(
          "trivet_duty_consecutive_failures",
          "Steps of the duty that have failed since its last success.",
          duty.getConsecutiveFailures(),
          label);
      page.counter(
          "trivet_duty_failures_total",
          "Steps of the duty that have failed.",
          duty.getTotalFailures(),
          label);
      page.gauge(
          "trivet_duty_overdue",
          "1 if the duty has stalled or failed for longer than its limit.",
          duty.getIsOverdue(),
          label);
    }
  }

  /** Supervises a duty whose steps the caller runs. */
  DutyLoop add(Duty duty, Logger log) {
    DutyLoop loop = new DutyLoop(duty, this, log);
    loops.add(loop);
    return loop;
  }

  void remove(DutyLoop loop) {
    loops.remove(loop);
  }

  DutyClock clock() {
    return clock;
  }

  void beforeStep(Duty duty) {
    beforeStep.accept(duty);
  }

  boolean excuses(Throwable failure) {
    try {
      return Failures.isUnavailability(failure) && isUnavailabilityExcused.getAsBoolean();
    } catch (RuntimeException e) {
      // A node that cannot tell its role has no excuse, but that is not fatal.
      failure.addSuppressed(e);
      return false;
    }
  }

  void fail(Throwable fatal) {
    onFatal.accept(fatal);
  }
}
