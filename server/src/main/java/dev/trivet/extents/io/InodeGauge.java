package dev.trivet.extents.io;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.charset.Charset;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Counts a file system's inodes with statvfs(3), for which the JDK has no method. Thread-safe. */
public final class InodeGauge {
  // The size of struct statvfs on 64-bit Linux, and the offsets of f_files and f_favail.
  private static final int STRUCT_BYTES = 112;
  private static final int TOTAL_OFFSET = 40;
  private static final int FREE_OFFSET = 56;

  /** Null on other systems. */
  private static final @Nullable MethodHandle STATVFS = link();

  private final MemorySegment path;

  public InodeGauge(Path directory) {
    byte[] name =
        (directory + "\0").getBytes(Charset.forName(System.getProperty("native.encoding")));
    this.path = Arena.ofAuto().allocateFrom(ValueLayout.JAVA_BYTE, name);
  }

  public Inodes measure() {
    if (STATVFS == null) {
      return Inodes.UNLIMITED;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment result = arena.allocate(STRUCT_BYTES, Long.BYTES);
      if ((int) STATVFS.invokeExact(path, result) != 0) {
        return Inodes.UNLIMITED;
      }
      long total = result.get(ValueLayout.JAVA_LONG, TOTAL_OFFSET);
      long free = result.get(ValueLayout.JAVA_LONG, FREE_OFFSET);
      // A file system without a limit reports 0 or -1.
      return total <= 0 || free < 0 ? Inodes.UNLIMITED : new Inodes(total, free);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("failed to call statvfs", e);
    }
  }

  @SuppressWarnings("restricted") // The descriptor is that of statvfs.
  private static @Nullable MethodHandle link() {
    if (!"Linux".equals(System.getProperty("os.name"))
        || ValueLayout.ADDRESS.byteSize() != Long.BYTES) {
      return null;
    }
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow("statvfs"),
        FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.ADDRESS, ValueLayout.ADDRESS));
  }
}
