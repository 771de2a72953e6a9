package dev.trivet.files.names;

import dev.trivet.errors.Errno;
import dev.trivet.files.cache.CachedTree;
import dev.trivet.files.cache.Inode;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Decision;
import dev.trivet.files.changes.InodeNumbers;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.queue.QueuedChange;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.Rename;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One rename or renameat2. Created and applied inside {@link Changes#decide}. */
final class RenameChange {
  private final Namespace names;
  private final MetadataCache cache;
  private final Changes changes;
  private final OpenFiles files;
  private final Rename rename;
  private final Inode from;
  private final Inode to;
  private final @Nullable Inode moved;
  private final @Nullable Inode target;
  private final Inode[] used;

  RenameChange(
      Namespace names, MetadataCache cache, Changes changes, OpenFiles files, Rename rename) {
    this.names = names;
    this.cache = cache;
    this.changes = changes;
    this.files = files;
    this.rename = rename;
    this.from = cache.reference(rename.getOldParent());
    this.to = cache.reference(rename.getNewParent());
    this.moved = names.find(from, rename.getOldName());
    this.target = names.find(to, rename.getNewName());
    this.used = Stream.of(from, to, moved, target).filter(Objects::nonNull).toArray(Inode[]::new);
  }

  Decision make() {
    return mayAccept(true)
        ? accept(null)
        : changes.propose(Operation.newBuilder().setRename(rename), used);
  }

  /** Also creates a node at the old name. An attempt that fails only skips an inode number. */
  Decision make(MakeNode whiteout, boolean fits, InodeNumbers numbers) {
    long number = mayAccept(fits) ? numbers.take() : 0;
    if (number != 0) {
      return accept(whiteout.toBuilder().setInode(number).build());
    }
    List<Operation> both =
        List.of(
            changes.proposed(Operation.newBuilder().setRename(rename)),
            changes.proposed(Operation.newBuilder().setMakeNode(whiteout)));
    return changes.propose(both, null, QueuedChange.Listener.NONE, used);
  }

  /**
   * Whether a directory would end up below itself depends on ancestors that other mounts may move.
   */
  private boolean mayAccept(boolean fits) {
    boolean hasDirectory =
        (moved != null && moved.isDirectory()) || (target != null && target.isDirectory());
    return changes.mayAccept(fits && (from == to || !hasDirectory), used);
  }

  /**
   * If both names refer to the same file, both stay.
   *
   * @param whiteout created at the old name by the same queue entry; has its inode number
   */
  private Decision accept(@Nullable MakeNode whiteout) {
    if (moved == null) {
      throw new ErrnoException(Errno.ENOENT);
    }
    NameRules.requireValid(rename);
    if (to.isRemoved()) {
      throw new ErrnoException(Errno.ENOENT);
    }
    long replaced = target == null ? 0 : target.number();
    if (!NameRules.checkRename(new CachedTree(cache), rename, moved.number(), replaced)) {
      return Decision.ACCEPTED;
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
    long sequence = changes.record(operations, null, QueuedChange.Listener.NONE, moved);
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
      Attributes made = InodeRules.newInode(whiteout, from.attributes(), whiteout.getInode(), now);
      names.added(from, rename.getOldName(), made, sequence);
    }
    return Decision.ACCEPTED;
  }

  private static void move(Inode inode, Inode oldParent, Inode newParent, long now) {
    inode.update(each -> each.setChangeTimeNanos(now));
    if (inode.isDirectory()) {
      Namespace.addLinks(oldParent, -1);
      Namespace.addLinks(newParent, 1);
    }
  }
}
