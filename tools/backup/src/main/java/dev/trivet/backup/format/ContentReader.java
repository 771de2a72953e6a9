package dev.trivet.backup.format;

import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.MetadataFile;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;

/**
 * Reads and verifies metadata and extents, or throws REPOSITORY_DAMAGED. A prune may move them
 * meanwhile. Thread-safe.
 */
public interface ContentReader extends AutoCloseable {
  byte[] read(MetadataFile file);

  byte[] read(ExtentSize extent, int piece);

  /** Like {@link #read(MetadataFile)}, but after damage it returns the intact bytes. */
  Salvaged salvage(MetadataFile file);

  /** The same for a piece of an extent. */
  Salvaged salvage(ExtentSize extent, int piece);

  /**
   * Runs the action for each extent, in any order and on several threads, with a function that
   * reads the extent's pieces by number. Neighbours in a pack are fetched with one request.
   */
  void readEach(List<ExtentSize> extents, BiConsumer<ExtentSize, IntFunction<byte[]>> action);

  @Override
  void close();
}
