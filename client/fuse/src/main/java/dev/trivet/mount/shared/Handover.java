package dev.trivet.mount.shared;

import dev.trivet.files.internal.VolumeFiles;
import dev.trivet.mount.cache.InodeSet;
import dev.trivet.mount.writeback.BufferedFile;
import dev.trivet.mount.writeback.BufferedFiles;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Predicate;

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

  /** Describes the open files of a table, while no request runs. */
  public static <F extends BufferedFile> Handover of(
      BufferedFiles<F> table, Predicate<F> isRemoved) {
    List<OpenInode> open =
        table.all().stream()
            .filter(file -> file.handles > 0)
            .map(
                file ->
                    new OpenInode(
                        file.number(), file.handles, isRemoved.test(file), file.isLinkable))
            .toList();
    return new Handover(open, table.lostWrites());
  }

  /**
   * Opens the files in another table, while no request runs. May be repeated.
   *
   * @param track finds an inode's file in that table, or adds it
   */
  @Deprecated
  public <F extends BufferedFile> void restore(BufferedFiles<F> table, LongFunction<F> track) {
    table.lostWrites().addAll(lostWrites);
    for (OpenInode each : files) {
      F file = track.apply(each.inode());
      file.handles = each.handles();
      file.isLinkable = each.isLinkable();
    }
  }

  /** Opens the files in a file system, while no request runs. Blocks. */
  public void restore(VolumeFiles target) {
    target.openFiles().lostWrites().addAll(lostWrites);
    files.forEach(
        each -> target.openFiles().adopt(each.inode(), each.handles(), each.isLinkable()));
  }
}
