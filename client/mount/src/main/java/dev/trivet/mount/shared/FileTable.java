package dev.trivet.mount.shared;

import dev.trivet.errors.Errno;
import dev.trivet.mount.cache.InodeSet;
import dev.trivet.mount.posix.ErrnoException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The files that are open or have uncommitted data, and the files without a name that the cluster
 * keeps for this mount. Thread-safe.
 */
final class FileTable {
  /** An open may arrive this long after the lookup of a name that was then removed. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private static final int MAX_RELEASED_AT_ONCE = 256;

  /** An attempt that exceeds the quota is repeated for so long after a file was unlinked. */
  private static final Duration RELEASE_TIME = GRACE.multipliedBy(3);

  private record Orphan(long position, long sinceNanos) {}

  /** Bounded by the system's limit of open files. */
  private final Map<Long, SharedFile> files = new HashMap<>();

  /** Bounded by the open files, plus the files that can be unlinked during the grace period. */
  private final Map<Long, Orphan> orphans = new LinkedHashMap<>();

  private final InodeSet lostWrites = new InodeSet();
  private long lastOrphanNanos = System.nanoTime() - RELEASE_TIME.toNanos();

  synchronized @Nullable SharedFile find(long inode) {
    return files.get(inode);
  }

  /** A file that must be open. */
  SharedFile require(long inode) {
    SharedFile file = find(inode);
    if (file == null) {
      throw new ErrnoException(Errno.EBADF);
    }
    return file;
  }

  synchronized SharedFile open(long inode) {
    SharedFile file = files.computeIfAbsent(inode, SharedFile::new);
    file.handles++;
    return file;
  }

  synchronized void close(long inode) {
    SharedFile file = files.get(inode);
    if (file != null && file.handles > 0) {
      file.handles--;
      removeIfUnused(file);
    }
  }

  synchronized boolean isOpen(SharedFile file) {
    return file.handles > 0;
  }

  synchronized void removeIfUnused(SharedFile file) {
    if (file.handles == 0 && file.isClean()) {
      files.remove(file.inode, file);
    }
  }

  synchronized List<SharedFile> all() {
    return List.copyOf(files.values());
  }

  long bufferedBytes() {
    return all().stream().mapToLong(file -> file.view(0, 0).writtenBytes()).sum();
  }

  boolean isCommitted() {
    return all().stream().allMatch(SharedFile::isClean) && lostWrites.isEmpty();
  }

  InodeSet lostWrites() {
    return lostWrites;
  }

  /** A file has no name since the change at this position. */
  synchronized void orphaned(long inode, long position) {
    lastOrphanNanos = System.nanoTime();
    orphans.put(inode, new Orphan(position, lastOrphanNanos));
  }

  /** Whether the cluster keeps a file without a name for this mount. */
  synchronized boolean isKept(long inode) {
    return orphans.containsKey(inode);
  }

  /** Whether the space of a file that was unlinked before a moment may be about to become free. */
  synchronized boolean isReleasingAt(long nanos) {
    return System.nanoTime() - Math.min(nanos, lastOrphanNanos) < RELEASE_TIME.toNanos();
  }

  /** Removes some orphans that are not in use; the caller must release them. */
  synchronized List<Long> takeReleasable(long applied, boolean ignoresGrace) {
    List<Long> taken = new ArrayList<>();
    long now = System.nanoTime();
    for (Map.Entry<Long, Orphan> each : orphans.entrySet()) {
      Orphan orphan = each.getValue();
      boolean isDue = ignoresGrace || now - orphan.sinceNanos() >= GRACE.toNanos();
      if (!isDue || orphan.position() > applied || taken.size() == MAX_RELEASED_AT_ONCE) {
        break;
      }
      if (!files.containsKey(each.getKey())) {
        taken.add(each.getKey());
      }
    }
    taken.forEach(orphans::remove);
    return taken;
  }

  /** A file that was created without a name has got one, after the given position. */
  synchronized void linked(SharedFile file, long beforePosition) {
    file.isLinkable = false;
    Orphan orphan = orphans.get(file.inode);
    // Another mount may have unlinked it again already.
    if (orphan != null && orphan.position() <= beforePosition) {
      orphans.remove(file.inode);
    }
  }

  /** Empties the table. All files must be clean. */
  synchronized Handover handOver() {
    List<Handover.OpenInode> open =
        files.values().stream()
            .filter(file -> file.handles > 0)
            .map(
                file ->
                    new Handover.OpenInode(
                        file.inode, file.handles, isKept(file.inode), file.isLinkable))
            .toList();
    files.clear();
    orphans.clear();
    return new Handover(open, lostWrites);
  }

  synchronized void takeOver(Handover handover) {
    lostWrites.addAll(handover.lostWrites());
    for (Handover.OpenInode each : handover.files()) {
      SharedFile file = open(each.inode());
      file.handles = each.handles();
      file.isLinkable = each.isLinkable();
      if (each.isRemoved()) {
        orphaned(each.inode(), 0);
      }
    }
  }
}
