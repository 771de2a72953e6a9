package dev.trivet.backup.format;

import com.google.protobuf.ByteString;
import dev.trivet.common.ByteRanges;

/**
 * What can be read of a chunk or of a piece of an extent.
 *
 * @param bytes of the full size; only those outside {@code lost} mean anything
 * @param problem names a damaged file of the repository; empty if nothing is lost
 */
public record Salvaged(ByteString bytes, ByteRanges lost, String problem) {
  public boolean isIntact() {
    return problem.isEmpty();
  }
}
