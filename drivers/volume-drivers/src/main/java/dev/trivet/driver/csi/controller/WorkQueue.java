package dev.trivet.driver.csi.controller;

import static java.util.stream.Collectors.toSet;

import dev.trivet.driver.csi.kubernetes.ApiException;
import dev.trivet.driver.csi.kubernetes.ApiObject;
import dev.trivet.driver.csi.kubernetes.KubernetesApi;
import dev.trivet.driver.csi.kubernetes.Reconciler;
import dev.trivet.driver.csi.kubernetes.WatchCache;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a task the objects that need it, retries with a backoff, and reports failures as events.
 * Each object is read again first, because a cached one may be outdated.
 */
public final class WorkQueue implements Reconciler {
  private static final Logger LOG = LoggerFactory.getLogger(WorkQueue.class);
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(15);

  /** A failure that stays the same is reported again after this, because events expire. */
  private static final Duration REPORT_INTERVAL = Duration.ofMinutes(10);

  /** Work on one kind of object. */
  public interface Task {
    Resource resource();

    /** The reason in the event about a failure. */
    String failureReason();

    /** Decides from the object alone, on any thread. */
    boolean isNeeded(ApiObject object);

    /** Takes the next step. It is repeated for as long as it is needed. */
    void run(ApiObject object);
  }

  private static final class Attempts {
    String version = "";
    long backoffNanos = Duration.ofMillis(250).toNanos();
    long nextNanos;
    String reported = "";
    long reportedNanos;
  }

  private final KubernetesApi api;
  private final Task task;
  private final WatchCache cache;
  private final Map<String, Attempts> byUid = new HashMap<>();

  private WorkQueue(KubernetesApi api, Task task, WatchCache cache) {
    this.api = api;
    this.task = task;
    this.cache = cache;
  }

  public static WorkQueue start(KubernetesApi api, Task task) {
    return new WorkQueue(
        api, task, WatchCache.start(api, task.resource().collection(), task::isNeeded));
  }

  @Override
  public void reconcile() {
    List<ApiObject> objects = cache.objects();
    byUid.keySet().retainAll(objects.stream().map(ApiObject::uid).collect(toSet()));
    for (ApiObject object : objects) {
      Attempts attempts = byUid.computeIfAbsent(object.uid(), _ -> new Attempts());
      if (!attempts.version.equals(object.resourceVersion())
          || System.nanoTime() - attempts.nextNanos >= 0) {
        attempt(object, attempts);
        attempts.version = object.resourceVersion();
        attempts.backoffNanos = Math.min(2 * attempts.backoffNanos, MAX_BACKOFF.toNanos());
        attempts.nextNanos = System.nanoTime() + attempts.backoffNanos;
      }
    }
  }

  private void attempt(ApiObject cached, Attempts attempts) {
    try {
      ApiObject current = api.get(task.resource().path(cached));
      if (current != null && current.uid().equals(cached.uid()) && task.isNeeded(current)) {
        task.run(current);
      }
    } catch (RuntimeException e) {
      boolean isConflict =
          e instanceof ApiException failure && failure.status() == ApiException.CONFLICT;
      if (!isConflict && !Thread.currentThread().isInterrupted()) {
        report(cached, attempts, String.valueOf(e.getMessage()));
      }
    }
  }

  private void report(ApiObject object, Attempts attempts, String message) {
    long now = System.nanoTime();
    if (!message.equals(attempts.reported)
        || now - attempts.reportedNanos > REPORT_INTERVAL.toNanos()) {
      attempts.reported = message;
      attempts.reportedNanos = now;
      LOG.warn("{} for {}: {}", task.failureReason(), task.resource().path(object), message);
      api.event(object, task.resource().kind, true, task.failureReason(), message);
    }
  }

  @Override
  public void close() {
    cache.close();
  }
}
