package dev.trivet.mount.resume;

import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.cache.InodeSet;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.mount.shared.Handover;
import java.util.List;
import java.util.stream.Gatherers;

/** Turns the open files of a previous process into a {@link Handover}. */
public final class OpenInodes {
  private static final int CONCURRENT_READS = 16;

  private OpenInodes() {}

  /** Reads each file's attributes, which also caches them. Blocks. */
  public static Handover load(FileSystem files, List<ResumeFile.Entry> open, List<Long> lost) {
    InodeSet lostWrites = new InodeSet();
    lost.forEach(lostWrites::add);
    List<Handover.OpenInode> found =
        open.stream()
            .gather(Gatherers.mapConcurrent(CONCURRENT_READS, entry -> load(files, entry)))
            .flatMap(List::stream)
            .toList();
    return new Handover(found, lostWrites);
  }

  /** Empty for a file that was counted, but never opened by the kernel, and is gone. */
  private static List<Handover.OpenInode> load(FileSystem files, ResumeFile.Entry entry) {
    try {
      boolean isRemoved = files.attributes(entry.inode()).getLinks() == 0;
      return List.of(
          new Handover.OpenInode(
              entry.inode(), entry.handles(), isRemoved, isRemoved && entry.isTemporary()));
    } catch (ErrnoException e) {
      if (e.errno() != Errno.ESTALE) {
        throw e;
      }
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.NO_ENTRY) {
        throw e;
      }
    }
    return List.of();
  }
}
