package dev.trivet.files.posix;

import java.util.List;

/** The file system of a mount, and its life cycle. Thread-safe. */
public interface FileSystemSource extends AutoCloseable {
  /**
   * The file system for one request. The same thread must call {@link #leave} after its response.
   */
  FileSystem enter();

  void leave();

  /** The kernel has dropped its references to an inode. Does not block. */
  void forget(long inode);

  /** How many accepted bytes are not committed yet. Does not block. */
  long uncommittedBytes();

  /**
   * Whether nothing would be lost if the process died: no change, error or lock. Does not block.
   */
  boolean isCommitted();

  /** Commits all accepted changes, also those of files without a name. */
  void commitAll();

  /** The inodes of which accepted bytes were dropped. */
  List<Long> lostWrites();

  /** Discards everything that is not committed. The session must be over. */
  @Override
  void close();
}
