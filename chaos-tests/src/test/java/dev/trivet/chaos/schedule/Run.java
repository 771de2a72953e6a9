package dev.trivet.chaos.schedule;

import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.pastalab.fray.runtime.Runtime;

/**
 * One run of a scenario. This class is not controlled, so no thread is preempted in its own code.
 */
public final class Run {
  /** In virtual time. */
  private static final int PATIENCE_SECONDS = 30;

  /** What one thread of a program does. */
  public interface Actor {
    void act() throws InterruptedException;
  }

  private final SeededScheduler scheduler;
  private final Random random;
  private final Set<String> reached = new TreeSet<>();
  private boolean isFinished;
  private boolean isStuck;

  Run(SeededScheduler scheduler, Random random) {
    this.scheduler = scheduler;
    this.random = random;
  }

  /** The only source of a scenario's choices. */
  public Random random() {
    return random;
  }

  /** Notes that a situation has occurred which the scenario is meant to bring about. */
  public void reach(String situation) {
    reached.add(situation);
  }

  Set<String> reached() {
    return reached;
  }

  /** Runs a step during which no other thread runs, unless this one blocks. */
  public static <T> T atomically(Supplier<T> step) {
    Runtime.onSkipScheduling("atomically");
    try {
      return step.get();
    } finally {
      Runtime.onSkipSchedulingDone("atomically");
    }
  }

  /** Replaces {@link TimeUnit#sleep} in the controlled classes. */
  public static void sleep(TimeUnit unit, long time) throws InterruptedException {
    if (time > 0) {
      Runtime.onThreadSleepMillis(Math.ceilDiv(unit.toNanos(time), 1_000_000));
    }
  }

  /** Replaces Guava's sleep. */
  public static void sleep(long time, TimeUnit unit) throws InterruptedException {
    sleep(unit, time);
  }

  /** Replaces Guava's sleep. */
  public static void sleep(Duration time) throws InterruptedException {
    sleep(TimeUnit.NANOSECONDS, time.toNanos());
  }

  /**
   * Runs a scenario on a thread of its own. An exception in any thread ends the run.
   *
   * @param stopTimers called if it does not finish. Fray reports a deadlock only when no thread has
   *     a timeout left
   */
  public void supervise(Actor scenario, Runnable stopTimers) throws InterruptedException {
    Thread thread =
        start(
            "scenario",
            () -> {
              scenario.act();
              isFinished = true;
            });
    for (long second = 0; !isFinished && second < PATIENCE_SECONDS; second++) {
      Runtime.onThreadSleepMillis(1000);
    }
    if (!isFinished) {
      System.out.println(ScheduleRunner.stacks());
      isStuck = true;
      stopTimers.run();
      thread.join();
      throw new AssertionError("the scenario has not finished in time");
    }
  }

  /** Runs each actor on its own thread with preemption, and waits for them. */
  public void race(Actor... actors) throws InterruptedException {
    List<Thread> threads = new ArrayList<>();
    scheduler.setPreempting(true);
    for (Actor actor : actors) {
      threads.add(start("actor-" + threads.size(), actor));
    }
    for (Thread thread : threads) {
      thread.join();
    }
    scheduler.setPreempting(false);
  }

  private Thread start(String name, Actor actor) {
    return Thread.ofPlatform()
        .name(name)
        .start(() -> {
          try {
            actor.act();
          } catch (InterruptedException e) {
            throw new AssertionError(e);
          } catch (TrivetException e) {
            // Stopping the timers fails the calls that are not part of the deadlock.
            if (!isStuck) {
              throw e;
            }
          }
        });
  }
}
