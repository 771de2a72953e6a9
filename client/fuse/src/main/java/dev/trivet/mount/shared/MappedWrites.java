package dev.trivet.mount.shared;

import static org.slf4j.MarkerFactory.getMarker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.common.BoundedMap;
import dev.trivet.files.content.OpenFile;
import dev.trivet.files.content.OpenFiles;
import java.time.Duration;
import java.util.SequencedMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects that mapped pages may undo the writes of another mount. The kernel reports neither
 * mappings nor stores, and writes back whole pages, so the loss cannot be prevented here.
 *
 * <p>An open and a lock both bring the pages up to date. So a write-back conflicts with another
 * mount's write to the file if that came after the mapped handle was opened and after this mount's
 * last lock, or comes before the write-back is committed. Detection makes no request. Thread-safe.
 */
final class MappedWrites {
  private static final Logger LOG = LoggerFactory.getLogger(MappedWrites.class);

  /** Dirty pages are written back a moment after a change, so the latest changes are enough. */
  private static final int MAX_FILES = 1024;

  private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);

  /**
   * Another mount's write.
   *
   * @param position in the volume's feed
   * @param nextHandle higher than the number of every handle that was open then
   */
  private record ForeignWrite(long position, long nextHandle) {}

  private final OpenFiles files;
  private final KernelPages pages;

  /** The last one by inode, oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, ForeignWrite> foreign = new BoundedMap<>(MAX_FILES);

  /** The kernel has no page that predates the changes up to this position. */
  @GuardedBy("this") private long refreshedPosition;

  /** The inode of the last conflict; 0 once it is reported. */
  @GuardedBy("this") private long unreported;

  @GuardedBy("this") private long nextReportNanos = System.nanoTime();

  MappedWrites(OpenFiles files, KernelPages pages) {
    this.files = files;
    this.pages = pages;
  }

  /** Must be called before the file's pages are dropped, which writes back the dirty ones. */
  void writtenElsewhere(long inode, long position) {
    OpenFile file = files.find(inode);
    if (file == null) {
      return;
    }
    ForeignWrite write = new ForeignWrite(position, pages.nextHandle());
    synchronized (this) {
      foreign.putLast(inode, write);
    }
    // This and writtenBack each record first and check second, so one of them sees the other.
    if (file.hasMappedWrites && !file.isQueued()) {
      synchronized (this) {
        unreported = inode;
      }
    }
  }

  /** Called after pages were accepted, with the number of the handle that was mapped last. */
  void writtenBack(long inode, long handle) {
    OpenFile file = files.find(inode);
    if (file != null) {
      file.hasMappedWrites = true;
    }
    synchronized (this) {
      ForeignWrite write = foreign.get(inode);
      if (write != null && handle < write.nextHandle() && write.position() > refreshedPosition) {
        foreign.remove(inode);
        unreported = inode;
      }
    }
  }

  /** All pages that the changes up to a position had outdated were dropped for a lock. */
  synchronized void refreshed(long position) {
    refreshedPosition = Math.max(refreshedPosition, position);
  }

  /** Logs a conflict and returns its inode, which the caller must report; 0 if none is due. */
  synchronized long takeConflict() {
    long inode = unreported;
    if (inode == 0 || System.nanoTime() - nextReportNanos < 0) {
      return 0;
    }
    unreported = 0;
    nextReportNanos = System.nanoTime() + REPORT_INTERVAL.toNanos();
    LOG.error(
        getMarker("MappedWrites.conflict"),
        "inode {} was written through a mapping here, and on another mount too; writes may be lost."
            + " Run its program on one server",
        inode);
    return inode;
  }
}
