package dev.trivet.tree;

import java.io.Closeable;
import java.io.IOException;

/** Where a tree is copied to. */
public interface TreeTarget {
  /** The result of {@link #add} for an entry that is not written. */
  long LEFT_OUT = -1;

  /** Writes an entry, and returns its bytes of data or {@link #LEFT_OUT}. */
  long add(TreeEntry entry) throws IOException;

  /** Completes the copy. A volume or a local directory has it durably afterwards. */
  void finish() throws IOException;

  /** A target that may have files already. */
  interface Browsable extends TreeTarget, Closeable {
    /** The type bits of the file at a path; 0 if there is none. No link is followed. */
    int typeAt(String path) throws IOException;
  }
}
