package dev.trivet.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Replaces a store's directory by renames. After a crash at any point, {@link #settle} leaves
 * either the old store or the new one.
 */
final class Replacement {
  /** Marks a directory as intentionally empty, until a store has been created in it. */
  private static final String EMPTIED = "emptied";

  private final Path directory;
  private final Path incoming;
  private final Path outgoing;

  /**
   * @param directory the store's directory
   */
  Replacement(Path directory) {
    this.directory = directory;
    this.incoming = directory.resolveSibling(directory.getFileName() + ".incoming");
    this.outgoing = directory.resolveSibling(directory.getFileName() + ".outgoing");
  }

  /** Replaces the store, which is closed, by a copy of the checkpoint; durable when it returns. */
  void with(Path checkpoint) throws IOException {
    Directories.deleteTree(incoming);
    Directories.deleteTree(outgoing);
    Directories.linkTree(checkpoint, incoming);
    putInPlace();
  }

  /** Replaces the store, which is closed, by an empty directory. */
  void withNothing() throws IOException {
    Directories.deleteTree(incoming);
    Directories.deleteTree(outgoing);
    Files.createDirectories(incoming);
    Files.createFile(incoming.resolve(EMPTIED));
    putInPlace();
  }

  private void putInPlace() throws IOException {
    Files.move(directory, outgoing);
    Files.move(incoming, directory);
    Directories.sync(directory.toAbsolutePath().resolve("..").normalize());
    Directories.deleteTree(outgoing);
  }

  /** Rolls back a replacement that a crash interrupted, or cleans up after a completed one. */
  void settle() throws IOException {
    if (!Files.exists(directory) && Files.exists(outgoing)) {
      Files.move(outgoing, directory);
    }
    Directories.deleteTree(incoming);
    Directories.deleteTree(outgoing);
  }

  /** Whether a store exists here, even if it is in the middle of a replacement. */
  boolean isThere() {
    // RocksDB creates a new database if this file is missing.
    return Files.exists(directory.resolve("CURRENT"))
        || Files.exists(directory.resolve(EMPTIED))
        || (!Files.exists(directory) && Files.exists(outgoing.resolve("CURRENT")));
  }

  /** Call when the store is open: from then on its own files show that it exists. */
  void forgetEmptied() throws IOException {
    Files.deleteIfExists(directory.resolve(EMPTIED));
  }
}
