package dev.trivet.chaos.schedule;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import org.pastalab.fray.core.ThreadContext;
import org.pastalab.fray.core.randomness.ControlledRandom;
import org.pastalab.fray.core.randomness.Randomness;
import org.pastalab.fray.core.scheduler.Scheduler;

/**
 * Runs the thread with the highest priority, and at random steps gives that thread the lowest, as
 * in probabilistic concurrency testing (PCT). A preempted thread so stays where it is while the
 * others get far. Unlike Fray's version of PCT, this one learns nothing from earlier runs, so that
 * a seed replays alone. Called by one thread at a time.
 */
final class SeededScheduler extends Scheduler {
  /** The mean numbers of steps between preemptions. Each run has one of them. */
  private static final int[] GAPS = {8, 30, 100, 300};

  /** Far beyond any scenario. A thread that never ends would keep virtual time running. */
  private static final long MAX_STEPS = 5_000_000;

  private final Random random;
  private final int gap;

  /**
   * For Fray's own choices, such as spurious wake-ups. It also takes a number for each new thread,
   * even one that a library creates once and never starts, so each step seeds it again.
   */
  private final Random wakeUps;

  /** Highest priority first. */
  private final List<ThreadContext> ranking = new ArrayList<>();

  private boolean isPreempting;
  private int stepsLeft;
  private long steps;
  private long fingerprint;

  SeededScheduler(Random random) {
    this(random, new Random(random.nextLong()));
  }

  private SeededScheduler(Random random, Random wakeUps) {
    super(new ControlledRandom(new ArrayList<>(), new ArrayList<>(), wakeUps));
    this.wakeUps = wakeUps;
    this.random = random;
    this.gap = GAPS[random.nextInt(GAPS.length)];
  }

  /** Without preemption a thread runs until it blocks, which is much faster. */
  void setPreempting(boolean isPreempting) {
    this.isPreempting = isPreempting;
    stepsLeft = 1 + random.nextInt(gap);
  }

  /** A hash of all choices so far. */
  long fingerprint() {
    return fingerprint;
  }

  @Override
  public ThreadContext scheduleNextOperation(
      List<ThreadContext> runnable, Collection<ThreadContext> all) {
    if (++steps > MAX_STEPS) {
      throw new AssertionError("the threads have not ended after " + MAX_STEPS + " steps");
    }
    if (runnable.size() == 1) {
      return runnable.getFirst();
    }
    for (ThreadContext thread : runnable) {
      if (!ranking.contains(thread)) {
        ranking.add(random.nextInt(ranking.size() + 1), thread);
      }
    }
    ThreadContext next = first(runnable);
    if (--stepsLeft <= 0) {
      // Some preemption remains, for threads that spin until another has run.
      stepsLeft = 1 + random.nextInt(isPreempting ? 2 * gap : 10_000);
      ranking.remove(next);
      ranking.add(next);
      next = first(runnable);
    }
    fingerprint = 31 * fingerprint + runnable.indexOf(next);
    wakeUps.setSeed(random.nextLong());
    return next;
  }

  private ThreadContext first(List<ThreadContext> runnable) {
    for (ThreadContext thread : ranking) {
      if (runnable.contains(thread)) {
        return thread;
      }
    }
    throw new IllegalStateException("no runnable thread has a priority");
  }

  @Override
  public Scheduler nextIteration(Randomness unused) {
    // Each run gets a new one.
    return this;
  }
}
