package dev.trivet.node;

import com.google.common.collect.Streams;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.monitor.NodeDiagnostics;
import dev.trivet.replicate.ratis.RaftFiles;
import dev.trivet.store.Store;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The parts of a member's data directory. Opening a missing part would recreate it empty: a node
 * that lost its votes would then vote twice in a term, and one that lost its extents would still
 * count as a copy of them.
 */
final class DataParts {
  static final String STORE = "store";
  static final String EXTENTS = "extents";

  /** For the bodies of slow S3 uploads. It holds nothing durable. */
  static final String SPOOL = "spool";

  /** The report of the last scrub. */
  static final String SCRUB = "scrub";

  private DataParts() {}

  /**
   * @throws dev.trivet.errors.TrivetException DATA_CORRUPT if a part is missing
   */
  static void requireAll(Path directory) throws IOException {
    require(Store.exists(directory.resolve(STORE)), directory, STORE);
    require(Files.isDirectory(directory.resolve(EXTENTS)), directory, EXTENTS);
    require(RaftFiles.exist(directory), directory, "raft");
  }

  /** Makes the existence of all parts durable. The caller syncs the data directory itself. */
  static void sync(Path directory) throws IOException {
    RaftFiles.sync(directory);
  }

  /** Measures all but the extents, which may be millions of files. */
  static NodeDiagnostics.Builder measure(Path directory) {
    long storeBytes = sizeOf(directory.resolve(STORE).toFile());
    long logBytes =
        Stream.of("raft", "journal", "segments", SPOOL)
            .mapToLong(part -> sizeOf(directory.resolve(part).toFile()))
            .sum();
    return NodeDiagnostics.newBuilder().setStoreBytes(storeBytes).setLogBytes(logBytes);
  }

  /** Unlike {@link Files#walk}, this accepts that files disappear meanwhile. */
  private static long sizeOf(File tree) {
    return Streams.stream(com.google.common.io.Files.fileTraverser().breadthFirst(tree))
        .mapToLong(File::length)
        .sum();
  }

  private static void require(boolean isThere, Path directory, String part) {
    if (!isThere) {
      throw ErrorCode.DATA_CORRUPT.exception(
          "%s has lost its part '%s', so this node cannot continue under its old identity. Empty the"
                  .formatted(directory, part)
              + " directory, start the node, and add it with 'trivet cluster add NAME'");
    }
  }
}
