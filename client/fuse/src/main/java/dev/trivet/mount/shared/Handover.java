package dev.trivet.mount.shared;

import dev.trivet.files.VolumeFiles;
import dev.trivet.files.cache.InodeSet;
import java.util.List;

/**
 * What one process that serves a mount passes to the next. Everything written is committed.
 *
 * @param lostWrites the inodes of which accepted bytes were dropped
 */
public record Handover(List<OpenInode> files, InodeSet lostWrites) {
  /**
   * An open file.
   *
   * @param isRemoved whether it has no name, and must be released after its last close
   * @param isLinkable whether it was created with O_TMPFILE and has never had a name
   */
  public record OpenInode(long inode, int handles, boolean isRemoved, boolean isLinkable) {}

  /** Opens the files in a file system, while no request runs. Blocks. */
  public void restore(VolumeFiles target) {
    target.openFiles().lostWrites().addAll(lostWrites);
    files.forEach(
        each -> target.openFiles().adopt(each.inode(), each.handles(), each.isLinkable()));
  }
}
