package dev.trivet.frames;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The frames of an upload, from a client to a node and between nodes: {@link #BEGIN}, any number of
 * {@link #DATA}, and {@link #END}. A connection carries one upload at a time. A rejected frame
 * discards the upload, as does the end of the connection.
 *
 * <p>A data frame starts with the data, so that it arrives at the start of an aligned buffer:
 *
 * <pre>
 * data       1 byte to 1 MiB
 * trailer    CRC32C of each 4 KiB of data, 4 each | offset in the extent 8 | length of the data 4
 * </pre>
 */
public final class ExtentFrames {
  /**
   * From a client, the session's id and the extent's size, 8 bytes each. From a node, an {@code
   * ExtentHeader}.
   */
  public static final int BEGIN = 8;

  /** The empty response does not mean that the data is durable. */
  public static final int DATA = 9;

  /**
   * From a client it is empty, and the response is a {@code WriteExtentResponse}. From a node it is
   * an {@code ExtentEnd}, and the empty response says that the copy is durable.
   */
  public static final int END = 10;

  /**
   * Between nodes, for repairs and moves. Carries an {@code ExtentReadRequest} for 1 byte to 1 MiB.
   * The response is like a data frame, with less data at the extent's end, followed by the extent's
   * size (8 bytes), its CRC64 (8 bytes), and whether the node is serving commits (1 byte).
   */
  public static final int READ = 11;

  /** What follows the trailer in the response to {@link #READ}. */
  public static final int READ_TAIL_BYTES = 2 * Long.BYTES + 1;

  public static final int MAX_DATA_BYTES = 1 << 20;
  public static final int BLOCK_BYTES = 4 << 10;

  /** The offset and the length. */
  public static final int TAIL_BYTES = Long.BYTES + Integer.BYTES;

  /** The frames that a sender may have in flight: one is transferred while another is written. */
  public static final int WINDOW = 2;

  private ExtentFrames() {}

  public static int trailerBytes(int dataBytes) {
    return Integer.BYTES * Math.ceilDiv(dataBytes, BLOCK_BYTES) + TAIL_BYTES;
  }

  /**
   * Computes the trailer for the remaining bytes of some buffers, whose positions do not change.
   */
  public static ByteBuffer trailer(long offset, List<ByteBuffer> data) {
    int length = data.stream().mapToInt(ByteBuffer::remaining).sum();
    ByteBuffer trailer = ByteBuffer.allocate(trailerBytes(length));
    CRC32C block = new CRC32C();
    int done = 0;
    for (ByteBuffer part : data) {
      ByteBuffer rest = part.duplicate();
      while (rest.position() < part.limit()) {
        int step = Math.min(part.limit() - rest.position(), BLOCK_BYTES - done % BLOCK_BYTES);
        block.update(rest.limit(rest.position() + step));
        done += step;
        if (done % BLOCK_BYTES == 0 || done == length) {
          trailer.putInt((int) block.getValue());
          block.reset();
        }
      }
    }
    return trailer.putLong(offset).putInt(length).flip();
  }
}
