package dev.trivet.state.volumes.index;

import dev.trivet.state.entry.ExtentId;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** The keys of the space index: a volume id, one of the tags, and the tag's fields. */
final class IndexKeys {
  /** Rank and extent: the extent is worth emptying. See {@link ExtentUsage#rank}. */
  static final byte CANDIDATE = 'c';

  /** Extent and {@link SliceKey}: the slice is in the extent. */
  static final byte IN_EXTENT = 'e';

  /** Generation and the rest of the saved key: a row is saved under the generation. */
  static final byte SAVED = 'g';

  /** {@link SliceKey}: the slice is inline and would be better off in an extent. */
  static final byte INLINE = 'i';

  /** Extent: the volume's usage of an extent that it does not own. Only these rows have a value. */
  static final byte USAGE = 'u';

  static final int PREFIX_BYTES = Long.BYTES + 1;
  static final byte[] NO_VALUE = {};

  private IndexKeys() {}

  static byte[] candidate(long volume, int rank, ExtentId extent) {
    return key(volume, CANDIDATE, new byte[] {(byte) rank}, extent.toBytes());
  }

  static byte[] inExtent(long volume, ExtentId extent, SliceKey slice) {
    return key(volume, IN_EXTENT, extent.toBytes(), slice.toBytes());
  }

  static byte[] inline(long volume, SliceKey slice) {
    return key(volume, INLINE, slice.toBytes(), NO_VALUE);
  }

  static byte[] usage(long volume, ExtentId extent) {
    return key(volume, USAGE, extent.toBytes(), NO_VALUE);
  }

  /** Sorts before the keys of the rows that are saved under a generation. */
  static byte[] generation(long volume, long generation) {
    return key(
        volume, SAVED, ByteBuffer.allocate(Long.BYTES).putLong(generation).array(), NO_VALUE);
  }

  static byte[] saved(byte[] savedKey) {
    int generationAt = savedKey.length - Long.BYTES;
    return key(
        volumeOf(savedKey),
        SAVED,
        Arrays.copyOfRange(savedKey, generationAt, savedKey.length),
        Arrays.copyOfRange(savedKey, Long.BYTES, generationAt));
  }

  /** The inverse of {@link #saved}. */
  static byte[] savedKeyOf(byte[] key) {
    int restAt = PREFIX_BYTES + Long.BYTES;
    return ByteBuffer.allocate(key.length - 1)
        .put(key, 0, Long.BYTES)
        .put(key, restAt, key.length - restAt)
        .put(key, PREFIX_BYTES, Long.BYTES)
        .array();
  }

  static long volumeOf(byte[] key) {
    return ByteBuffer.wrap(key).getLong();
  }

  /** For a key of {@link #inExtent}. */
  static ExtentId extentOfSlice(byte[] key) {
    return ExtentId.of(Arrays.copyOfRange(key, PREFIX_BYTES, PREFIX_BYTES + ExtentId.BYTES));
  }

  static ExtentId extentAtEndOf(byte[] key) {
    return ExtentId.of(Arrays.copyOfRange(key, key.length - ExtentId.BYTES, key.length));
  }

  private static byte[] key(long volume, byte tag, byte[] first, byte[] second) {
    return ByteBuffer.allocate(PREFIX_BYTES + first.length + second.length)
        .putLong(volume)
        .put(tag)
        .put(first)
        .put(second)
        .array();
  }
}
