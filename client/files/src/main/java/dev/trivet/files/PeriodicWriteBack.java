package dev.trivet.files;

import dev.trivet.errors.TrivetException;
import dev.trivet.files.threads.Threads;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes back data that programs neither sync nor close, a few seconds after it was written. If
 * this machine is lost, a log file that stays open is on the cluster except for its last lines. A
 * dedicated thread checks the files. A file that is rejected repeatedly is retried with backoff,
 * and does not hold up the others.
 */
public final class PeriodicWriteBack implements AutoCloseable {
  /** Data that two consecutive checks find is written back, so it is at most two intervals old. */
  private static final Duration PAUSE = Duration.ofMillis(2500);

  private static final Logger LOG = LoggerFactory.getLogger(PeriodicWriteBack.class);

  private final Runnable writeBack;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final Thread thread = Threads.unstarted("volume-write-back", this::runUntilClosed);

  public PeriodicWriteBack(Runnable writeBack) {
    this.writeBack = writeBack;
  }

  public void start() {
    thread.start();
  }

  /** Starts no further write-back. */
  public void cancel() {
    closing.countDown();
  }

  /** Waits for a running write-back. */
  @Override
  public void close() {
    cancel();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void runUntilClosed() {
    try {
      while (!closing.await(PAUSE.toNanos(), TimeUnit.NANOSECONDS)) {
        writeBackOld();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void writeBackOld() {
    try {
      writeBack.run();
    } catch (TrivetException e) {
      // The bytes are retained: the next fsync or close retries and reports the error.
      LOG.warn("what was written some seconds ago could not be stored yet", e);
    }
  }
}
