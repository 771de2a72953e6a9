package dev.trivet.localio;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A growing sequence of bytes. Its last 2 MiB at most are on the heap, and the rest is in a private
 * temporary file that has no name. A short sequence needs no file. Failures are LOCAL_IO. Not
 * thread-safe.
 */
public final class ScratchFile implements AutoCloseable {
  /** A backup has dozens of these, so they get less of a small heap. */
  private static final int MAX_TAIL_BYTES =
      Runtime.getRuntime().maxMemory() < (192 << 20) ? 512 << 10 : 2 << 20;

  /**
   * Divides the tail. Linux sizes the units of its page cache by the write that creates them, and a
   * small overwrite takes four times as long in a unit of 2 MiB.
   */
  private static final int WRITE_BYTES = 64 << 10;

  private @Nullable FileChannel file;
  private long fileBytes;
  private byte[] tail = {};
  private int tailBytes;

  public long size() {
    return fileBytes + tailBytes;
  }

  public void append(byte[] bytes) {
    for (int at = 0; at < bytes.length; ) {
      if (tailBytes == MAX_TAIL_BYTES) {
        for (int start = 0; start < tailBytes; start += WRITE_BYTES) {
          writeFile(fileBytes + start, ByteBuffer.wrap(tail, start, WRITE_BYTES));
        }
        fileBytes += tailBytes;
        tailBytes = 0;
      }
      int length = Math.min(bytes.length - at, MAX_TAIL_BYTES - tailBytes);
      if (tailBytes + length > tail.length) {
        tail = Arrays.copyOf(tail, Math.min(MAX_TAIL_BYTES, 2 * (tailBytes + length)));
      }
      System.arraycopy(bytes, at, tail, tailBytes, length);
      tailBytes += length;
      at += length;
    }
  }

  void overwrite(long offset, byte[] bytes) {
    int inFile = bytesInFile(offset, bytes.length);
    writeFile(offset, ByteBuffer.wrap(bytes, 0, inFile));
    if (inFile < bytes.length) {
      System.arraycopy(
          bytes, inFile, tail, (int) (offset + inFile - fileBytes), bytes.length - inFile);
    }
  }

  public byte[] read(long offset, int length) {
    int inFile = bytesInFile(offset, length);
    byte[] bytes = new byte[length];
    try {
      for (int at = 0; at < inFile; ) {
        // The JDK copies through a direct buffer of the size of the request.
        int count =
            file()
                .read(
                    ByteBuffer.wrap(bytes, at, Math.min(MAX_TAIL_BYTES, inFile - at)), offset + at);
        if (count < 0) {
          throw new EOFException();
        }
        at += count;
      }
    } catch (IOException e) {
      throw failure(e);
    }
    if (inFile < length) {
      System.arraycopy(tail, (int) (offset + inFile - fileBytes), bytes, inFile, length - inFile);
    }
    return bytes;
  }

  private int bytesInFile(long offset, int length) {
    Objects.checkFromIndexSize(offset, /* size= */ length, /* length= */ size());
    return Math.clamp(fileBytes - offset, 0, length);
  }

  private void writeFile(long offset, ByteBuffer bytes) {
    try {
      for (long at = offset; bytes.hasRemaining(); ) {
        at += file().write(bytes, at);
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private FileChannel file() throws IOException {
    if (file == null) {
      file =
          FileChannel.open(
              Files.createTempFile(directory(), "trivet-", ""),
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
    }
    return file;
  }

  private static Path directory() {
    String directory = System.getenv().getOrDefault("TMPDIR", "");
    return Path.of(directory.isEmpty() ? System.getProperty("java.io.tmpdir") : directory);
  }

  @Override
  public void close() {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private static TrivetException failure(IOException cause) {
    return ErrorCode.LOCAL_IO.exception(
        "cannot use a temporary file in %s (TMPDIR sets the directory): %s"
            .formatted(directory(), FileErrors.reason(cause)),
        cause);
  }
}
