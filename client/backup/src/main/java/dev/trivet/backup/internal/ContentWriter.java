package dev.trivet.backup.internal;

import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;

/** Adds the metadata and extents of one backup to a locked repository. Thread-safe. */
public interface ContentWriter extends AutoCloseable {
  /** False for a repository of format 1. */
  boolean splitsIndex();

  boolean has(MetadataFile file);

  boolean has(ExtentSize extent, int piece);

  void write(MetadataFile file, byte[] payload);

  /** A small extent may stay in memory until {@link #finish}. */
  void write(ExtentSize extent, int piece, byte[] payload);

  /** Reads metadata that this or an earlier backup wrote. */
  byte[] read(MetadataFile file);

  /** Writes what is still in memory, and returns the size of all files written. */
  long finish();

  @Override
  void close();
}
