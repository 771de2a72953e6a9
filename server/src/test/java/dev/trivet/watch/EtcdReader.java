package dev.trivet.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.api.etcd.HandTurnedStream;
import dev.trivet.proto.etcd.Event;
import dev.trivet.proto.etcd.WatchCancelRequest;
import dev.trivet.proto.etcd.WatchCreateRequest;
import dev.trivet.proto.etcd.WatchProgressRequest;
import dev.trivet.proto.etcd.WatchRequest;
import dev.trivet.proto.etcd.WatchResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One stream with many watchers, read as etcd's client reads it and checked against the expected
 * events.
 *
 * <p>Source: {@code watchGRPCStream.run} in etcd's {@code client/v3/watch.go}.
 */
final class EtcdReader {
  private final String seed;
  private final HandTurnedStream stream;
  private final History history;
  private final Queue<WatchCreateRequest> asked = new ArrayDeque<>();
  private final Map<Long, Heard> watchers = new TreeMap<>();
  private boolean awaitsProgress;

  /** What is put together of pieces; null when nothing is. */
  private WatchResponse.@Nullable Builder open;

  EtcdReader(String seed, HandTurnedStream stream, History history) {
    this.seed = seed;
    this.stream = stream;
    this.history = history;
  }

  void watch(Random random) {
    WatchCreateRequest.Builder request =
        WatchCreateRequest.newBuilder().setFragment(random.nextBoolean());
    if (random.nextBoolean()) {
      request.setKey(ByteString.copyFromUtf8("k" + random.nextInt(History.KEYS)));
    } else {
      request.setKey(ByteString.copyFromUtf8("k")).setRangeEnd(ByteString.copyFromUtf8("l"));
    }
    if (random.nextBoolean()) {
      request.setStartRevision(2 + random.nextLong(history.currentRevision()));
    }
    asked.add(request.build());
    stream.send(WatchRequest.newBuilder().setCreateRequest(request).build());
  }

  void cancel(Random random) {
    if (!watchers.isEmpty()) {
      List<Long> ids = List.copyOf(watchers.keySet());
      stream.send(
          WatchRequest.newBuilder()
              .setCancelRequest(
                  WatchCancelRequest.newBuilder().setWatchId(ids.get(random.nextInt(ids.size()))))
              .build());
    }
  }

  void requestProgress() {
    awaitsProgress = true;
    stream.send(
        WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build());
  }

  void setReading(boolean isReading) {
    stream.setReading(isReading);
  }

  void read() {
    stream.received().forEach(this::take);
  }

  /** Every watcher has received all its events. */
  void requireAll() {
    stream.tick();
    read();
    assertThat(asked).as(seed).isEmpty();
    assertThat(awaitsProgress).as("%s: progress is not told", seed).isFalse();
    watchers.values().forEach(each -> each.requireAllUpTo(history.currentRevision()));
  }

  private void take(WatchResponse message) {
    if (open == null || message.getCreated() || message.getCanceled()) {
      open = message.toBuilder();
    } else if (open.getWatchId() == message.getWatchId()) {
      open.addAllEvents(message.getEventsList()).setFragment(message.getFragment());
    }
    if (!open.getFragment()) {
      WatchResponse whole = open.build();
      open = null;
      hear(whole);
    }
  }

  private void hear(WatchResponse message) {
    long id = message.getWatchId();
    if (message.getCreated()) {
      watchers.put(id, new Heard(asked.remove(), message.getHeader().getRevision()));
    } else if (id == -1) {
      awaitsProgress = false;
      watchers.values().forEach(each -> each.requireAllUpTo(message.getHeader().getRevision()));
    } else {
      Heard watcher = watchers.get(id);
      if (watcher == null) {
        throw new AssertionError(seed + ": nobody watches as " + id);
      }
      if (message.getCanceled()) {
        watchers.remove(id);
      } else {
        watcher.events.addAll(message.getEventsList());
        watcher.requireAllUpTo(watcher.events.getLast().getKv().getModRevision());
      }
    }
  }

  /** What a watcher received. */
  private final class Heard {
    final List<Event> events = new ArrayList<>();
    private final WatchCreateRequest request;
    private final long first;

    Heard(WatchCreateRequest request, long created) {
      this.request = request;
      this.first = request.getStartRevision() == 0 ? created + 1 : request.getStartRevision();
    }

    void requireAllUpTo(long revision) {
      List<Event> wanted =
          history.expected(first, revision, this::wants).stream()
              .flatMap(change -> change.events().stream())
              .toList();
      assertThat(events).as("%s: %s", seed, request).isEqualTo(wanted);
    }

    private boolean wants(Event event) {
      return !request.getRangeEnd().isEmpty() || event.getKv().getKey().equals(request.getKey());
    }
  }
}
