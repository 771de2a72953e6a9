package dev.trivet.mount;

import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.mount.cache.CachedTree;
import dev.trivet.mount.cache.Inode;
import dev.trivet.mount.cache.MetadataCache;
import dev.trivet.mount.journal.Futures;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.posix.FileLimits;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Rename;
import dev.trivet.xattr.Xattrs;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Looks up, creates and removes names.
 *
 * <p>Each change applies the rules and repeats the effects of the cluster's state machine, because
 * the program gets its result before the cluster has seen it. Thread-safe, provided that one
 * directory has one change at a time, which the kernel ensures.
 */
final class Namespace {
  private final MetadataCache cache;
  private final Changes changes;
  private final OpenFiles files;
  private final VolumeSpace space;
  private final InodeNumbers numbers;

  Namespace(MetadataCache cache, Changes changes, OpenFiles files, VolumeSpace space) {
    this.cache = cache;
    this.changes = changes;
    this.files = files;
    this.space = space;
    this.numbers = new InodeNumbers(cache, changes);
  }

  /** Null if there is no such name. */
  @Nullable Attributes lookup(long parent, ByteString name) {
    return cache.<@Nullable Attributes>run(
        () -> {
          Inode found = find(cache.inode(parent), name);
          return found == null ? null : found.visibleAttributes();
        });
  }

  /** Creates a file of any type. An unnamed one is open, and needs an {@link OpenFiles#close}. */
  Attributes make(MakeNode node) {
    InodeRules.requireCreatable(node);
    if (node.getUnnamed()) {
      changes.requireExtended();
    }
    int xattrBytes = Xattrs.of(node.getXattrsList()).sizeBytes();
    Attributes made =
        space.create(xattrBytes, () -> changes.isExtended() ? makeHere(node) : makeOnCluster(node));
    changes.drainIfLarge(xattrBytes);
    return made;
  }

  private Attributes makeHere(MakeNode node) {
    while (true) {
      Attributes made = changes.<@Nullable Attributes>accept(() -> tryMake(node));
      if (made != null) {
        return made;
      }
      numbers.reserve();
    }
  }

  /** Null if no inode number is left. */
  private @Nullable Attributes tryMake(MakeNode node) {
    Inode parent =
        node.getUnnamed()
            ? existing(node.getParent())
            : requireAbsent(node.getParent(), node.getName());
    long number = numbers.take();
    if (number == 0) {
      return null;
    }
    long now = changes.now();
    Operation.Builder operation =
        Operation.newBuilder().setMakeNode(node.toBuilder().setInode(number));
    Attributes made =
        InodeRules.newInode(node, parent.attributes(), number, now, changes.featureLevel());
    long sequence = changes.record(operation, now);
    if (node.getUnnamed()) {
      Inode inode = cache.add(made);
      cache.changed(inode, sequence);
      OpenFile file = files.track(inode);
      file.handles++;
      file.isLinkable = true;
    } else {
      added(parent, node.getName(), made, sequence);
    }
    if (node.getXattrsCount() > 0) {
      cache.setXattrs(cache.inode(number), Xattrs.of(node.getXattrsList()));
    }
    return made;
  }

  /** Below feature level 2 only the cluster can choose the inode number. */
  private Attributes makeOnCluster(MakeNode node) {
    Inode parent =
        cache.run(
            () -> {
              Inode found = requireAbsent(node.getParent(), node.getName());
              found.pin();
              return found;
            });
    try {
      return changes
          .propose(
              Operation.newBuilder().setMakeNode(node),
              null,
              (sequence, result) -> added(parent, node.getName(), result.getAttributes(), sequence))
          .getAttributes();
    } finally {
      synchronized (cache) {
        parent.unpin();
      }
    }
  }

  void added(Inode parent, ByteString name, Attributes attributes, long sequence) {
    Inode made = cache.add(attributes);
    cache.changed(made, sequence);
    setName(parent, name, made, attributes.getChangeTimeNanos(), sequence);
    if (made.isDirectory()) {
      addLinks(parent, 1);
    }
  }

  /** An unnamed file is written back first, so that its name never refers to partial content. */
  Attributes link(Link link) {
    OpenFile file = files.find(link.getInode());
    if (file != null && cache.run(() -> file.isLinkable)) {
      Futures.join(file.flush());
    }
    files.awaitClosed(inode -> inode == link.getInode());
    return space.addName(() -> changes.accept(() -> applyLink(link)));
  }

  private Attributes applyLink(Link link) {
    NameRules.requireValid(link.getName());
    Inode parent = requireAbsent(link.getParent(), link.getName());
    Inode inode = cache.inode(link.getInode());
    OpenFile file = files.find(inode.number());
    boolean isUnnamed = file != null && file.isLinkable && file.handles > 0;
    NameRules.requireLinkable(inode.attributes(), isUnnamed);
    long now = changes.now();
    if (file != null) {
      file.isLinkable = false;
    }
    long sequence =
        changes.record(
            Operation.newBuilder().setLink(link.toBuilder().setAllowUnnamed(isUnnamed)),
            now,
            inode);
    inode.update(each -> each.setLinks(each.getLinks() + 1).setChangeTimeNanos(now));
    setName(parent, link.getName(), inode, now, sequence);
    return inode.visibleAttributes();
  }

