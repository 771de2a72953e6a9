package dev.trivet.backup.format;

import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;

/** Adds the metadata and extents of one backup to a locked repository. Thread-safe. */
public interface ContentWriter extends AutoCloseable {
  /** The cleaner leaves smaller files and blobs where they are. */
  int MIN_FRAGMENT_BYTES = 1 << 10;

  /** False also if it lacks its mirror, or was found damaged. */
  boolean has(MetadataFile file);

  boolean has(ExtentSize extent, int piece);

  void write(MetadataFile file, byte[] payload);

  /** A small extent may stay in memory until {@link #finish}. */
  void write(ExtentSize extent, int piece, byte[] payload);

  /**
   * Stores a chunk without the fragments that the repository has.
   *
   * @param cuts the offsets at which the data of each file or blob begins and ends, ascending; none
   *     to store it whole
   */
  void write(MetadataFile file, byte[] payload, int[] cuts);

  /** The same for a piece of an extent. */
  void write(ExtentSize extent, int piece, byte[] payload, int[] cuts);

  /** Reads metadata that this or an earlier backup wrote. */
  byte[] read(MetadataFile file);

  /**
   * Writes what is still in memory, and returns the size of all files written. It fails if any
   * earlier write has failed.
   */
  long finish();

  @Override
  void close();
}
