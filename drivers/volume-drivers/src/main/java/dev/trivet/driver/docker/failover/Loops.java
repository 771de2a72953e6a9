package dev.trivet.driver.docker.failover;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.TrivetException;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats rounds of work, each on its own thread, because a swarm or a cluster without a leader
 * keeps requests waiting. Thread-safe.
 */
final class Loops implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Loops.class);
  private static final Duration AFTER_DEFECT = Duration.ofSeconds(30);

  interface Round {
    /** Returns the time until the next round. */
    Duration run() throws IOException;
  }

  @GuardedBy("this") private final List<Thread> threads = new ArrayList<>();

  @GuardedBy("this") private boolean isClosed;

  synchronized void start(String name, Duration afterFailure, Round round) {
    if (!isClosed) {
      threads.add(Thread.ofVirtual().name(name).start(() -> repeat(name, afterFailure, round)));
    }
  }

  private void repeat(String name, Duration afterFailure, Round round) {
    try {
      while (!isClosed()) {
        Duration pause = afterFailure;
        try {
          pause = round.run();
        } catch (TrivetException | StatusRuntimeException | IOException e) {
          LOG.debug("{} will retry: {}", name, e.getMessage());
        } catch (RuntimeException e) {
          LOG.warn(getMarker("Loops.failed"), "{} will retry", name, e);
          pause = AFTER_DEFECT;
        }
        Thread.sleep(pause);
      }
    } catch (InterruptedException _) {
      // The driver is stopping.
    }
  }

  private synchronized boolean isClosed() {
    return isClosed;
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    threads.forEach(Thread::interrupt);
  }
}
