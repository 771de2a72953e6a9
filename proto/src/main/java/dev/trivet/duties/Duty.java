package dev.trivet.duties;

import static com.google.common.base.Preconditions.checkState;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One kind of periodic work: a step, and its schedule. Nothing runs until a {@link DutyRunner}
 * starts it, so a test can call {@link #step} itself. A step reports a failure by throwing it.
 *
 * <p>Thread-safe. Steps run one at a time, on a thread that has the duty's name.
 */
public final class Duty implements AutoCloseable {
  /** A step after which the duty pauses for its interval. */
  @FunctionalInterface
  public interface Step {
    void run() throws Exception;
  }

  /** A step that chooses the pause that follows it. */
  @FunctionalInterface
  public interface PacedStep {
    /** Returns the pause, or null if the duty is finished. */
    @Nullable Duration run() throws Exception;
  }

  private final String name;
  private final Schedule schedule;
  private final DutyEvents events;
  private final Progress progress;
  private final PacedStep step;
  private final Runnable end;
  private final AtomicReference<@Nullable Thread> thread = new AtomicReference<>();
  private volatile boolean isWoken;
  private volatile boolean isStopped;

  private Duty(Builder builder, PacedStep step) {
    this.name = builder.name;
    this.schedule = builder.schedule;
    this.events = builder.events;
    this.progress = builder.progress;
    this.step = step;
    this.end = builder.end;
  }

  /**
   * Begins the description of a duty.
   *
   * @param name unique in its runner. Anyone can read it, so it holds no text from users
   */
  public static Builder named(String name, Schedule schedule) {
    return new Builder(name, schedule);
  }

  /** Collects a duty's optional parts. */
  public static final class Builder {
    private final String name;
    private final Schedule schedule;
    private DutyEvents events = DutyEvents.DEFAULT;
    private Progress progress = new Progress();
    private Runnable end = () -> {};

    private Builder(String name, Schedule schedule) {
      this.name = name;
      this.schedule = schedule;
    }

    public Builder logging(DutyEvents ids) {
      events = ids;
      return this;
    }

    /** For a duty whose step can take longer than its limit. */
    public Builder showing(Progress noted) {
      progress = noted;
      return this;
    }

    /** For what is confined to the duty's thread, and must be closed after its last step. */
    public Builder endingWith(Runnable last) {
      end = last;
      return this;
    }

    public Duty running(Step step) {
      return paced(() -> {
        step.run();
        return schedule.interval();
      });
    }

    public Duty paced(PacedStep step) {
      return new Duty(this, step);
    }
  }

  public String name() {
    return name;
  }

  public Schedule schedule() {
    return schedule;
  }

  /** Runs one step on the calling thread, and returns the pause; null if the duty is finished. */
  public @Nullable Duration step() throws Exception {
    return step.run();
  }

  /** Ends the current or next pause, unless that is a backoff. Never blocks. */
  public void wake() {
    isWoken = true;
    LockSupport.unpark(thread.get());
  }

  /** Lets the current step finish, and starts no other. */
  public void stop() {
    isStopped = true;
    LockSupport.unpark(thread.get());
  }

  /** Stops the duty and interrupts its step, without waiting for it. */
  @Override
  public void close() {
    stop();
    Thread running = thread.get();
    if (running != null) {
      running.interrupt();
    }
  }

  /** Waits for a stopped duty's last step. Returns false on a timeout or an interrupt. */
  public boolean awaitEnd(Duration limit) {
    Thread running = thread.get();
    try {
      return running == null || running.join(limit);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Whether the duty was started, and has finished or stopped since. */
  public boolean hasEnded() {
    Thread running = thread.get();
    return running != null && running.getState() == Thread.State.TERMINATED;
  }

  DutyEvents events() {
    return events;
  }

  Progress progress() {
    return progress;
  }

  void end() {
    end.run();
  }

  boolean isStopped() {
    return isStopped;
  }

  void startThread(Runnable loop) {
    Thread created = Thread.ofPlatform().name(name).daemon().unstarted(loop);
    checkState(thread.compareAndSet(null, created), "duty %s was started before", name);
    created.start();
  }

  /** Pauses the duty's thread, and returns whether another step follows. */
  boolean pause(Duration pause, boolean isBackoff, LongSupplier nanos) {
    long end = nanos.getAsLong() + pause.toNanos();
    for (long left = pause.toNanos(); left > 0; left = end - nanos.getAsLong()) {
      // A flag that a step has left set would turn the pause into a busy loop.
      var _ = Thread.interrupted();
      if (isStopped || (isWoken && !isBackoff)) {
        break;
      }
      LockSupport.parkNanos(this, left);
    }
    isWoken = false;
    return !isStopped;
  }
}
