package dev.trivet.mount.kernel;

import dev.trivet.common.Libc;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * The time since boot, including time spent suspended. {@link System#nanoTime} stops during a
 * suspend, so by that clock an expired session would still seem live.
 */
public final class BootClock {
  private static final int CLOCK_BOOTTIME = 7;
  private static final long NANOS = 1_000_000_000L;

  /** Each FUSE request reads the clock, so the call uses no native memory and captures no errno. */
  private static final MethodHandle CLOCK_GETTIME =
      Libc.bind(
          "clock_gettime",
          FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT, ValueLayout.ADDRESS),
          Linker.Option.critical(/* allowHeapAccess= */ true));

  private BootClock() {}

  /** Monotonic nanoseconds. */
  public static long nanoTime() {
    long[] time = new long[2];
    int result;
    try {
      result = (int) CLOCK_GETTIME.invokeExact(CLOCK_BOOTTIME, MemorySegment.ofArray(time));
    } catch (Throwable e) {
      throw new IllegalStateException("failed to call clock_gettime", e);
    }
    if (result != 0) {
      throw new IllegalStateException("there is no CLOCK_BOOTTIME");
    }
    return time[0] * NANOS + time[1];
  }
}
