package dev.trivet.driver.csi.kubernetes;

import static org.slf4j.MarkerFactory.getMarker;

import dev.trivet.errors.Outage;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs each reconciler on its own thread, so that a slow one does not delay the others. */
public final class Reconcilers implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Reconcilers.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final List<Thread> threads;
  private volatile boolean isClosed;

  private Reconcilers(List<Reconciler> reconcilers, BooleanSupplier mayRun) {
    this.threads =
        reconcilers.stream()
            .map(each -> Thread.ofVirtual().name("reconciler").unstarted(() -> run(each, mayRun)))
            .toList();
  }

  /**
   * Starts the threads.
   *
   * @param mayRun checked before each pass
   */
  public static Reconcilers start(List<Reconciler> reconcilers, BooleanSupplier mayRun) {
    Reconcilers running = new Reconcilers(reconcilers, mayRun);
    running.threads.forEach(Thread::start);
    return running;
  }

  private void run(Reconciler reconciler, BooleanSupplier mayRun) {
    Outage outage = new Outage();
    try (reconciler) {
      while (!isClosed) {
        try {
          if (mayRun.getAsBoolean()) {
            reconciler.reconcile();
            if (outage.ended()) {
              LOG.info(
                  getMarker("Reconcilers.recovered"),
                  "{} works again",
                  reconciler.getClass().getSimpleName());
            }
          }
        } catch (RuntimeException e) {
          if (!isClosed && outage.failed(e.toString())) {
            LOG.warn(
                getMarker("Reconcilers.failed"),
                "{} failed and will retry: {}",
                reconciler.getClass().getSimpleName(),
                e.toString());
          }
        }
        Thread.sleep(INTERVAL);
      }
    } catch (InterruptedException _) {
      // The reconcilers were closed.
    }
  }

  /** Interrupts the threads without waiting for them. */
  @Override
  public void close() {
    isClosed = true;
    threads.forEach(Thread::interrupt);
  }
}
