package dev.trivet.mount.shared;

import dev.trivet.mount.posix.FileSystem;
import dev.trivet.mount.posix.FileSystemSource;

/**
 * A file system that relies on being its volume's only user.
 *
 * @deprecated A mount has one file system, whether or not it is alone.
 */
@Deprecated
public interface ExclusiveFileSystem extends FileSystem, FileSystemSource {
  /**
   * Commits everything and describes the open files. No other call may be running. If it fails, the
   * file system stays usable.
   */
  Handover drain();
}
