package dev.trivet.files.names;

import com.google.protobuf.ByteString;
import dev.trivet.errors.Errno;
import dev.trivet.files.cache.CachedTree;
import dev.trivet.files.cache.Inode;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Decision;
import dev.trivet.files.changes.InodeNumbers;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.content.VolumeSpace;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.queue.Futures;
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
 * <p>An accepted change applies the rules and repeats the effects of the cluster's state machine,
 * because the program gets its result before the cluster has seen it. Thread-safe, provided that
 * one directory has one change at a time, which the kernel ensures.
 */
public final class Namespace {
  private final MetadataCache cache;
  private final Changes changes;
  private final OpenFiles files;
  private final VolumeSpace space;
  private final InodeNumbers numbers;
  private final Creations creations;

  public Namespace(MetadataCache cache, Changes changes, OpenFiles files, VolumeSpace space) {
    this.cache = cache;
    this.changes = changes;
    this.files = files;
    this.space = space;
    this.numbers = new InodeNumbers(changes);
    this.creations = new Creations(this, cache, changes, files, numbers);
  }

  /** Null if there is no such name. */
  public @Nullable Attributes lookup(long parent, ByteString name) {
    return cache.<@Nullable Attributes>run(() -> {
      Inode found = find(cache.reference(parent), name);
      return found == null ? null : found.visibleAttributes();
    });
  }

  public CreateRace createRace(MakeNode node) {
    return new CreateRace(this, cache, changes.replacedNames(), node);
  }

  /** Creates a file of any type. An unnamed one is open, and needs an {@link OpenFiles#close}. */
  public Attributes make(MakeNode node) {
    Decision decision = create(node, /* isForWriting= */ node.getUnnamed());
    Attributes made = decision.result().getAttributes();
    if (decision.isProposed() && node.getUnnamed()) {
      files.adopt(made.getInode(), 1, /* isLinkable= */ true);
    } else if (decision.isProposed()) {
      changes.awaitSeen(decision.used());
    }
    return made;
  }

  /**
   * Creates a regular file and opens it. If it is for writing, only its close waits for the other
   * mounts.
   */
  public Attributes makeOpen(MakeNode node, boolean isForWriting) {
    Decision decision = create(node, isForWriting);
    Attributes made = decision.result().getAttributes();
    if (decision.isProposed() && isForWriting) {
      files.openCreated(decision, node.getParent());
      return made;
    }
    if (decision.isProposed()) {
      changes.awaitSeen(decision.used());
    }
    files.open(made.getInode());
    return made;
  }

