package dev.trivet.s3import;

import dev.trivet.transfer.ResumableUpload;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Guesses the parts of an object whose source does not tell them, as Ceph 16 does not. Clients give
 * all parts but the last the same size. A right guess keeps the ETag, and saves a second read.
 */
final class PartSizeGuesses {
  private static final long MIB = 1 << 20;

  /** Round sizes, in the order in which they are tried. */
  private static final long[] USUAL_MIB = {8, 5, 16, 15, 64, 10, 32, 50, 100, 128};

  private PartSizeGuesses() {}

  /** The sizes of so many parts; empty if there is no plausible guess. */
  static List<Long> of(long sizeBytes, int count, long maxPartBytes) {
    if (count == 0) {
      return List.of();
    }
    long leastMib =
        Math.max(ResumableUpload.MIN_PART_BYTES / MIB, Math.ceilDiv(sizeBytes, count * MIB));
    long partBytes =
        LongStream.concat(LongStream.of(USUAL_MIB), LongStream.of(leastMib))
            .map(mib -> mib * MIB)
            .filter(bytes -> bytes <= maxPartBytes && Math.ceilDiv(sizeBytes, bytes) == count)
            .findFirst()
            .orElse(0);
    if (partBytes == 0) {
      return List.of();
    }
    List<Long> sizes = new ArrayList<>(Collections.nCopies(count - 1, partBytes));
    sizes.add(sizeBytes - (count - 1) * partBytes);
    return List.copyOf(sizes);
  }
}
