package dev.trivet.mount;

import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.files.Attributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32C;

/**
 * A file system in memory that remembers its state after each step, and decides which states a
 * crash may leave.
 *
 * <p>A state is allowed if there is a step, not before the last change that was made durable, such
 * that names and attributes are as after that step, and each file has a content that it had between
 * its last flush and that step, and not one from before its last fsync.
 */
final class FileModel {
  /** An inode. */
  static final class Node {
    final int type;
    final Map<String, Node> children = new TreeMap<>();
    long inode;
    int permissions = 0644;
    int names = 1;
    private byte[] content = new byte[0];

    /** Fingerprints of all contents that it has had; the fields below are indexes. */
    private final List<Long> versions = new ArrayList<>(List.of(fingerprint(content)));

    private int flushedVersion;
    private int syncedVersion;
    private int lastChangeStep;

    Node(int type) {
      this.type = type;
    }

    boolean isDirectory() {
      return type == FileTypes.DIRECTORY;
    }

    boolean contains(Node other) {
      return equals(other) || children.values().stream().anyMatch(child -> child.contains(other));
    }

    byte[] content() {
      return content;
    }

    private long links() {
      return isDirectory()
          ? 2 + children.values().stream().filter(Node::isDirectory).count()
          : names;
    }
  }

  private record Seen(Node node, int mode, long links, int oldestVersion, int newestVersion) {}

  final Node root = new Node(FileTypes.DIRECTORY);
  private final List<SortedMap<String, Seen>> history = new ArrayList<>();
  private int durableStep;

  FileModel() {
    root.inode = FileTypes.ROOT;
    root.permissions = 0755;
    endStep();
  }

  void changed(Node node) {
    node.lastChangeStep = history.size();
  }

  void setContent(Node file, byte[] content) {
    file.content = content;
    file.versions.add(fingerprint(content));
    changed(file);
  }

  /** The current step orders the file's writes before all later changes. */
  void flushed(Node file) {
    file.flushedVersion = file.versions.size() - 1;
  }

  /** An fsync of the file has returned. */
  void synced(Node file) {
    file.syncedVersion = file.versions.size() - 1;
    durableStep = Math.max(durableStep, file.lastChangeStep);
  }

  /** Everything up to the current step is durable, except writes that were not flushed. */
  void drained() {
    durableStep = history.size();
  }

  void endStep() {
    SortedMap<String, Seen> state = new TreeMap<>();
    paths()
        .forEach((path, node) ->
            state.put(
                path,
                new Seen(
                    node,
                    node.type | node.permissions,
                    node.links(),
                    node.flushedVersion,
                    node.versions.size() - 1)));
    history.add(state);
  }

  SortedMap<String, Node> paths() {
    SortedMap<String, Node> paths = new TreeMap<>();
    addTo(paths, "", root);
    return paths;
  }

  private static void addTo(Map<String, Node> paths, String path, Node node) {
    paths.put(path, node);
    node.children.forEach((name, child) -> addTo(paths, path + "/" + name, child));
  }

  /** Whether the mount shows a state that a crash may leave. */
  boolean allows(TestMount mount) {
    SortedMap<String, Attributes> tree = mount.tree();
    Map<String, Long> contents = new HashMap<>();
    tree.forEach((path, attributes) -> {
      boolean isFile = FileTypes.isRegular(attributes);
      contents.put(path, fingerprint(isFile ? mount.content(attributes.getInode()) : new byte[0]));
    });
    return history.subList(durableStep, history.size()).stream()
        .anyMatch(state -> matches(state, tree, contents));
  }

  private static boolean matches(
      Map<String, Seen> state, Map<String, Attributes> tree, Map<String, Long> contents) {
    return state.keySet().equals(tree.keySet())
        && tree.entrySet().stream()
            .allMatch(found ->
                matches(
                    Objects.requireNonNull(state.get(found.getKey())),
                    found.getValue(),
                    Objects.requireNonNull(contents.get(found.getKey()))));
  }

  private static boolean matches(Seen seen, Attributes found, long content) {
    int oldest = Math.max(seen.oldestVersion(), seen.node().syncedVersion);
    return seen.mode() == found.getMode()
        && seen.links() == found.getLinks()
        && oldest <= seen.newestVersion()
        && seen.node().versions.subList(oldest, seen.newestVersion() + 1).contains(content);
  }

  private static long fingerprint(byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(content);
    return crc.getValue() | (long) content.length << 32;
  }
}
