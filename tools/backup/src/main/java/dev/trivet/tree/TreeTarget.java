package dev.trivet.tree;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Where a tree is copied to. */
public interface TreeTarget {
  /** The result of {@link #add} for an entry that is not written. */
  long LEFT_OUT = -1;

  /**
   * The result for a file that the target has already, so that its further names can link to it.
   */
  long PRESENT = -2;

  /** Writes an entry, and returns its bytes of data, {@link #LEFT_OUT} or {@link #PRESENT}. */
  long add(TreeEntry entry) throws IOException;

  /** Completes the copy. A volume or a local directory has it durably afterwards. */
  void finish() throws IOException;

  /** A target that may have files already. */
  interface Browsable extends TreeTarget, Closeable {
    /** What has a path; null if nothing has. No link is followed. */
    @Nullable TreeFile fileAt(String path) throws IOException;

    /**
     * Adds a directory that only leads to what is copied. If it exists, it keeps its attributes,
     * unless an interrupted run of the same copy has created it.
     */
    void addParent(TreeEntry directory) throws IOException;

    /**
     * The same target for a copy of what the source's root contains. That root is only a parent.
     */
    default TreeTarget forContent() {
      Browsable all = this;
      return new TreeTarget() {
        @Override
        public long add(TreeEntry entry) throws IOException {
          if (!entry.isRoot()) {
            return all.add(entry);
          }
          all.addParent(entry);
          return 0;
        }

        @Override
        public void finish() throws IOException {
          all.finish();
        }
      };
    }
  }
}
