package dev.trivet.common;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.frames.ExtentFrames;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Finds the bytes of an extent of which no member has an intact copy, by reading it. Within a long
 * run of bad blocks it samples ever fewer, so it may miss intact blocks there.
 */
public final class LostRanges {
  /** Every checksummed block is a multiple of this. */
  private static final int BLOCK_BYTES = ExtentFrames.BLOCK_BYTES;

  /** So many blocks after a bad one are each tried. Then the distance doubles. */
  private static final int SINGLE_STEPS = 32;

  /** Reads an extent. */
  public interface Source {
    /** Reports the length of each part that arrives. Throws DATA_LOST at a bad block. */
    void read(long offset, long length, LongConsumer received);
  }

  private final Source source;
  private final long blocks;

  private LostRanges(Source source, long sizeBytes) {
    this.source = source;
    this.blocks = Math.ceilDiv(sizeBytes, BLOCK_BYTES);
  }

  /** Throws what the source throws, except DATA_LOST. */
  public static ByteRanges find(long sizeBytes, Source source) {
    LostRanges search = new LostRanges(source, sizeBytes);
    List<ByteRanges.Range> lost = new ArrayList<>();
    for (long at = 0; at < sizeBytes; ) {
      at += search.readable(at, sizeBytes - at);
      if (at < sizeBytes) {
        // The error may have overtaken intact bytes, so this block is tried again.
        long block = at / BLOCK_BYTES;
        long intact = search.firstIntactFrom(block);
        lost.add(
            new ByteRanges.Range(block * BLOCK_BYTES, Math.min(sizeBytes, intact * BLOCK_BYTES)));
        at = (intact + 1) * BLOCK_BYTES;
      }
    }
    return ByteRanges.of(lost);
  }

  /** The number of blocks if none is found. */
  private long firstIntactFrom(long first) {
    long bad = first - 1;
    long intact = blocks;
    for (long step = 1; bad < blocks - 1; step = bad - first < SINGLE_STEPS ? 1 : 2 * step) {
      long next = Math.min(bad + step, blocks - 1);
      if (isIntact(next)) {
        intact = next;
        break;
      }
      bad = next;
    }
    while (intact - bad > 1) {
      long middle = (bad + intact) / 2;
      if (isIntact(middle)) {
        intact = middle;
      } else {
        bad = middle;
      }
    }
    return intact;
  }

  private boolean isIntact(long block) {
    return readable(block * BLOCK_BYTES, 1) == 1;
  }

  private long readable(long offset, long length) {
    long[] bytes = {0};
    try {
      source.read(offset, length, received -> bytes[0] += received);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.DATA_LOST) {
        throw e;
      }
    }
    return bytes[0];
  }
}
