package dev.trivet.frames;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * A Jazzer target. However the input is split, the parser returns only frames that the input
 * contains, and rejects the rest with a known error. The first byte is the size of each read.
 */
public final class FrameFuzzTarget {
  private static final ByteBuffer LARGE = ByteBuffer.allocateDirect(Frames.MAX_PAYLOAD_BYTES);

  private FrameFuzzTarget() {}

  public static List<byte[]> seeds() {
    ByteBuffer seed = ByteBuffer.allocate(400).put((byte) 7);
    for (String text : List.of("", "NO_SPACE full", "large".repeat(40), "last")) {
      seed.put(Frames.header(Frames.ERROR, UTF_8.encode(text))).put(UTF_8.encode(text));
    }
    return List.of(Arrays.copyOf(seed.array(), seed.position()));
  }

  public static void fuzzerTestOneInput(byte[] input) throws IOException {
    if (input.length == 0) {
      return;
    }
    ByteBuffer arrived = ByteBuffer.wrap(input, 1, 0);
    ByteBuffer encoded = ByteBuffer.allocate(input.length).put(input[0]);
    FrameReader reader =
        new FrameReader(target -> Frames.move(arrived, target), ByteBuffer.allocate(64));
    try {
      while (arrived.limit() < input.length) {
        arrived.limit(Math.min(input.length, arrived.limit() + 1 + Byte.toUnsignedInt(input[0])));
        ByteBuffer payload;
        while ((payload = reader.next(_ -> LARGE)) != null) {
          encoded.put(Frames.header(reader.type(), payload)).put(payload.duplicate());
          var _ = Frames.decodeError(payload);
        }
      }
      if (reader.hasInput() != encoded.hasRemaining()) {
        throw new AssertionError("bytes were lost");
      }
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.REQUEST_TOO_LARGE && e.code() != ErrorCode.UNREADABLE_REQUEST) {
        throw e;
      }
    }
    if (!encoded.flip().equals(ByteBuffer.wrap(input, 0, encoded.limit()))) {
      throw new AssertionError("a frame differs from the input");
    }
  }
}
