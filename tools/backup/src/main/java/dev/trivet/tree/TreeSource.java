package dev.trivet.tree;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The entries of a tree. Each one's file can be read until the next is taken. */
public interface TreeSource extends Closeable {
  /** Null at the end. */
  @Nullable TreeEntry next() throws IOException;
}
