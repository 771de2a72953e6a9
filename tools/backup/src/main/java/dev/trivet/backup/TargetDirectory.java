package dev.trivet.backup;

import com.google.protobuf.ByteString;

/** A directory that {@link PathRestore} writes to. Symbolic links in it are never followed. */
interface TargetDirectory {
  /** What a name in the directory is. */
  enum Kind {
    ABSENT,
    DIRECTORY,
    OTHER
  }

  Kind kindOf(ByteString name);

  /** A subdirectory that exists. Its attributes are left alone. */
  TargetDirectory open(ByteString name);

  TargetDirectory create(SavedFile directory);

  /**
   * Writes anything but a directory. Its name appears, or is replaced, only once it is complete.
   *
   * @return false if this target cannot hold a file of its type
   */
  boolean put(SavedFile file, boolean replaces);

  /** Called after the directory's last change. */
  void finish(SavedFile directory);
}
