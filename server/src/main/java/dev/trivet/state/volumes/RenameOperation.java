package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.Modes;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.state.volumes.sharing.ChangeRecorder;

/**
 * rename and renameat2.
 *
 * <p>Invariant: directories form a tree. A directory must not move into its own subtree. The check
 * walks from the target up to the root, so a move costs one lookup per level.
 *
 * <p>Source: POSIX.1-2024, rename; renameat2(2) for the flags.
 */
final class RenameOperation {
  private final VolumeWriter volume;
  private final Rename operation;
  private final InodeRecord.Builder from;
  private final InodeRecord.Builder to;

  private RenameOperation(VolumeWriter volume, Rename operation) {
    this.volume = volume;
    this.operation = operation;
    this.from = volume.directory(operation.getOldParent());
    this.to = volume.directory(operation.getNewParent());
  }

  static OperationResult rename(VolumeWriter volume, Rename operation) {
    NameRules.requireValid(operation);
    return new RenameOperation(volume, operation).apply();
  }

  private OperationResult apply() {
    InodeRecord.Builder moved =
        volume.requireEntry(operation.getOldParent(), operation.getOldName());
    long target = volume.lookup(operation.getNewParent(), operation.getNewName());
    if (!NameRules.checkRename(volume, operation, number(moved), target)) {
      return VolumeWriter.result(moved);
    }
    if (operation.getFlags() == NameRules.EXCHANGE) {
      exchange(moved, volume.inode(target));
    } else {
      replace(moved, target);
    }
    volume.touchAttributes(moved);
    volume.touchEntries(from);
    volume.touchEntries(to);
    return VolumeWriter.result(moved);
  }

  private void replace(InodeRecord.Builder moved, long target) {
    if (target != 0) {
      InodeRecord.Builder replaced = volume.inode(target);
      if (isDirectory(replaced)) {
        NameOperations.dropDirectory(volume, replaced);
        VolumeWriter.addLinks(to, -1);
      } else {
        NameOperations.dropLink(volume, replaced, operation.getKeepOpen());
      }
    }
    volume.removeEntry(operation.getOldParent(), operation.getOldName());
    volume.setEntry(operation.getNewParent(), operation.getNewName(), number(moved));
    settle(moved, from, to);
  }

  private void exchange(InodeRecord.Builder moved, InodeRecord.Builder other) {
    volume.setEntry(operation.getNewParent(), operation.getNewName(), number(moved));
    volume.setEntry(operation.getOldParent(), operation.getOldName(), number(other));
    settle(moved, from, to);
    settle(other, to, from);
    volume.touchAttributes(other);
  }

  /** Updates a moved directory's parent, and the link counts of both parents. */
  private void settle(
      InodeRecord.Builder moved, InodeRecord.Builder before, InodeRecord.Builder after) {
    if (isDirectory(moved)) {
      ChangeRecorder sharing = volume.sharing();
      // Other mounts' checks for cycles read the parents of directories without recalling them.
      if (sharing != null && sharing.isDelegated() && number(before) != number(after)) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "a delegated operation cannot move a directory to another parent");
      }
      VolumeWriter.addLinks(before, -1);
      VolumeWriter.addLinks(after, 1);
      moved.setParent(number(after));
    }
  }

  private static boolean isDirectory(InodeRecord.Builder inode) {
    return Modes.isDirectory(inode.getAttributes());
  }

  private static long number(InodeRecord.Builder inode) {
    return inode.getAttributes().getInode();
  }
}
