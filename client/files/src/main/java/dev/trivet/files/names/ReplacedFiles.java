package dev.trivet.files.names;

import dev.trivet.files.changes.Ownership;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Rename;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a file that a rename has replaced until the kernel forgets its inode.
 *
 * <p>An open can look a name up before the rename and arrive after it. It could be rejected with
 * ESTALE, but the kernel retries only once, and a program that replaces a file in a loop can win
 * that race twice. The cluster keeps a file that the mount does not own. Bounded by the inodes that
 * the kernel holds. Thread-safe.
 */
public final class ReplacedFiles {
  private final Namespace names;
  private final InodeAttributes attributes;
  private final OpenFiles files;
  private final Ownership ownership;
  private final Set<Long> held = ConcurrentHashMap.newKeySet();

  public ReplacedFiles(
      Namespace names, InodeAttributes attributes, OpenFiles files, Ownership ownership) {
    this.names = names;
    this.attributes = attributes;
    this.files = files;
    this.ownership = ownership;
  }

  public void rename(Rename rename) {
    keepingTarget(rename, () -> names.rename(rename));
  }

  public void rename(Rename rename, MakeNode whiteout) {
    keepingTarget(rename, () -> names.rename(rename, whiteout));
  }

  private void keepingTarget(Rename rename, Runnable change) {
    Attributes target =
        rename.getFlags() == 0 ? names.lookup(rename.getNewParent(), rename.getNewName()) : null;
    if (target == null || !Modes.isRegular(target) || !ownership.owns(target.getInode())) {
      change.run();
      return;
    }
    long inode = target.getInode();
    files.open(inode);
    boolean isHeld = false;
    try {
      change.run();
      isHeld = attributes.get(inode).getLinks() == 0 && held.add(inode);
    } finally {
      if (!isHeld) {
        files.close(inode);
      }
    }
  }

  public void forgetAll() {
    held.forEach(this::forget);
  }

  /** Does not block. */
  public void forget(long inode) {
    if (held.remove(inode)) {
      files.close(inode);
    }
  }
}
