package dev.trivet.demo;

import com.google.protobuf.ByteString;
import dev.trivet.client.Keys;
import dev.trivet.errors.TrivetException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Threads that write each number once, under its own key. A failed write is not retried. The
 * outcome of each is recorded.
 *
 * <p>Invariant: once all threads have ended, every attempted number is in exactly one of {@code
 * acknowledged}, {@code unknown} and {@code rejected}.
 */
final class Writers {
  static final String PREFIX = "demo/";

  /** Far more than a demo writes; it bounds what is recorded and compared. */
  private static final int MOST_NUMBERS = 200_000;

  private final Keys keys;
  private final AtomicInteger nextNumber = new AtomicInteger(1);
  private final Map<Integer, Long> acknowledged = new ConcurrentHashMap<>();
  private final Set<Integer> unknown = ConcurrentHashMap.newKeySet();
  private final Set<Integer> rejected = ConcurrentHashMap.newKeySet();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean isStopping;

  /** Guarded by this object's lock, like the longest pause. */
  private long lastResponseNanos = System.nanoTime();

  private long longestPauseNanos;

  Writers(Keys keys) {
    this.keys = keys;
  }

  void start(int count) {
    restartPause();
    for (int i = 0; i < count; i++) {
      threads.add(Thread.ofVirtual().name("demo-writer-" + i).start(this::write));
    }
  }

  /** Returns when every write in flight has completed. */
  void stop() throws InterruptedException {
    isStopping = true;
    for (Thread thread : threads) {
      thread.join();
    }
  }

  /** Revision by number. */
  Map<Integer, Long> acknowledged() {
    return acknowledged;
  }

  /** Numbers whose write may or may not have been applied. */
  Set<Integer> unknown() {
    return unknown;
  }

  /** Numbers whose write was rejected, and which must never be visible. */
  Set<Integer> rejected() {
    return rejected;
  }

  /** Forgets the longest pause so far. */
  synchronized void restartPause() {
    longestPauseNanos = 0;
    lastResponseNanos = System.nanoTime();
  }

  /** The longest time in which no write at all was acknowledged. */
  synchronized long longestPauseNanos() {
    return longestPauseNanos;
  }

  static ByteString key(int number) {
    return ByteString.copyFromUtf8(PREFIX + "%07d".formatted(number));
  }

  static ByteString value(int number) {
    return ByteString.copyFromUtf8("number " + number);
  }

  private void write() {
    while (!isStopping) {
      int number = nextNumber.getAndIncrement();
      if (number > MOST_NUMBERS) {
        return;
      }
      try {
        acknowledged.put(number, keys.put(key(number), value(number)).getHeader().getRevision());
        completed();
      } catch (TrivetException e) {
        switch (e.code().effect()) {
          case UNKNOWN -> unknown.add(number);
          default -> rejected.add(number);
        }
      }
    }
  }

  private synchronized void completed() {
    long now = System.nanoTime();
    longestPauseNanos = Math.max(longestPauseNanos, now - lastResponseNanos);
    lastResponseNanos = now;
  }
}
