package dev.trivet.mount.kernel;

import static dev.trivet.common.Libc.orErrno;

import dev.trivet.common.Libc;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;

/**
 * The calls with which a FUSE server opens, mounts, reads and writes its device. Each returns the
 * call's result, or {@code -errno}; {@code state} is a segment of {@link Libc#CALL_STATE} that no
 * other thread uses meanwhile.
 */
final class DeviceCalls {
  private static final ValueLayout.OfInt INT = ValueLayout.JAVA_INT;
  private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG;
  private static final MemoryLayout POINTER = ValueLayout.ADDRESS;

  private static final MethodHandle READ =
      function("read", FunctionDescriptor.of(LONG, INT, POINTER, LONG));
  private static final MethodHandle WRITE =
      function("write", FunctionDescriptor.of(LONG, INT, POINTER, LONG));
  private static final MethodHandle OPEN =
      Libc.bind(
          "open",
          FunctionDescriptor.of(INT, POINTER, INT, INT),
          Libc.CAPTURE_ERRNO,
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle CLOSE = function("close", FunctionDescriptor.of(INT, INT));
  private static final MethodHandle MOUNT =
      function("mount", FunctionDescriptor.of(INT, POINTER, POINTER, POINTER, LONG, POINTER));
  private static final MethodHandle UMOUNT2 =
      function("umount2", FunctionDescriptor.of(INT, POINTER, INT));

  private DeviceCalls() {}

  static long read(MemorySegment state, int descriptor, MemorySegment buffer, long size) {
    try {
      return orErrno((long) READ.invokeExact(state, descriptor, buffer, size), state);
    } catch (Throwable e) {
      throw broken(e);
    }
  }

  static long write(MemorySegment state, int descriptor, MemorySegment buffer, long size) {
    try {
      return orErrno((long) WRITE.invokeExact(state, descriptor, buffer, size), state);
    } catch (Throwable e) {
      throw broken(e);
    }
  }

  static int open(MemorySegment state, MemorySegment path, int flags) {
    try {
      return (int) orErrno((int) OPEN.invokeExact(state, path, flags, 0), state);
    } catch (Throwable e) {
      throw broken(e);
    }
  }

  static int close(MemorySegment state, int descriptor) {
    try {
      return (int) orErrno((int) CLOSE.invokeExact(state, descriptor), state);
    } catch (Throwable e) {
      throw broken(e);
    }
  }

  static int mount(
      MemorySegment state,
      MemorySegment source,
      MemorySegment directory,
      MemorySegment type,
      long flags,
      MemorySegment options) {
    try {
      return (int)
          orErrno((int) MOUNT.invokeExact(state, source, directory, type, flags, options), state);
    } catch (Throwable e) {
      throw broken(e);
    }
  }

  static int umount2(MemorySegment state, MemorySegment directory, int flags) {
    try {
      return (int) orErrno((int) UMOUNT2.invokeExact(state, directory, flags), state);
    } catch (Throwable e) {
      throw broken(e);
    }
  }

  private static IllegalStateException broken(Throwable e) {
    return new IllegalStateException("a native call could not be made", e);
  }

  private static MethodHandle function(String name, FunctionDescriptor descriptor) {
    return Libc.bind(name, descriptor, Libc.CAPTURE_ERRNO);
  }
}
