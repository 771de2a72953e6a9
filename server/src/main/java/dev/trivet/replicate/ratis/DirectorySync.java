package dev.trivet.replicate.ratis;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Calls fsync on a directory, so that its entries survive a power loss. Tests observe it and make
 * it fail.
 */
public interface DirectorySync {
  void sync(Path directory) throws IOException;
}
