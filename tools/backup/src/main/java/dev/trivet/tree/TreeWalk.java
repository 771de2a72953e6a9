package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** A file and all that is below it, depth first. Symbolic links are not followed. */
public final class TreeWalk implements TreeSource {
  private record Level(String path, TreeFile.Listing files) {}

  private final Deque<Level> open = new ArrayDeque<>();
  private final @Nullable CopyListener listener;
  private @Nullable TreeFile root;

  /** The last entry, if it is a directory that is to be entered. */
  private @Nullable TreeEntry directory;

  public TreeWalk(TreeFile root) {
    this(root, null);
  }

  /** A walk that reports what it cannot list, and goes on. */
  public TreeWalk(TreeFile root, @Nullable CopyListener listener) {
    this.root = root;
    this.listener = listener;
  }

  @Override
  public @Nullable TreeEntry next() throws IOException {
    while (true) {
      TreeEntry entered = directory;
      try {
        return advance();
      } catch (FileSystemException e) {
        if (listener == null) {
          throw e;
        }
        directory = null;
        listener.failed(
            entered != null ? entered.path() : open.getFirst().path(),
            "cannot read " + FileErrors.describe(e));
      }
    }
  }

  private @Nullable TreeEntry advance() throws IOException {
    if (root != null) {
      TreeEntry first = found(TreeEntry.ROOT, root);
      root = null;
      return first;
    }
    if (directory != null) {
      open.push(new Level(directory.path(), directory.file().list()));
      directory = null;
    }
    while (!open.isEmpty()) {
      TreeFile file = open.getFirst().files().next();
      if (file != null) {
        String name = file.name().toString(ISO_8859_1);
        if (name.contains("/")) {
          throw ErrorCode.INVALID_ARGUMENT.exception(TreeEntry.quoted(name) + " is not a name");
        }
        return found(open.getFirst().path() + "/" + name, file);
      }
      open.pop().files().close();
    }
    return null;
  }

  private TreeEntry found(String path, TreeFile file) {
    TreeEntry entry = new TreeEntry(path, file, "");
    directory = entry.isDirectory() ? entry : null;
    return entry;
  }

  @Override
  public void skipContent() {
    directory = null;
  }

  @Override
  public void close() throws IOException {
    while (!open.isEmpty()) {
      open.pop().files().close();
    }
  }
}
