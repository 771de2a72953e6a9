package dev.trivet.watch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.etcd.Event;
import dev.trivet.state.entry.Change.KeysChanged;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Records the events that it receives, and knows the expected ones. */
final class Watcher implements WatchSink {
  private final Interest interest;
  private final long start;
  final List<KeysChanged> got = new ArrayList<>();
  private int calls;
  private boolean isReady = true;
  private boolean isCancelled;
  private boolean isCalledAfterCancel;
  private boolean isInside;
  private boolean isUnflushed;
  private long compacted;
  private @Nullable TrivetException failure;
  private final History history;
  final Watch watch;

  Watcher(WatchHub hub, History history, Random random) {
    this.history = history;
    String key = "k" + random.nextInt(History.KEYS);
    interest = random.nextBoolean() ? new OneKey(key) : event -> isOf(key, event);
    long current = history.currentRevision();
    long asked =
        switch (random.nextInt(3)) {
          case 0 -> 0;
          case 1 -> 2 + random.nextLong(current);
          default -> current + random.nextInt(20);
        };
    start = asked == 0 ? current + 1 : asked;
    watch = hub.watch(interest, asked, this);
  }

  Watcher(WatchHub hub, long start, Interest interest) {
    this.history = new History();
    this.interest = interest;
    this.start = start;
    watch = hub.watch(interest, start, this);
  }

  synchronized void pause() {
    isReady = false;
  }

  void proceed() {
    synchronized (this) {
      isReady = true;
    }
    watch.resume();
  }

  void cancel() {
    watch.cancel();
    synchronized (this) {
      isCancelled = true;
    }
  }

  synchronized int calls() {
    return calls;
  }

  synchronized boolean isCancelled() {
    return isCancelled;
  }

  synchronized long compactedRevision() {
    return compacted;
  }

  synchronized @Nullable TrivetException failure() {
    return failure;
  }

  synchronized void check(String seed, long end) {
    assertThat(isCalledAfterCancel).as(seed).isFalse();
    assertThat(failure).as(seed).isNull();
    List<KeysChanged> expected = history.expected(start, end, interest);
    if (isCancelled) {
      List<KeysChanged> whole = isInside ? got.subList(0, got.size() - 1) : got;
      assertThat(expected.subList(0, whole.size())).as(seed).isEqualTo(whole);
    } else {
      assertThat(got).as(seed).isEqualTo(expected);
    }
  }

  @Override
  public synchronized boolean isReady() {
    return isReady;
  }

  @Override
  public boolean wantsPrevious() {
    return false;
  }

  @Override
  public synchronized void onEvents(List<KeysChanged> revisions) {
    isCalledAfterCancel |= isCancelled;
    for (KeysChanged change : revisions) {
      List<Event> events = new ArrayList<>();
      if (isInside) {
        assertThat(got.getLast().revision()).isEqualTo(change.revision());
        events.addAll(got.removeLast().events());
      }
      events.addAll(change.events());
      assertThat(events).isNotEmpty();
      got.add(new KeysChanged(change.revision(), events));
      isInside = !change.isLast();
    }
    calls++;
    isUnflushed = true;
  }

  @Override
  public synchronized void flush() {
    isUnflushed = false;
  }

  synchronized boolean isUnflushed() {
    return isUnflushed;
  }

  @Override
  public synchronized void onCompacted(long compactedRevision) {
    compacted = compactedRevision;
  }

  @Override
  public synchronized void onFailed(TrivetException why) {
    failure = why;
  }

  private static boolean isOf(String key, Event event) {
    return event.getKv().getKey().toStringUtf8().equals(key);
  }

  /** Names its key, so that it is not matched against others. */
  private record OneKey(String key) implements Interest {
    @Override
    public boolean isIn(Event event) {
      return isOf(key, event);
    }

    @Override
    public Set<ByteString> keys() {
      return Set.of(ByteString.copyFromUtf8(key));
    }
  }
}
