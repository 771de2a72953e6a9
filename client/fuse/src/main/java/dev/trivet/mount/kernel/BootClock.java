package dev.trivet.mount.kernel;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * The time since boot, including time spent suspended. {@link System#nanoTime} stops during a
 * suspend, so by that clock an expired session would still seem live.
 */
public final class BootClock {
  private static final int CLOCK_BOOTTIME = 7;
  private static final long NANOS = 1_000_000_000L;

  private BootClock() {}

  /** Monotonic nanoseconds. */
  public static long nanoTime() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(Libc.CALL_STATE);
      MemorySegment time = arena.allocate(ValueLayout.JAVA_LONG, 2);
      int result = Libc.clockGetTime(state, CLOCK_BOOTTIME, time);
      if (result != 0) {
        throw new IllegalStateException("there is no CLOCK_BOOTTIME: errno " + -result);
      }
      return time.getAtIndex(ValueLayout.JAVA_LONG, 0) * NANOS
          + time.getAtIndex(ValueLayout.JAVA_LONG, 1);
    }
  }
}
