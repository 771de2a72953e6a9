package dev.trivet.replicate;

import java.io.IOException;

/**
 * The removal of all files that hold the log up to an index, or the store as it was then: segments,
 * archived segments and checkpoints.
 *
 * <p>Ratis closes a segment only when it is full, and purges it only when more entries follow. So
 * the caller must add what {@link #advance} asks for. Confined to one thread.
 */
public interface LogPurge {
  /** What must happen next. */
  enum Need {
    /** Entries that fill the open segment. */
    BYTES,
    /** More entries, and then {@link #requestSnapshot}. */
    SNAPSHOT,
    /** The files are being deleted. */
    TIME,
    NOTHING
  }

  /** Looks at the files. */
  Need advance() throws IOException;

  /** The log's last entry that has to go, as far as that is known. */
  long lastIndex();

  /** Requests a snapshot, after which the old segments are neither retained nor archived. */
  void requestSnapshot();
}
