package dev.trivet.watch;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Wakes the requests that wait for a change of a shared volume or its mounts. Volumes are hashed
 * into a fixed number of slots, so a request may be woken for another volume. Thread-safe.
 */
public final class MountSignals {
  private static final int SLOTS = 256;

  private final AtomicReferenceArray<@Nullable CountDownLatch> slots =
      new AtomicReferenceArray<>(SLOTS);
  private final AtomicInteger waiting = new AtomicInteger();
  private final Map<Long, List<Listener>> listeners = new ConcurrentHashMap<>();

  /**
   * Is told of one volume's events. Its methods may run on the apply thread, and must not block.
   */
  public interface Listener {
    void changed();

    /** A mount has acknowledged changes, and nothing else has happened. */
    void acknowledged();
  }

  /** A change that may have happened since {@link #next} was called. */
  public final class Signal {
    private final CountDownLatch latch;

    private Signal(CountDownLatch latch) {
      this.latch = latch;
    }

    /** Returns false if nothing happened in time. */
    public boolean await(long nanos) throws InterruptedException {
      waiting.incrementAndGet();
      try {
        return latch.await(nanos, TimeUnit.NANOSECONDS);
      } finally {
        waiting.decrementAndGet();
      }
    }
  }

  /** Must be called before the rows are read, so that no change is missed. */
  public Signal next(long volume) {
    CountDownLatch fresh = new CountDownLatch(1);
    CountDownLatch present = slots.compareAndExchange(Math.floorMod(volume, SLOTS), null, fresh);
    return new Signal(present == null ? fresh : present);
  }

  /** Adds a listener, and returns what removes it. */
  public Runnable listen(long volume, Listener listener) {
    listeners.merge(
        volume,
        List.of(listener),
        (some, added) -> Stream.concat(some.stream(), added.stream()).toList());
    return () ->
        listeners.computeIfPresent(
            volume,
            (_, all) -> {
              List<Listener> others = all.stream().filter(each -> !each.equals(listener)).toList();
              return others.isEmpty() ? null : others;
            });
  }

  /** Wakes the requests and listeners that wait for this volume. */
  public void changed(long volume) {
    wakeRequests(volume);
    listeners.getOrDefault(volume, List.of()).forEach(Listener::changed);
  }

  /** As {@link #changed}, for an acknowledgement that is not in the log. */
  public void acknowledged(long volume) {
    wakeRequests(volume);
    listeners.getOrDefault(volume, List.of()).forEach(Listener::acknowledged);
  }

  private void wakeRequests(long volume) {
    CountDownLatch latch = slots.getAndSet(Math.floorMod(volume, SLOTS), null);
    if (latch != null) {
      latch.countDown();
    }
  }

  boolean isAwaited() {
    return waiting.get() > 0 || !listeners.isEmpty();
  }
}
