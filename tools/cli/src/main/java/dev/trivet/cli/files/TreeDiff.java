package dev.trivet.cli.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;

/** Compares two trees. A directory that only one has is one change. */
final class TreeDiff {
  /** Of one directory. Further names are looked up one by one. */
  private static final int MAX_HELD_NAMES = 50_000;

  /** How an entry of the second tree differs from that of the first. */
  enum Change {
    ADDED,
    REMOVED,
    /** Its type, content or link target. */
    CHANGED,
    /** Only its owner or permissions, or a file's time. */
    ATTRIBUTES
  }

  /** The path is as in a {@link TreeEntry}. */
  interface Listener {
    void accept(Change change, String path, boolean isDirectory);
  }

  private record Pair(String path, TreeFile first, TreeFile second) {}

  private final Listener listener;
  private final Deque<Pair> directories = new ArrayDeque<>();

  private TreeDiff(Listener listener) {
    this.listener = listener;
  }

  static void run(TreeFile first, TreeFile second, Listener listener) throws IOException {
    TreeDiff diff = new TreeDiff(listener);
    diff.compare(TreeEntry.ROOT, first, second);
    while (!diff.directories.isEmpty()) {
      diff.compareContent(diff.directories.pop());
    }
  }

  private void compare(String path, TreeFile first, TreeFile second) throws IOException {
    Attributes before = first.attributes();
    Attributes after = second.attributes();
    boolean isDirectory = Modes.isDirectory(after);
    if (Modes.type(before) != Modes.type(after)
        || (!isDirectory && !hasSameContent(first, second))) {
      listener.accept(Change.CHANGED, path, isDirectory);
      return;
    }
    if (before.getMode() != after.getMode()
        || before.getUid() != after.getUid()
        || before.getGid() != after.getGid()
        || (!isDirectory && before.getModifyTimeNanos() != after.getModifyTimeNanos())) {
      listener.accept(Change.ATTRIBUTES, path, isDirectory);
    }
    if (isDirectory) {
      directories.push(new Pair(path, first, second));
    }
  }

  private void compareContent(Pair pair) throws IOException {
    Map<ByteString, TreeFile> held = new LinkedHashMap<>();
    try (TreeFile.Listing files = pair.first().list()) {
      for (TreeFile file = files.next();
          file != null && held.size() <= MAX_HELD_NAMES;
          file = files.next()) {
        held.put(file.name(), file);
      }
    }
    boolean isComplete = held.size() <= MAX_HELD_NAMES;
    try (TreeFile.Listing files = pair.second().list()) {
      for (TreeFile file = files.next(); file != null; file = files.next()) {
        TreeFile earlier =
            isComplete || held.containsKey(file.name())
                ? held.remove(file.name())
                : pair.first().child(file.name());
        if (earlier == null) {
          report(Change.ADDED, pair, file);
        } else {
          compare(pathOf(pair, file), earlier, file);
        }
      }
    }
    if (isComplete) {
      held.values().forEach(file -> report(Change.REMOVED, pair, file));
      return;
    }
    try (TreeFile.Listing files = pair.first().list()) {
      for (TreeFile file = files.next(); file != null; file = files.next()) {
        if (pair.second().child(file.name()) == null) {
          report(Change.REMOVED, pair, file);
        }
      }
    }
  }

  private void report(Change change, Pair directory, TreeFile file) {
    listener.accept(change, pathOf(directory, file), Modes.isDirectory(file.attributes()));
  }

  private static String pathOf(Pair directory, TreeFile file) {
    return directory.path() + "/" + file.name().toString(ISO_8859_1);
  }

  private static boolean hasSameContent(TreeFile first, TreeFile second) throws IOException {
    Attributes before = first.attributes();
    Attributes after = second.attributes();
    if (before.getSizeBytes() != after.getSizeBytes()
        || !before.getSymlinkTarget().equals(after.getSymlinkTarget())) {
      return false;
    }
    if (!Modes.isRegular(after) || FileIdentity.of(before).equals(FileIdentity.of(after))) {
      return true;
    }
    for (long at = 0; at < after.getSizeBytes(); at += TreeFile.PIECE_BYTES) {
      int length = (int) Math.min(TreeFile.PIECE_BYTES, after.getSizeBytes() - at);
      if (!first.read(at, length).equals(second.read(at, length))) {
        return false;
      }
    }
    return true;
  }
}
