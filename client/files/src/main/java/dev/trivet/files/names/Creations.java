package dev.trivet.files.names;

import dev.trivet.files.cache.Inode;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Decision;
import dev.trivet.files.changes.InodeNumbers;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.content.VolumeSpace;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.xattr.Xattrs;

/** Creates inodes, inside {@link Changes#decide}. */
record Creations(
    Namespace names, MetadataCache cache, Changes changes, OpenFiles files, InodeNumbers numbers) {

  /**
   * @param fits as in {@link VolumeSpace.Change}
   */
  Decision make(MakeNode node, boolean fits, boolean isForWriting) {
    Inode parent = cache.reference(node.getParent());
    if (!changes.mayAccept(fits, parent)) {
      return propose(node, parent, isForWriting);
    }
    if (node.getUnnamed()) {
      Namespace.requireExisting(parent);
    } else {
      names.requireAbsent(parent, node.getName());
    }
    long number = numbers.take();
    return number == 0 ? propose(node, parent, isForWriting) : accept(node, parent, number);
  }

  private Decision accept(MakeNode node, Inode parent, long number) {
    long now = changes.now();
    Attributes made = InodeRules.newInode(node, parent.attributes(), number, now);
    long sequence =
        changes.record(Operation.newBuilder().setMakeNode(node.toBuilder().setInode(number)), now);
    if (node.getUnnamed()) {
      Inode inode = cache.add(made);
      cache.changed(inode, sequence);
      // The cluster reads the directory, so its return must not overtake this entry.
      cache.changed(parent, sequence);
      OpenFile file = files.track(inode);
      file.handles++;
      file.isLinkable = true;
    } else {
      names.added(parent, node.getName(), made, sequence);
    }
    if (node.getXattrsCount() > 0) {
      cache.setXattrs(cache.inode(number), Xattrs.of(node.getXattrsList()));
    }
    return Decision.accepted(made);
  }

  /** Asks to own the new inode if more changes of it are likely. */
  private Decision propose(MakeNode node, Inode parent, boolean isForWriting) {
    boolean mayOwn = changes.status().getMayOwn();
    boolean isDirectory = (node.getMode() & Modes.TYPE_BITS) == Modes.DIRECTORY;
    boolean isWanted =
        (isDirectory || isForWriting)
            && !changes.replacedNames().contains(parent.number(), node.getName());
    MakeNode.Builder make =
        node.toBuilder().setDelegate(mayOwn && isWanted).setMayBePrivate(!mayOwn);
    return changes.propose(Operation.newBuilder().setMakeNode(make), parent);
  }
}
