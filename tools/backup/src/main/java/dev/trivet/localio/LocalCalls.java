package dev.trivet.localio;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import dev.trivet.common.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Java hides ACLs, and stores most times before 1970 as 1970, so this calls the C library. */
final class LocalCalls implements PathCalls {
  private static final int ENODATA = 61;
  private static final int EOPNOTSUPP = 95;
  private static final int AT_FDCWD = -100;
  private static final int AT_SYMLINK_NOFOLLOW = 0x100;
  private static final long SECOND_NANOS = 1_000_000_000;

  @Override
  public Path linkTarget(ByteString target) {
    return RawPaths.linkTarget(target);
  }

  @Override
  public @Nullable ByteString xattr(Path file, ByteString name) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long path = text(arena, RawPaths.bytesOf(file));
      long key = text(arena, name);
      int size = Libc.call("getxattr", path, key, 0, 0);
      if (size == -ENODATA || size == -EOPNOTSUPP) {
        return null;
      }
      MemorySegment value = arena.allocate(require(size, file));
      int length = require(Libc.call("getxattr", path, key, value.address(), size), file);
      return ByteString.copyFrom(value.asByteBuffer(), Math.min(size, length));
    }
  }

  @Override
  public void setXattr(Path file, ByteString name, @Nullable ByteString value) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long path = text(arena, RawPaths.bytesOf(file));
      long key = text(arena, name);
      require(
          value == null
              ? Libc.call("lremovexattr", path, key)
              : Libc.call("lsetxattr", path, key, text(arena, value), value.size(), 0),
          file);
    }
  }

  @Override
  public void setTimes(Path file, long modifiedNanos, long accessedNanos) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment times =
          arena.allocateFrom(
              JAVA_LONG,
              Math.floorDiv(accessedNanos, SECOND_NANOS),
              Math.floorMod(accessedNanos, SECOND_NANOS),
              Math.floorDiv(modifiedNanos, SECOND_NANOS),
              Math.floorMod(modifiedNanos, SECOND_NANOS));
      long path = text(arena, RawPaths.bytesOf(file));
      require(Libc.call("utimensat", AT_FDCWD, path, times.address(), AT_SYMLINK_NOFOLLOW), file);
    }
  }

  /** The address of a copy of the bytes that ends with a zero. */
  static long text(Arena arena, ByteString bytes) {
    return arena
        .allocateFrom(ValueLayout.JAVA_BYTE, Arrays.copyOf(bytes.toByteArray(), bytes.size() + 1))
        .address();
  }

  /** Returns the result of a call, unless that is a failure. */
  @CanIgnoreReturnValue
  @SuppressWarnings("restricted") // The text ends with a zero.
  private static int require(int result, Path file) throws IOException {
    if (result >= 0) {
      return result;
    }
    MemorySegment reason = MemorySegment.ofAddress(Libc.callForLong("strerror", -result));
    throw new FileSystemException(
        file.toString(), null, reason.reinterpret(Integer.MAX_VALUE).getString(0));
  }
}
