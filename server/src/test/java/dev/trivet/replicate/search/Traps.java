package dev.trivet.replicate.search;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Delays and crashes that wait at a kind of place: a file call on a kind of file, or the release of
 * a lock in a method. The places are those that any node has passed so far, and each is chosen
 * equally often, so that a rare one gets as many faults as a frequent one. Thread-safe.
 */
final class Traps {
  /** What happens to the next thread that passes. */
  sealed interface Trap {}

  record Delay(long millis) implements Trap {}

  record Crash(boolean isPowerCut, boolean isAfterCall) implements Trap {}

  private final Set<String> fileCalls = ConcurrentHashMap.newKeySet();
  private final Set<String> unlocks = ConcurrentHashMap.newKeySet();
  private final Map<String, Trap> armed = new ConcurrentHashMap<>();
  private volatile Consumer<String> trace = _ -> {};

  /** Removes all traps. */
  void reset(Consumer<String> newTrace) {
    armed.clear();
    trace = newTrace;
  }

  void armFileCall(Random random, Trap trap) {
    arm(fileCalls, random, trap);
  }

  void armUnlock(Random random, Delay delay) {
    arm(unlocks, random, delay);
  }

  private void arm(Set<String> places, Random random, Trap trap) {
    List<String> known = places.stream().sorted().toList();
    if (!known.isEmpty()) {
      armed.put(known.get(random.nextInt(known.size())), trap);
    }
  }

  /** Serves a delay, and returns the crash that waits here, if any. */
  @Nullable Crash atFileCall(String place, String node) {
    fileCalls.add(place);
    return spring(place, node) instanceof Crash crash ? crash : null;
  }

  void afterUnlock(String place) {
    unlocks.add(place);
    var _ = spring(place, Thread.currentThread().getName());
  }

  private @Nullable Trap spring(String place, String victim) {
    Trap trap = armed.remove(place);
    if (trap != null) {
      trace.accept("%s: %s at %s".formatted(victim, trap, place));
    }
    if (trap instanceof Delay(long millis)) {
      Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(millis));
    }
    return trap;
  }
}
