package dev.trivet.common;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout.PathElement;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The binding of the C library. Use {@link #call}, or {@link #bind} on a hot path. */
@SuppressWarnings("restricted")
public final class Libc {
  /** Where a handle that was bound with {@link #CAPTURE_ERRNO} leaves that. */
  public static final StructLayout CALL_STATE = Linker.Option.captureStateLayout();

  public static final Linker.Option CAPTURE_ERRNO = Linker.Option.captureCallState("errno");

  private static final VarHandle ERRNO = CALL_STATE.varHandle(PathElement.groupElement("errno"));

  /** By name. Only constants are passed, so it stays small. */
  private static final Map<String, MemorySegment> ADDRESSES = new ConcurrentHashMap<>();

  /** Takes the function's address first. */
  private static final MethodHandle ANY =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
              CAPTURE_ERRNO);

  private Libc() {}

  /**
   * Calls a function whose arguments are up to five integers or addresses, which both supported
   * architectures pass in registers. Returns its result, or {@code -errno}.
   */
  public static int call(String function, long... arguments) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(CALL_STATE);
      int result = (int) invoke(state, function, arguments);
      return (int) orErrno(result, state);
    }
  }

  /** Like {@link #call}, for a function that returns 64 bits. An error is not translated. */
  public static long callForLong(String function, long... arguments) {
    try (Arena arena = Arena.ofConfined()) {
      return invoke(arena.allocate(CALL_STATE), function, arguments);
    }
  }

  private static long invoke(MemorySegment state, String name, long... arguments) {
    long[] all = Arrays.copyOf(arguments, 5);
    try {
      return (long) ANY.invokeExact(address(name), state, all[0], all[1], all[2], all[3], all[4]);
    } catch (Throwable e) {
      throw new IllegalStateException("failed to call " + name, e);
    }
  }

  public static MethodHandle bind(
      String function, FunctionDescriptor descriptor, Linker.Option... options) {
    return Linker.nativeLinker().downcallHandle(address(function), descriptor, options);
  }

  public static MemorySegment address(String function) {
    return ADDRESSES.computeIfAbsent(function, Linker.nativeLinker().defaultLookup()::findOrThrow);
  }

  /** Replaces a negative result with {@code -errno}. */
  public static long orErrno(long result, MemorySegment state) {
    return result < 0 ? -(int) ERRNO.get(state, 0L) : result;
  }

  /** Returns a result that is not an error. */
  public static int require(int result, String what) throws IOException {
    if (result < 0) {
      throw new IOException(what + " failed: errno " + -result);
    }
    return result;
  }
}