  private Decision create(MakeNode node, boolean isForWriting) {
    InodeRules.requireCreatable(node);
    int xattrBytes = Xattrs.of(node.getXattrsList()).sizeBytes();
    Decision decision =
        space.add(
            FileLimits.INODE_BYTES + xattrBytes,
            fits -> changes.decide(() -> creations.make(node, fits, isForWriting)));
    changes.drainIfLarge(xattrBytes);
    return decision;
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
  public Attributes link(Link link) {
    OpenFile file = files.find(link.getInode());
    if (file != null && cache.run(() -> file.isLinkable)) {
      Futures.join(file.flush());
    }
    files.awaitClosed(inode -> inode == link.getInode());
    files.flushUnlessOwned(link.getInode());
    return space.addName(() -> changes.make(() -> applyLink(link)).getAttributes());
  }

  private Decision applyLink(Link link) {
    NameRules.requireValid(link.getName());
    Inode parent = cache.reference(link.getParent());
    Inode inode = cache.inode(link.getInode());
    OpenFile file = files.find(inode.number());
    boolean isUnnamed = file != null && file.isLinkable && file.handles > 0;
    Operation.Builder operation =
        Operation.newBuilder().setLink(link.toBuilder().setAllowUnnamed(isUnnamed));
    if (!changes.mayAccept(parent, inode)) {
      return changes.propose(
          List.of(changes.proposed(operation)),
          null,
          (sequence, result) -> named(file),
          parent,
          inode);
    }
    requireAbsent(parent, link.getName());
    NameRules.requireLinkable(inode.attributes(), isUnnamed);
    long now = changes.now();
    named(file);
    long sequence = changes.record(operation, now, inode);
    inode.update(each -> each.setLinks(each.getLinks() + 1).setChangeTimeNanos(now));
    setName(parent, link.getName(), inode, now, sequence);
    return Decision.accepted(inode.visibleAttributes());
  }

  private static void named(@Nullable OpenFile file) {
    if (file != null) {
      file.isLinkable = false;
    }
  }

  public void unlink(long parent, ByteString name) {
    changes.make(() -> remove(cache.reference(parent), name, false));
  }

  public void removeDirectory(long parent, ByteString name) {
    changes.make(() -> remove(cache.reference(parent), name, true));
  }

  private Decision remove(Inode parent, ByteString name, boolean isDirectory) {
    Operation.Builder operation = Operation.newBuilder();
    if (isDirectory) {
      operation.getRemoveDirectoryBuilder().setParent(parent.number()).setName(name);
    } else {
      operation.getUnlinkBuilder().setParent(parent.number()).setName(name);
    }
    Inode inode = find(parent, name);
    Inode[] used = inode == null ? new Inode[] {parent} : new Inode[] {parent, inode};
    if (!changes.mayAccept(used)) {
      return changes.propose(operation, used);
    }
    if (inode == null) {
      throw new ErrnoException(Errno.ENOENT);
    }
    NameRules.requireRemovable(new CachedTree(cache), inode.number(), isDirectory);
    if (!isDirectory) {
      operation.getUnlinkBuilder().setKeepOpen(files.isOpen(inode));
    }
    long now = changes.now();
    long sequence = changes.record(operation, now, inode);
    setName(parent, name, null, now, sequence);
    dropLink(parent, inode, now);
    return Decision.ACCEPTED;
  }

  public void rename(Rename rename) {
    prepareRename(rename);
    changes.make(() -> new RenameChange(this, cache, changes, files, rename).make());
  }

  /** As {@link dev.trivet.files.posix.FileSystem#rename(Rename, MakeNode)}. */
  public void rename(Rename rename, MakeNode whiteout) {
    prepareRename(rename);
    space.add(
        FileLimits.INODE_BYTES,
        fits ->
            changes.make(() ->
                new RenameChange(this, cache, changes, files, rename)
                    .make(whiteout, fits, numbers)));
  }

  /**
   * Closed files are written back first, so that a new name never refers to partial content. So is
   * an open file that replaces another: a crash could otherwise leave the name with neither the old
   * nor the new content.
   */
  private void prepareRename(Rename rename) {
    List<Inode> involved =
        cache.run(() -> {
          Inode moved = find(cache.reference(rename.getOldParent()), rename.getOldName());
          if (moved == null) {
            return List.of();
          }
          Inode target = find(cache.reference(rename.getNewParent()), rename.getNewName());
          return target == null ? List.of(moved) : List.of(moved, target);
        });
    if (involved.isEmpty()) {
      return;
    }
    OpenFile replacing = involved.size() == 1 ? null : files.find(involved.getFirst().number());
    if (replacing != null) {
      Futures.join(replacing.flush());
    }
    List<Inode> moved = rename.getFlags() == NameRules.EXCHANGE ? involved : involved.subList(0, 1);
    for (Inode each : moved) {
      if (each.isDirectory()) {
        files.flushUnowned();
      } else {
        files.flushUnlessOwned(each.number());
      }
    }
    files.awaitClosed(
        inode -> moved.stream().anyMatch(each -> each.isDirectory() || each.number() == inode));
  }

  // The methods below must be called inside a run of the cache.

  @Nullable Inode find(Inode parent, ByteString name) {
    NameRules.requireLength(name);
    return cache.find(parent, name);
  }

  /** Fails unless the name can be created. */
  void requireAbsent(Inode parent, ByteString name) {
    if (find(parent, name) != null) {
      throw new ErrnoException(Errno.EEXIST);
    }
    requireExisting(parent);
  }

  static void requireExisting(Inode directory) {
    if (directory.isRemoved()) {
      throw new ErrnoException(Errno.ENOENT);
    }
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
