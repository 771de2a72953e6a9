package dev.trivet.extents;

import dev.trivet.common.Libc;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.Charset;

/**
 * Errors of the operating system that have no exception class in the JDK. An exception carries only
 * the C library's text for them, in the language of the process, so this asks the C library for the
 * same text.
 */
enum SystemError {
  EIO(5, "Input/output error"),
  ENOSPC(28, "No space left on device"),
  EDQUOT(122, "Disk quota exceeded");

  private static final int MAX_TEXT_BYTES = 1024;

  private final String english;
  private final String translated;

  SystemError(int errno, String english) {
    this.english = english;
    this.translated = strerror(errno);
  }

  /** Whether this error caused the failure. */
  boolean caused(IOException failure) {
    String message = String.valueOf(failure.getMessage());
    return message.contains(translated) || message.contains(english);
  }

  @SuppressWarnings("restricted") // strerror returns a terminated string that stays valid.
  private static String strerror(int errno) {
    MemorySegment bytes =
        MemorySegment.ofAddress(Libc.callForLong("strerror", errno)).reinterpret(MAX_TEXT_BYTES);
    int length = 0;
    while (bytes.get(ValueLayout.JAVA_BYTE, length) != 0) {
      length++;
    }
    // MemorySegment.getString supports only the standard charsets.
    return new String(
        bytes.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE),
        Charset.forName(System.getProperty("native.encoding")));
  }
}
