package dev.trivet.logs;

import dev.trivet.common.BoundedMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Rate-limits repeated events of libraries, such as one for each message that a node rejects. Of
 * events that differ only in numbers, one is logged per ten seconds.
 *
 * <p>Thread-safe.
 */
final class Repeats {
  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int MAX_KNOWN = 256;
  private static final int LONGEST_KEY = 100;
  private static final Pattern NUMBERS = Pattern.compile("[0-9a-f]*[0-9][0-9a-f]*");

  /** When the last event was logged, and how many were suppressed since. */
  private record Logged(long nanos, long heldBack) {}

  private final Map<String, Logged> known = new BoundedMap<>(MAX_KNOWN);

  /**
   * Records an event.
   *
   * @param nanos by a monotonic clock
   * @return empty to suppress it; otherwise how many similar events were suppressed since the last
   *     one
   */
  synchronized OptionalLong admit(String message, long nanos) {
    String numberless = NUMBERS.matcher(message).replaceAll("#");
    String key = numberless.substring(0, Math.min(LONGEST_KEY, numberless.length()));
    Logged last = known.get(key);
    if (last != null && nanos - last.nanos < QUIET_NANOS) {
      known.put(key, new Logged(last.nanos, last.heldBack + 1));
      return OptionalLong.empty();
    }
    known.put(key, new Logged(nanos, 0));
    return OptionalLong.of(last == null ? 0 : last.heldBack);
  }
}
