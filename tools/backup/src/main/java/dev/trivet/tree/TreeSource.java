package dev.trivet.tree;

import java.io.Closeable;
import java.io.IOException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The entries of a tree. Each one's file can be read until the next is taken. */
public interface TreeSource extends Closeable {
  /** Null at the end. */
  @Nullable TreeEntry next() throws IOException;

  /** Says that what is below the last entry is not needed. An archive returns it nonetheless. */
  default void skipContent() {}

  /**
   * The other entries. Closing the result closes this.
   *
   * @param isExcluded must hold for all paths below one for which it holds
   */
  default TreeSource without(Predicate<String> isExcluded) {
    TreeSource all = this;
    return new TreeSource() {
      @Override
      public @Nullable TreeEntry next() throws IOException {
        TreeEntry entry = all.next();
        while (entry != null && !entry.isRoot() && isExcluded.test(entry.path())) {
          all.skipContent();
          entry = all.next();
        }
        return entry;
      }

      @Override
      public void skipContent() {
        all.skipContent();
      }

      @Override
      public void close() throws IOException {
        all.close();
      }
    };
  }
}
