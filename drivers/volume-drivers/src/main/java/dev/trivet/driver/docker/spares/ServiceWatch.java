package dev.trivet.driver.docker.spares;

import dev.trivet.docker.model.Task;
import dev.trivet.errors.TrivetException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a recent view of one task and its service. It has its own thread, because a swarm without a
 * leader keeps requests waiting.
 */
final class ServiceWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ServiceWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(2);
  private static final Duration MIN_INTERVAL = Duration.ofMillis(200);

  private final LocalDocker docker;
  private final Task task;
  private final Semaphore requests = new Semaphore(0);
  private final Thread thread;
  private volatile @Nullable ServiceView view;
  private volatile boolean hasStarted;
  private volatile boolean isDaemonGone;
  private volatile boolean wasDemoted;
  private volatile boolean isClosed;

  ServiceWatch(LocalDocker docker, Task task) {
    this.docker = docker;
    this.task = task;
    this.thread = Thread.ofVirtual().name("spare-service-watch").unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  /** Null until the swarm has responded once. */
  @Nullable ServiceView view() {
    return view;
  }

  boolean hasStarted() {
    return hasStarted;
  }

  boolean isDaemonGone() {
    return isDaemonGone;
  }

  boolean wasDemoted() {
    return wasDemoted;
  }

  /** Asks for a new view soon. */
  void refresh() {
    if (requests.availablePermits() == 0) {
      requests.release();
    }
  }

  private void run() {
    try {
      while (!isClosed) {
        look();
        Thread.sleep(MIN_INTERVAL);
        var _ = requests.tryAcquire(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException _) {
      // The watch was closed.
    }
  }

  private void look() {
    try {
      hasStarted = docker.hasStarted(task.id());
      view = docker.view(task.serviceId());
    } catch (TrivetException e) {
      wasDemoted = LocalDocker.isFromWorker(e);
      isDaemonGone = !docker.acceptsRequests();
      LOG.debug("failed to ask Docker about task {}: {}", task.id(), e.getMessage());
    }
  }

  @Override
  public void close() {
    isClosed = true;
    thread.interrupt();
  }
}
