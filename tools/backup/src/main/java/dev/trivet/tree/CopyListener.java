package dev.trivet.tree;

/** Observes a copy. Paths are those of a {@link TreeEntry}. */
public interface CopyListener {
  /** An entry is missing from the copy, or differs from its source. The copy goes on. */
  void failed(String path, String reason);

  /** The same for a file that has been counted as copied, and is missing. */
  default void failedLate(String path, String reason) {
    failed(path, reason);
  }

  /** Unlike the other methods, this one may be called by several threads. */
  default void copied(long bytes) {}

  /** The entry is a device, a FIFO or a socket, which the target does not take. */
  default void leftOut(TreeEntry entry) {}

  /** An entry lacks attributes that only some callers or targets can keep. */
  default void warn(String warning, String path) {}
}
