package dev.trivet.driver.csi.kubernetes;

import dev.trivet.duties.Duty;
import dev.trivet.duties.DutyRunner;
import dev.trivet.duties.Schedule;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/** A copy of a collection, kept up to date by a watch. It may lag. Thread-safe. */
public final class WatchCache implements AutoCloseable {
  private static final Schedule SCHEDULE = Schedule.every(Duration.ofMillis(200)).startingAtOnce();

  /** Further objects are left out, and the collection is listed again after each watch. */
  private static final int MAX_OBJECTS = 5_000;

  private final KubernetesApi api;
  private final String path;
  private final Predicate<ApiObject> filter;
  private final Duty duty;
  private volatile Map<String, ApiObject> byUid = Map.of();
  private volatile String version = "";
  private volatile boolean isCurrent;
  private volatile boolean hasOverflowed;

  private WatchCache(KubernetesApi api, String path, Predicate<ApiObject> filter) {
    this.api = api;
    this.path = path;
    this.filter = filter;
    this.duty = Duty.named("watch of " + path, SCHEDULE).running(this::step);
  }

  public static WatchCache start(KubernetesApi api, String path) {
    return start(api, path, _ -> true);
  }

  /** Holds only the objects that pass the filter. */
  public static WatchCache start(KubernetesApi api, String path, Predicate<ApiObject> filter) {
    WatchCache cache = new WatchCache(api, path, filter);
    DutyRunner.standalone().start(cache.duty);
    return cache;
  }

  public List<ApiObject> objects() {
    return List.copyOf(byUid.values());
  }

  /** Whether it has all objects, and its watch is not known to have failed. */
  public boolean isSynced() {
    return isCurrent && !hasOverflowed;
  }

  private void step() {
    try {
      follow();
    } catch (RuntimeException e) {
      isCurrent = false;
      throw e;
    }
  }

  private void follow() {
    if (!isSynced()) {
      isCurrent = false;
      hasOverflowed = false;
      Map<String, ApiObject> listed = new ConcurrentHashMap<>();
      version = api.list(path, object -> update(listed, object));
      byUid = listed;
      isCurrent = true;
    }
    Map<String, ApiObject> objects = byUid;
    api.watch(path, version, event -> apply(objects, event));
  }

  private void apply(Map<String, ApiObject> objects, ApiObject event) {
    ApiObject object = event.object("object");
    switch (event.text("type")) {
      case "ADDED", "MODIFIED" -> update(objects, object);
      case "DELETED" -> objects.remove(object.uid());
      case "BOOKMARK" -> {}
      default -> throw new ApiException(0, object.text("message"), null);
    }
    version = object.resourceVersion();
  }

  private void update(Map<String, ApiObject> objects, ApiObject object) {
    if (!filter.test(object)) {
      objects.remove(object.uid());
    } else if (objects.size() < MAX_OBJECTS || objects.containsKey(object.uid())) {
      objects.put(object.uid(), object);
    } else {
      hasOverflowed = true;
    }
  }

  @Override
  public void close() {
    duty.close();
  }
}
