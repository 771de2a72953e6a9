package dev.trivet.mount;

import static dev.trivet.mount.DelegationInvariant.AGREES_WITH_MODEL;
import static dev.trivet.mount.TestMount.name;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.mount.posix.FileTypes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.SetAttributes;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The model of a tree of directories. Each method makes its calls on a mount and in the model, and
 * does nothing if the kernel would reject them.
 */
final class ModelTree {
  static final List<String> NAMES = List.of("a", "b", "c", "d");

  static final class Node {
    final long inode;
    final boolean isDirectory;
    final SortedMap<String, Node> children = new TreeMap<>();
    byte[] content = {};
    int uid;

    Node(long inode, boolean isDirectory) {
      this.inode = inode;
      this.isDirectory = isDirectory;
    }

    void write(int offset, byte[] bytes) {
      content = Arrays.copyOf(content, Math.max(content.length, offset + bytes.length));
      System.arraycopy(bytes, 0, content, offset, bytes.length);
    }

    /** This node and those below it, once for each name. */
    Stream<Node> subtree() {
      return Stream.concat(Stream.of(this), children.values().stream().flatMap(Node::subtree));
    }
  }

  record Entry(Node parent, String name) {}

  final Node root;

  ModelTree(SharingMount mount) {
    mount.enterNew("tree");
    root = new Node(mount.directory, true);
  }

  List<Node> directories() {
    return root.subtree().filter(node -> node.isDirectory).toList();
  }

  /** Checks the attributes, and makes the parent the mount's directory. */
  @Nullable Node lookup(SharingMount mount, Entry entry) {
    mount.directory = entry.parent().inode;
    Node node = entry.parent().children.get(entry.name());
    Attributes found = mount.lookup(entry.name());
    assertThat(found == null ? 0 : found.getInode())
        .as("%s: the inode of %s in %d", AGREES_WITH_MODEL, entry.name(), mount.directory)
        .isEqualTo(node == null ? 0 : node.inode);
    if (node != null) {
      Attributes seen = mount.call(files -> files.attributes(node.inode));
      long links =
          node.isDirectory
              ? 2 + node.children.values().stream().filter(each -> each.isDirectory).count()
              : root.subtree().filter(node::equals).count();
      assertThat(new long[] {seen.getSizeBytes(), seen.getLinks(), seen.getUid()})
          .as("%s: the size, links and user of %d", AGREES_WITH_MODEL, node.inode)
          .containsExactly(node.content.length, links, node.uid);
    }
    return node;
  }

  void check(SharingMount mount, Node directory) {
    mount.directory = directory.inode;
    assertThat(mount.list())
        .as("%s: the names in %d", AGREES_WITH_MODEL, directory.inode)
        .containsExactlyElementsOf(directory.children.keySet());
    for (String name : NAMES) {
      Node node = lookup(mount, new Entry(directory, name));
      if (node != null && !node.isDirectory) {
        checkContent(node, mount.content(name));
      }
    }
  }

  static void checkContent(Node file, byte[] found) {
    assertThat(found)
        .as("%s: the content of %d", AGREES_WITH_MODEL, file.inode)
        .isEqualTo(file.content);
  }

  /** Opens a file, which is created if it does not exist. Null if it is a directory. */
  @Nullable Node open(SharingMount mount, Entry entry) {
    Node node = lookup(mount, entry);
    if (node == null) {
      return add(entry, new Node(mount.create(entry.name(), true), false));
    }
    if (node.isDirectory) {
      return null;
    }
    mount.run(files -> files.open(node.inode));
    return node;
  }

  /** Returns whatever has the name afterwards. */
  Node makeDirectory(SharingMount mount, Entry entry) {
    Node node = lookup(mount, entry);
    if (node != null) {
      return node;
    }
    MakeNode.Builder make = SharingMount.node(entry.name(), FileTypes.DIRECTORY).toBuilder();
    make.setParent(entry.parent().inode);
    return add(entry, new Node(mount.call(files -> files.make(make.build())).getInode(), true));
  }

  /** As rm -rf. */
  void remove(SharingMount mount, Entry entry) {
    Node node = lookup(mount, entry);
    if (node != null && node.isDirectory) {
      NAMES.forEach(name -> remove(mount, new Entry(node, name)));
      mount.run(files -> files.removeDirectory(entry.parent().inode, name(entry.name())));
    } else if (node != null) {
      mount.run(files -> files.unlink(entry.parent().inode, name(entry.name())));
    }
    entry.parent().children.remove(entry.name());
  }

  void rename(SharingMount mount, Entry from, Entry to) {
    Node moved = lookup(mount, from);
    Node replaced = lookup(mount, to);
    if (moved == null || moved == replaced || moved.subtree().anyMatch(to.parent()::equals)) {
      return;
    }
    if (replaced == null
        || (replaced.isDirectory == moved.isDirectory && replaced.children.isEmpty())) {
      Rename.Builder rename = Rename.newBuilder();
      rename.setOldParent(from.parent().inode).setOldName(name(from.name()));
      rename.setNewParent(to.parent().inode).setNewName(name(to.name()));
      mount.run(files -> files.rename(rename.build()));
      from.parent().children.remove(from.name());
      add(to, moved);
    }
  }

  void link(SharingMount mount, Entry from, Entry to) {
    Node file = lookup(mount, from);
    if (file != null && !file.isDirectory && lookup(mount, to) == null) {
      Link.Builder link = Link.newBuilder().setInode(file.inode).setParent(to.parent().inode);
      mount.run(files -> files.link(link.setName(name(to.name())).build()));
      add(to, file);
    }
  }

  /** Sets the user, and the size of a file, to one number. */
  void setAttributes(SharingMount mount, Entry entry, int number) {
    Node node = lookup(mount, entry);
    if (node != null) {
      SetAttributes.Builder change = SetAttributes.newBuilder().setInode(node.inode).setUid(number);
      node.uid = number;
      if (!node.isDirectory) {
        change.setSizeBytes(number);
        node.content = Arrays.copyOf(node.content, number);
      }
      mount.run(files -> files.setAttributes(change.build()));
    }
  }

  private static Node add(Entry entry, Node node) {
    entry.parent().children.put(entry.name(), node);
    return node;
  }
}
