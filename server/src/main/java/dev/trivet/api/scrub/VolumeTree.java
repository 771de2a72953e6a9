package dev.trivet.api.scrub;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.DirectoryEntry;
import dev.trivet.proto.files.Slice;
import dev.trivet.state.objects.RangeFilter;
import dev.trivet.state.volumes.VolumeQueries;
import dev.trivet.store.Rows;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The files of one volume or snapshot, walked from the root. Memory grows only with the depth.
 *
 * @param name what precedes each path in reports
 * @param remark what follows it; may be empty
 */
record VolumeTree(Rows rows, long volume, String name, String remark) {
  private static final int PAGE = 64;

  private static final class Directory {
    final Attributes attributes;
    final long parent;

    /** The length of its path. */
    final int pathLength;

    ByteString after = ByteString.EMPTY;
    int subdirectories;

    Directory(Attributes attributes, long parent, int pathLength) {
      this.attributes = attributes;
      this.parent = parent;
      this.pathLength = pathLength;
    }
  }

  /** Reports directories and files that contradict their attributes. */
  void check(Consumer<String> problems) {
    walk(
        problems,
        (path, file) -> {
          long[] stored = {0};
          forEachSlice(file, slice -> stored[0] += slice.getLength());
          if (stored[0] != file.getStoredBytes()
              && !VolumeQueries.hasDeferredWork(rows, volume, file.getInode())) {
            problems.accept(
                "file %s counts %d stored bytes, but its slices have %d"
                    .formatted(describe(path), file.getStoredBytes(), stored[0]));
          }
        });
  }

  /** Names the files that use a selected range, once for each hard link. */
  void forEachUser(RangeFilter isSelected, Consumer<String> sink) {
    walk(
        _ -> {},
        (path, file) -> {
          boolean[] isFound = {false};
          forEachSlice(file, slice -> isFound[0] |= isSelected.test(slice));
          if (isFound[0]) {
            sink.accept(describe(path));
          }
        });
  }

  private void walk(Consumer<String> problems, BiConsumer<CharSequence, Attributes> files) {
    StringBuilder path = new StringBuilder();
    Deque<Directory> open = new ArrayDeque<>();
    try {
      open.push(
          new Directory(
              VolumeQueries.attributes(rows, volume, InodeRules.ROOT), InodeRules.ROOT, 0));
    } catch (TrivetException e) {
      problems.accept(unreadable(path, e));
    }
    while (!open.isEmpty()) {
      Directory directory = open.getFirst();
      path.setLength(directory.pathLength);
      Directory child;
      try {
        child = advance(directory, path, files);
      } catch (TrivetException e) {
        path.setLength(directory.pathLength);
        problems.accept(unreadable(path, e));
        open.pop();
        continue;
      }
      if (child != null) {
        open.push(child);
        continue;
      }
      open.pop();
      if (directory.attributes.getLinks() != 2 + directory.subdirectories) {
        problems.accept(
            "directory %s has a link count of %d, but %d subdirectories"
                .formatted(
                    describe(path), directory.attributes.getLinks(), directory.subdirectories));
      }
    }
  }

  /** Visits files up to the next subdirectory and returns it, or null at the directory's end. */
  private @Nullable Directory advance(
      Directory directory, StringBuilder path, BiConsumer<CharSequence, Attributes> files) {
    long inode = directory.attributes.getInode();
    VolumeQueries.Page page;
    // The rest of a page is dropped at a subdirectory, so pages start small.
    int limit = 1;
    do {
      page = VolumeQueries.readDirectory(rows, volume, inode, directory.after, limit);
      limit = Math.min(PAGE, 2 * limit);
      if (page.parent() != directory.parent
          || (inode == InodeRules.ROOT && directory.pathLength > 0)) {
        // This also keeps the walk out of a cycle.
        throw ErrorCode.DATA_CORRUPT.exception("it records another directory as its parent");
      }
      for (DirectoryEntry entry : page.entries()) {
        directory.after = entry.getName();
        path.append('/').append(entry.getName().toStringUtf8());
        int type = entry.getAttributes().getMode() & Modes.TYPE_BITS;
        if (type == Modes.DIRECTORY) {
          directory.subdirectories++;
          return new Directory(entry.getAttributes(), inode, path.length());
        }
        if (type == Modes.REGULAR) {
          files.accept(path, entry.getAttributes());
        }
        path.setLength(directory.pathLength);
      }
    } while (page.more());
    return null;
  }

  private void forEachSlice(Attributes file, Consumer<Slice> sink) {
    long offset = 0;
    List<Slice> page;
    do {
      page = VolumeQueries.slices(rows, volume, file.getInode(), offset, Long.MAX_VALUE, PAGE);
      for (Slice slice : page) {
        sink.accept(slice);
        offset = slice.getOffset() + slice.getLength();
      }
    } while (page.size() == PAGE);
  }

  private String unreadable(CharSequence path, TrivetException cause) {
    return "directory %s cannot be read: %s".formatted(describe(path), cause.getMessage());
  }

  private String describe(CharSequence path) {
    return name + ":" + (path.isEmpty() ? "/" : path) + remark;
  }
}
