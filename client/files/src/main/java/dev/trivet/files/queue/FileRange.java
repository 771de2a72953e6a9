package dev.trivet.files.queue;

import java.nio.ByteBuffer;

/** Bytes and their offset in a file. The buffer's position is never advanced. */
public record FileRange(long offset, ByteBuffer bytes) {
  public int length() {
    return bytes.remaining();
  }

  public long end() {
    return offset + length();
  }

  /** The part between two offsets of the file. */
  FileRange between(long from, long to) {
    return new FileRange(
        from, bytes.slice(bytes.position() + (int) (from - offset), (int) (to - from)));
  }
}
