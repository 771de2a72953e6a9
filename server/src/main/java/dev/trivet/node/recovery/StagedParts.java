package dev.trivet.node.recovery;

import dev.trivet.node.generation.GenerationFile;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * The new parts of a data directory while it is being recovered, in {@code recovery/CLUSTER_ID}.
 *
 * <p>Writing the identity file with that cluster id commits the recovery. Before that, the old
 * parts are untouched; after it, {@link #settle} moves the new ones into place, however often it is
 * interrupted.
 */
public final class StagedParts {
  static final String STORE = "store";

  /** Staged, and empty, only if the data directory has lost its own. */
  static final String EXTENTS = "extents";

  private static final String ROOT = "recovery";
  private static final List<String> PARTS = List.of(STORE, EXTENTS, "raft", GenerationFile.NAME);

  private StagedParts() {}

  static Path directory(Path dataDirectory, String clusterId) {
    return dataDirectory.resolve(ROOT).resolve(clusterId);
  }

  /**
   * Completes a committed recovery, and discards any other. The data directory must be locked.
   *
   * @param clusterId from the identity file
   */
  public static void settle(Path dataDirectory, String clusterId) throws IOException {
    if (!Files.exists(dataDirectory.resolve(ROOT))) {
      return;
    }
    // The identity file may have been renamed by a process that was killed before its sync.
    Directories.sync(dataDirectory);
    for (String part : PARTS) {
      Path staged = directory(dataDirectory, clusterId).resolve(part);
      if (Files.exists(staged)) {
        Directories.deleteTree(dataDirectory.resolve(part));
        Files.move(staged, dataDirectory.resolve(part), StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(dataDirectory);
        Directories.sync(directory(dataDirectory, clusterId));
      }
    }
    Directories.deleteTree(dataDirectory.resolve(ROOT));
    Directories.sync(dataDirectory);
  }
}
