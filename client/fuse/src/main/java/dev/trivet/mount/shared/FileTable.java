package dev.trivet.mount.shared;

import dev.trivet.mount.writeback.BufferedFiles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The files that are open or have uncommitted data, and the files without a name that the cluster
 * keeps for this mount. Thread-safe; the latter are guarded by this object's monitor, which is
 * taken before the table's lock.
 */
final class FileTable extends BufferedFiles<SharedFile> {
  /** An open may arrive this long after the lookup of a name that was then removed. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  static final int MAX_RELEASED_AT_ONCE = 256;

  /** An attempt that exceeds the quota is repeated for so long after a file was unlinked. */
  private static final Duration RELEASE_TIME = GRACE.multipliedBy(3);

  private record Orphan(long position, long sinceNanos) {}

  private final Supplier<Committer> committer;

  /** Bounded by the open files, plus the files that can be unlinked during the grace period. */
  private final Map<Long, Orphan> orphans = new LinkedHashMap<>();

  private long lastOrphanNanos = System.nanoTime() - RELEASE_TIME.toNanos();

  FileTable(SharedSession session, Supplier<Committer> committer) {
    super(new Object(), session::addBufferedBytes);
    this.committer = committer;
  }

  SharedFile open(long inode) {
    synchronized (lock) {
      SharedFile file =
          files.computeIfAbsent(inode, _ -> new SharedFile(lock, inode, this, committer.get()));
      file.handles++;
      return file;
    }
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
      if (find(each.getKey()) == null) {
        taken.add(each.getKey());
      }
    }
    taken.forEach(orphans::remove);
    return taken;
  }

  /** A file that was created without a name has got one, after the given position. */
  synchronized void linked(SharedFile file, long beforePosition) {
    file.isLinkable = false;
    Orphan orphan = orphans.get(file.number());
    // Another mount may have unlinked it again already.
    if (orphan != null && orphan.position() <= beforePosition) {
      orphans.remove(file.number());
    }
  }

  /** Empties the table. All files must be clean. */
  synchronized Handover handOver() {
    Handover handover = Handover.of(this, file -> isKept(file.number()));
    synchronized (lock) {
      files.clear();
    }
    orphans.clear();
    return handover;
  }

  synchronized void takeOver(Handover handover) {
    handover.restore(this, this::open);
    for (Handover.OpenInode each : handover.files()) {
      if (each.isRemoved()) {
        orphaned(each.inode(), 0);
      }
    }
  }
}
