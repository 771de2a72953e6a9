package dev.trivet.mount;

import dev.trivet.errors.Errno;
import dev.trivet.mount.cache.CachedTree;
import dev.trivet.mount.cache.Inode;
import dev.trivet.mount.cache.MetadataCache;
import dev.trivet.mount.journal.JournalEntry;
import dev.trivet.mount.posix.ErrnoException;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Rename;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One rename or renameat2. Created and applied inside {@link Changes#accept}. */
final class RenameChange {
  private final Namespace names;
  private final MetadataCache cache;
  private final Changes changes;
  private final OpenFiles files;
  private final Rename rename;
  private final Inode from;
  private final Inode to;

  RenameChange(
      Namespace names, MetadataCache cache, Changes changes, OpenFiles files, Rename rename) {
    this.names = names;
    this.cache = cache;
    this.changes = changes;
    this.files = files;
    this.rename = rename;
    this.from = cache.inode(rename.getOldParent());
    this.to = cache.inode(rename.getNewParent());
  }

  /**
   * Returns false if both names refer to the same file: then both stay.
   *
   * @param whiteout created at the old name by the same journal entry; has its inode number
   */
  boolean apply(@Nullable MakeNode whiteout) {
    Inode moved = names.require(from, rename.getOldName());
    Inode target = names.find(to, rename.getNewName());
    NameRules.requireValid(rename);
    if (to.isRemoved()) {
      throw new ErrnoException(Errno.ENOENT);
    }
    long replaced = target == null ? 0 : target.number();
    if (!NameRules.checkRename(new CachedTree(cache), rename, moved.number(), replaced)) {
      return false;
    }
    boolean isExchange = rename.getFlags() == NameRules.EXCHANGE;
    long now = changes.now();
    boolean keepOpen = target != null && !isExchange && files.isOpen(target);
    Operation renaming =
        changes.accepted(
            Operation.newBuilder().setRename(rename.toBuilder().setKeepOpen(keepOpen)), now);
    List<Operation> operations =
        whiteout == null
            ? List.of(renaming)
            : List.of(
                renaming, changes.accepted(Operation.newBuilder().setMakeNode(whiteout), now));
    long sequence = changes.record(operations, null, JournalEntry.Listener.NONE, moved);
    names.setName(from, rename.getOldName(), isExchange ? target : null, now, sequence);
    names.setName(to, rename.getNewName(), moved, now, sequence);
    move(moved, from, to, now);
    if (target != null) {
      cache.changed(target, sequence);
      if (isExchange) {
        move(target, to, from, now);
      } else {
        names.dropLink(to, target, now);
      }
    }
    if (whiteout != null) {
      Attributes made =
          InodeRules.newInode(
              whiteout, from.attributes(), whiteout.getInode(), now, changes.featureLevel());
      names.added(from, rename.getOldName(), made, sequence);
    }
    return true;
  }

  private static void move(Inode inode, Inode oldParent, Inode newParent, long now) {
    inode.update(each -> each.setChangeTimeNanos(now));
    if (inode.isDirectory()) {
      Namespace.addLinks(oldParent, -1);
      Namespace.addLinks(newParent, 1);
    }
  }
}
