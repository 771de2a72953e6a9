package dev.trivet.extents.io;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Passes the arrays behind a {@link ByteString} to a checksum. Protobuf otherwise offers only
 * read-only buffers, which the JDK's checksums copy before they read them.
 */
public final class ByteArrays extends ByteOutput {
  /** Reads a range of an array; must not change or retain it. */
  @FunctionalInterface
  public interface Reader {
    void read(byte[] array, int offset, int length);
  }

  private final Reader reader;

  private ByteArrays(Reader reader) {
    this.reader = reader;
  }

  public static void forEach(ByteString bytes, Reader reader) {
    try {
      UnsafeByteOperations.unsafeWriteTo(bytes, new ByteArrays(reader));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void write(byte value) {
    reader.read(new byte[] {value}, 0, 1);
  }

  @Override
  public void write(byte[] array, int offset, int length) {
    reader.read(array, offset, length);
  }

  @Override
  public void write(ByteBuffer buffer) {
    byte[] copy = new byte[buffer.remaining()];
    buffer.get(copy);
    reader.read(copy, 0, copy.length);
  }

  @Override
  public void writeLazy(byte[] array, int offset, int length) {
    write(array, offset, length);
  }

  @Override
  public void writeLazy(ByteBuffer buffer) {
    write(buffer);
  }
}