  void unlink(long parent, ByteString name) {
    changes.accept(() -> remove(cache.inode(parent), name, false));
  }

  void removeDirectory(long parent, ByteString name) {
    changes.accept(() -> remove(cache.inode(parent), name, true));
  }

  private long remove(Inode parent, ByteString name, boolean isDirectory) {
    Inode inode = require(parent, name);
    NameRules.requireRemovable(new CachedTree(cache), inode.number(), isDirectory);
    Operation.Builder operation = Operation.newBuilder();
    if (isDirectory) {
      operation.getRemoveDirectoryBuilder().setParent(parent.number()).setName(name);
    } else {
      operation
          .getUnlinkBuilder()
          .setParent(parent.number())
          .setName(name)
          .setKeepOpen(files.isOpen(inode));
    }
    long now = changes.now();
    long sequence = changes.record(operation, now, inode);
    setName(parent, name, null, now, sequence);
    dropLink(parent, inode, now);
    return sequence;
  }

  void rename(Rename rename) {
    prepareRename(rename);
    changes.accept(() -> new RenameChange(this, cache, changes, files, rename).apply(null));
  }

  /** As {@link dev.trivet.mount.posix.FileSystem#rename(Rename, MakeNode)}. */
  void rename(Rename rename, MakeNode whiteout) {
    if (!changes.isExtended()) {
      throw new ErrnoException(Errno.EINVAL);
    }
    prepareRename(rename);
    while (!space.add(
        FileLimits.INODE_BYTES, () -> changes.accept(() -> tryRename(rename, whiteout)))) {
      numbers.reserve();
    }
  }

  /** False if no inode number is left. An attempt that fails only skips a number. */
  private boolean tryRename(Rename rename, MakeNode whiteout) {
    long number = numbers.take();
    if (number != 0) {
      MakeNode numbered = whiteout.toBuilder().setInode(number).build();
      var _ = new RenameChange(this, cache, changes, files, rename).apply(numbered);
    }
    return number != 0;
  }

  /**
   * Closed files are written back first, so that a new name never refers to partial content. So is
   * an open file that replaces another: a crash could otherwise leave the name with neither the old
   * nor the new content.
   */
  private void prepareRename(Rename rename) {
    List<Inode> involved =
        cache.run(
            () -> {
              Inode moved = require(cache.inode(rename.getOldParent()), rename.getOldName());
              Inode target = find(cache.inode(rename.getNewParent()), rename.getNewName());
              return target == null ? List.of(moved) : List.of(moved, target);
            });
    OpenFile replacing = involved.size() == 1 ? null : files.find(involved.getFirst().number());
    if (replacing != null) {
      Futures.join(replacing.flush());
    }
    List<Inode> moved = rename.getFlags() == NameRules.EXCHANGE ? involved : involved.subList(0, 1);
    files.awaitClosed(
        inode -> moved.stream().anyMatch(each -> each.isDirectory() || each.number() == inode));
  }

  // The methods below must be called inside a run of the cache.

  @Nullable Inode find(Inode parent, ByteString name) {
    NameRules.requireLength(name);
    return cache.find(parent, name);
  }

  Inode require(Inode parent, ByteString name) {
    Inode found = find(parent, name);
    if (found == null) {
      throw new ErrnoException(Errno.ENOENT);
    }
    return found;
  }

  /** Returns the directory, in which the name can be created. */
  private Inode requireAbsent(long directory, ByteString name) {
    Inode parent = cache.inode(directory);
    if (find(parent, name) != null) {
      throw new ErrnoException(Errno.EEXIST);
    }
    return existing(directory);
  }

  private Inode existing(long directory) {
    Inode parent = cache.inode(directory);
    if (parent.isRemoved()) {
      throw new ErrnoException(Errno.ENOENT);
    }
    return parent;
  }

  /** Sets or removes a name, and the times of its directory. */
  void setName(Inode parent, ByteString name, @Nullable Inode target, long now, long sequence) {
    cache.setName(parent, name, target, sequence);
    cache.changed(parent, sequence);
    parent.update(each -> each.setModifyTimeNanos(now).setChangeTimeNanos(now));
  }

  void dropLink(Inode parent, Inode inode, long now) {
    int links = inode.isDirectory() ? 0 : inode.attributes().getLinks() - 1;
    inode.update(each -> each.setLinks(links).setChangeTimeNanos(now));
    if (inode.isDirectory()) {
      addLinks(parent, -1);
    }
    if (links == 0) {
      files.removed(inode);
    }
  }

  static void addLinks(Inode inode, int count) {
    inode.update(each -> each.setLinks(each.getLinks() + count));
  }
}
