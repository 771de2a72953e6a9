package dev.trivet.journal;

import dev.trivet.proto.journal.SegmentManifest;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A holder's disk: numbered segments of one size, which are overwritten in place. Implementations
 * are thread-safe.
 */
public interface Segments {
  int SEGMENT_BYTES = 1 << 20;

  SegmentManifest manifest();

  /** False if a segment or the manifest was missing or damaged at the start. */
  boolean isIntact();

  /**
   * Durably records a loss that may affect the epochs up to this one, and replaces missing
   * segments.
   */
  void repair(long damagedEpoch) throws IOException;

  /** Durably adds a segment of zeros, and returns its number. */
  int add() throws IOException;

  /** False if the disk is so full that it may have no room for a replay. */
  boolean hasRoom();

  void write(int segment, int offset, ByteBuffer bytes) throws IOException;

  void sync(int segment) throws IOException;

  ByteBuffer read(int segment, int offset, int length) throws IOException;
}
