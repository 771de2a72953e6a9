package dev.trivet.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Measures the rate of operations, and the CPU time that other processes spend on them. */
public final class Stopwatch {
  /** One operation. */
  public interface Step {
    void run(int thread, long number) throws IOException, InterruptedException;
  }

  /** A known number of operations. */
  public interface Work {
    void run() throws IOException, InterruptedException;
  }

  private final List<Long> pids;

  public Stopwatch(List<Long> pids) {
    this.pids = pids;
  }

  /** The CPU time of the observed processes since they started. */
  public long cpuMicros() {
    return ProcessUsage.of(pids).cpuMicros();
  }

  public Rate of(long operations, Work work) throws IOException, InterruptedException {
    long cpuBefore = cpuMicros();
    long began = System.nanoTime();
    work.run();
    return rate(operations, began, cpuBefore);
  }

  /** Repeats a step on each thread until the time is over, and at least once. */
  public Rate during(Duration duration, int threads, Step step)
      throws IOException, InterruptedException {
    return during(duration, threads, Long.MAX_VALUE, step);
  }

  /** The same, but a thread stops early after {@code maxSteps}. */
  public Rate during(Duration duration, int threads, long maxSteps, Step step)
      throws IOException, InterruptedException {
    long cpuBefore = cpuMicros();
    long began = System.nanoTime();
    List<Callable<Long>> loops = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      int thread = i;
      loops.add(() -> {
        long count = 0;
        do {
          step.run(thread, count++);
        } while (count < maxSteps && System.nanoTime() - began < duration.toNanos());
        return count;
      });
    }
    long total = runAll(loops, threads).stream().mapToLong(Long::longValue).sum();
    return rate(total, began, cpuBefore);
  }

  /** Returns the results in the order of the tasks, or throws the first one's failure. */
  public static <T> List<T> runAll(List<Callable<T>> tasks, int threads)
      throws IOException, InterruptedException {
    List<T> results = new ArrayList<>();
    try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
      for (Future<T> task : pool.invokeAll(tasks)) {
        results.add(task.get());
      }
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    }
    return results;
  }

  private Rate rate(long operations, long beganNanos, long cpuBefore) {
    double perSecond = operations * 1e9 / (System.nanoTime() - beganNanos);
    return new Rate(perSecond, (double) (cpuMicros() - cpuBefore) / operations);
  }
}
