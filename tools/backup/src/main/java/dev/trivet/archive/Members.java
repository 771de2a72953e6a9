package dev.trivet.archive;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses the members (streams, frames) of a compressed file one after the other, and skips
 * zeros after them, which bsdtar writes to a pipe. The libraries either reject such padding or
 * ignore any data after a member.
 */
final class Members extends InputStream {
  /** Reads one format. */
  interface Decoder {
    /** The content of the next member. At its end, the input is at the byte that follows it. */
    InputStream open(BufferedInputStream in) throws IOException;

    /** Frees native memory. */
    default void release() {}
  }

  private final BufferedInputStream in;
  private final Compression format;
  private final Decoder decoder;

  /** Null between members. */
  private @Nullable InputStream member;

  Members(BufferedInputStream in, Compression format, Decoder decoder) {
    this.in = in;
    this.format = format;
    this.decoder = decoder;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    while (member != null || skipToMember()) {
      if (member == null) {
        member = decoder.open(in);
      }
      int count = member.read(buffer, offset, length);
      if (count >= 0) {
        return count;
      }
      member = null;
    }
    return -1;
  }

  /** Leaves the input open. */
  @Override
  public void close() {
    decoder.release();
  }

  /** Returns false at the end of the input. */
  private boolean skipToMember() throws IOException {
    int next;
    do {
      in.mark(1);
      next = in.read();
    } while (next == 0);
    if (next < 0) {
      return false;
    }
    in.reset();
    if (!format.isAt(in)) {
      throw new IOException("other data follows the " + format + " stream");
    }
    return true;
  }
}
