package dev.trivet.extents.io;

import dev.trivet.common.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.Charset;
import java.nio.file.Path;

/** Counts a file system's inodes with statvfs(3), for which the JDK has no method. Thread-safe. */
public final class InodeGauge {
  // The size of struct statvfs on 64-bit Linux, and the offsets of f_files and f_favail.
  private static final int STRUCT_BYTES = 112;
  private static final int TOTAL_OFFSET = 40;
  private static final int FREE_OFFSET = 56;

  private static final boolean IS_SUPPORTED =
      "Linux".equals(System.getProperty("os.name")) && ValueLayout.ADDRESS.byteSize() == Long.BYTES;

  private final byte[] path;

  public InodeGauge(Path directory) {
    this.path = (directory + "\0").getBytes(Charset.forName(System.getProperty("native.encoding")));
  }

  public Inodes measure() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocateFrom(ValueLayout.JAVA_BYTE, path);
      MemorySegment result = arena.allocate(STRUCT_BYTES, Long.BYTES);
      if (!IS_SUPPORTED || Libc.call("statvfs", name.address(), result.address()) != 0) {
        return Inodes.UNLIMITED;
      }
      long total = result.get(ValueLayout.JAVA_LONG, TOTAL_OFFSET);
      long free = result.get(ValueLayout.JAVA_LONG, FREE_OFFSET);
      // A file system without a limit reports 0 or -1.
      return total <= 0 || free < 0 ? Inodes.UNLIMITED : new Inodes(total, free);
    }
  }
}
