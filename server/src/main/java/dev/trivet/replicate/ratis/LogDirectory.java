package dev.trivet.replicate.ratis;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Syncs the directory entry of a new log segment before an entry in it counts as written. Ratis
 * syncs only the file. Confined to Ratis's log thread.
 */
public final class LogDirectory {
  private final Path directory;
  private final DirectorySync directories;
  private @Nullable FileChannel synced;

  public LogDirectory(Path directory, DirectorySync directories) {
    this.directory = directory;
    this.directories = directories;
  }

  /**
   * Called before each sync of the open segment. It does not query the file's attributes: see
   * {@link SegmentChannel}.
   *
   * @param segment a new object each time a file is opened
   * @throws IOException also if the directory, and with it the entries, has disappeared
   */
  public void beforeSegmentSync(FileChannel segment) throws IOException {
    if (!segment.equals(synced) || !Files.exists(directory)) {
      directories.sync(directory);
      synced = segment;
    }
  }
}
