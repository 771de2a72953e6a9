package dev.trivet.localio;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The calls of the C library that Java lacks. Loaded at its first use, since linking takes longer
 * than a small copy. Thread-safe.
 */
final class Libc {
  static final int ENODATA = 61;
  static final int EOPNOTSUPP = 95;

  private static final int MAX_ARGUMENTS = 5;
  private static final StructLayout STATE = Linker.Option.captureStateLayout();
  private static final long ERRNO =
      STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));

  /** By name. Only constants are passed, so it stays small. */
  private static final Map<String, MemorySegment> FUNCTIONS = new ConcurrentHashMap<>();

  @SuppressWarnings("restricted") // The arguments are integers, which are passed in registers.
  private static final MethodHandle ANY =
      Linker.nativeLinker()
          .downcallHandle(
              FunctionDescriptor.of(
                  JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
              Linker.Option.captureCallState("errno"));

  private Libc() {}

  /** Returns the result, or after a failure the negated errno. */
  static int call(String function, long... arguments) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      int result = (int) invoke(function, state, arguments);
      return result < 0 ? -state.get(JAVA_INT, ERRNO) : result;
    }
  }

  private static long invoke(String function, MemorySegment state, long... arguments) {
    MemorySegment address =
        FUNCTIONS.computeIfAbsent(function, Linker.nativeLinker().defaultLookup()::findOrThrow);
    long[] all = Arrays.copyOf(arguments, MAX_ARGUMENTS);
    try {
      return (long) ANY.invokeExact(address, state, all[0], all[1], all[2], all[3], all[4]);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call " + function, e);
    }
  }

  /** The address of a copy of the bytes that ends with a zero. */
  static long text(Arena arena, ByteString bytes) {
    return arena
        .allocateFrom(JAVA_BYTE, Arrays.copyOf(bytes.toByteArray(), bytes.size() + 1))
        .address();
  }

  /** Returns the result of a call, unless that is a failure. */
  @CanIgnoreReturnValue
  @SuppressWarnings("restricted") // The text ends with a zero.
  static int require(int result, Path file) throws IOException {
    if (result >= 0) {
      return result;
    }
    try (Arena arena = Arena.ofConfined()) {
      long reason = invoke("strerror", arena.allocate(STATE), -result);
      throw new FileSystemException(
          file.toString(),
          null,
          MemorySegment.ofAddress(reason).reinterpret(Integer.MAX_VALUE).getString(0));
    }
  }
}
