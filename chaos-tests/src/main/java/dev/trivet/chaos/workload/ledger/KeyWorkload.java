package dev.trivet.chaos.workload.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import dev.trivet.chaos.environment.Clusters;
import dev.trivet.client.Query;
import dev.trivet.client.TrivetClient;
import dev.trivet.client.Watch;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.KeyValue;
import dev.trivet.proto.etcd.RangeRequest;
import dev.trivet.proto.etcd.RangeResponse;
import dev.trivet.proto.etcd.WatchCreateRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Puts each key once, under a watch. Checks that each acknowledged key has its value and was
 * written exactly once, and that the watch delivered every stored key once and in order.
 */
public final class KeyWorkload implements Workload {
  private static final int THREADS = 8;

  /** Work enough to notice a stall, and not so much that it makes one. */
  private static final long PAUSE_MILLIS = 50;

  private static final int PAGE = 1_000;
  private static final long WATCH_WAIT_MILLIS = 30_000;

  private final String names = Clusters.unusedName("chaos");
  private final ByteString first = ByteString.copyFromUtf8(names + "/");

  /** '0' is the character after the slash. */
  private final ByteString end = ByteString.copyFromUtf8(names + "0");

  private final TrivetClient client;
  private final Ledger ledger = new Ledger();
  private final Writers writers = new Writers(ledger);
  private final List<Event> seen = new ArrayList<>();
  private final Watch watch;
  private final long pauseMillis;

  public KeyWorkload(List<String> endpoints) {
    this(endpoints, PAUSE_MILLIS);
  }

  /**
   * @param pauseMillis between two writes of a thread
   */
  public KeyWorkload(List<String> endpoints, long pauseMillis) {
    this.pauseMillis = pauseMillis;
    client = Clusters.connect(endpoints);
    watch =
        client.watch(
            WatchCreateRequest.newBuilder()
                .setKey(first)
                .setRangeEnd(end)
                .setStartRevision(nextRevision())
                .build(),
            response -> {
              synchronized (seen) {
                seen.addAll(response.getEventsList());
                seen.notifyAll();
              }
            });
  }

  /** Skips earlier revisions, which may be compacted. Returns 1 if no node responds yet. */
  private long nextRevision() {
    try {
      return client.keys().range(Query.key(first)).getHeader().getRevision() + 1;
    } catch (TrivetException _) {
      return 1;
    }
  }

  @Override
  public String name() {
    return "keys";
  }

  @Override
  public void start() {
    writers.start(
        names,
        THREADS,
        pauseMillis,
        (name, number) -> {
          String value = name.hashCode() + ":" + number;
          client.keys().put(ByteString.copyFromUtf8(name), ByteString.copyFromUtf8(value));
          return value;
        });
  }

  @Override
  public void stop() throws InterruptedException {
    writers.stop();
  }

  @Override
  public Ledger ledger() {
    return ledger;
  }

  @Override
  public List<String> check() {
    Map<String, KeyValue> stored = readAll();
    Map<String, String> values = new HashMap<>();
    stored.forEach((key, pair) -> values.put(key, pair.getValue().toString(UTF_8)));
    List<String> broken = new ArrayList<>(ledger.differences(values));
    stored.forEach((key, pair) -> {
      if (pair.getVersion() != 1) {
        broken.add("key " + key + " was written " + pair.getVersion() + " times");
      }
    });
    broken.addAll(checkWatch(stored));
    return broken;
  }

  private List<String> checkWatch(Map<String, KeyValue> stored) {
    List<Event> events = awaitEvents(stored.size());
    List<String> broken = new ArrayList<>();
    if (watch.ended().isCompletedExceptionally()) {
      broken.add("the watch gave up: " + watch.ended().exceptionNow());
    }
    Map<String, Long> revisions = new HashMap<>();
    long last = 0;
    for (Event event : events) {
      KeyValue pair = event.getKv();
      if (pair.getModRevision() <= last) {
        broken.add("the watch went from revision " + last + " to " + pair.getModRevision());
      }
      last = pair.getModRevision();
      if (revisions.put(pair.getKey().toString(UTF_8), last) != null) {
        broken.add("the watch saw key " + pair.getKey().toString(UTF_8) + " twice");
      }
    }
    stored.forEach((key, pair) -> {
      Long revision = revisions.get(key);
      if (revision == null || revision != pair.getModRevision()) {
        broken.add(
            "key %s has revision %d, the watch saw it at %s"
                .formatted(key, pair.getModRevision(), revision));
      }
    });
    return broken;
  }

  private List<Event> awaitEvents(int count) {
    long endNanos = System.nanoTime() + WATCH_WAIT_MILLIS * 1_000_000;
    synchronized (seen) {
      try {
        while (seen.size() < count && System.nanoTime() < endNanos) {
          seen.wait(WATCH_WAIT_MILLIS / 30);
        }
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
      return List.copyOf(seen);
    }
  }

  private Map<String, KeyValue> readAll() {
    Map<String, KeyValue> all = new TreeMap<>();
    ByteString from = first;
    while (true) {
      RangeResponse page =
          client
              .keys()
              .range(
                  RangeRequest.newBuilder().setKey(from).setRangeEnd(end).setLimit(PAGE).build());
      page.getKvsList().forEach(pair -> all.put(pair.getKey().toString(UTF_8), pair));
      if (!page.getMore()) {
        return all;
      }
      from = page.getKvs(page.getKvsCount() - 1).getKey().concat(ByteString.copyFrom(new byte[1]));
    }
  }

  @Override
  public void close() {
    watch.close();
    client.close();
  }
}
