package dev.trivet.files.data;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.trivet.proto.api.ReadFileResponse;
import io.grpc.HasByteBuffer;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;

/**
 * Parses a {@link ReadFileResponse} straight into a buffer, which saves the two copies and two
 * allocations of the generated parser. The result is the number of bytes; the buffer's position
 * does not move.
 */
record RangeMarshaller(ByteBuffer target) implements MethodDescriptor.Marshaller<Integer> {
  private static final int DATA_TAG =
      ReadFileResponse.DATA_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;

  @Override
  public Integer parse(InputStream message) {
    try {
      // Fields are written in the order of their numbers, and data is the first.
      if (message.read() != DATA_TAG) {
        return 0;
      }
      int length = CodedInputStream.readRawVarint32(message.read(), message);
      if (length < 0 || length > target.remaining()) {
        throw new IOException("requested " + target.remaining() + " bytes and got " + length);
      }
      copy(message, target.slice(target.position(), length));
      return length;
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("invalid read response: " + e.getMessage())
          .withCause(e)
          .asRuntimeException();
    }
  }

  private static void copy(InputStream message, ByteBuffer into) throws IOException {
    while (into.hasRemaining()) {
      ByteBuffer next =
          message instanceof HasByteBuffer buffers && buffers.byteBufferSupported()
              ? buffers.getByteBuffer()
              : null;
      if (next == null || !next.hasRemaining()) {
        byte[] rest = message.readNBytes(into.remaining());
        if (rest.length < into.remaining()) {
          throw new EOFException("the data is truncated");
        }
        into.put(rest);
        return;
      }
      int step = Math.min(next.remaining(), into.remaining());
      into.put(next.slice(next.position(), step));
      message.skipNBytes(step);
    }
  }

  @Override
  public InputStream stream(Integer length) {
    throw new UnsupportedOperationException("a client does not send responses");
  }
}
