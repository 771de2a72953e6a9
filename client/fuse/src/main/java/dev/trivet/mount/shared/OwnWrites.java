package dev.trivet.mount.shared;

import dev.trivet.common.BoundedMap;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.Request;
import java.time.Duration;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Keeps the page cache coherent with this mount's own writes. The response to a write is deferred
 * until the file's pages are dropped, in two cases:
 *
 * <ul>
 *   <li>The write bypassed the cache, which may have pages of the file. Older kernels keep them.
 *   <li>A read may have overtaken the write. The kernel unlocks the written pages before it sends
 *       the write. If they are dropped just then, another thread's read caches the old bytes.
 * </ul>
 *
 * <p>No request thread waits for a drop. Thread-safe.
 */
final class OwnWrites {
  private static final int MAX_FILES = 1024;
  private static final int SEVERAL_THREADS = -1;

  /** The kernel drops pages when it next fetches a changed size, which can be much later. */
  private static final Duration UNSETTLED = Duration.ofMinutes(1);

  private static final Duration POLL = Duration.ofMillis(10);
  private static final int BLOCKED_POLLS = 3;

  /** A drop may wait for a read during an outage. A killed writer must not wait as long. */
  private static final Duration WAIT_LIMIT = Duration.ofSeconds(5);

  /** What is known about the cached pages of a file. */
  private static final class Pages {
    boolean mayExist;

    /** Counts the requests that may have added pages. */
    long fills;

    int runningReads;
    long unsettledUntilNanos = System.nanoTime();

    // Covers all reads since the file's last write. Empty if there were none.
    long readFrom;
    long readTo;
    int readBy;
  }

  private final KernelChannel kernel;
  private final PageDropper dropper;

  // Guarded by this object's monitor, as are the fields of the values.
  private final SequencedMap<Long, Pages> files =
      new BoundedMap<>(MAX_FILES, evicted -> this.hasUnknownPages |= evicted.mayExist);
  private boolean hasUnknownPages;
  private int deferred;
  private boolean isHeld;

  /**
   * @param isResumed whether the kernel may have pages from an earlier process
   */
  OwnWrites(KernelChannel kernel, PageDropper dropper, boolean isResumed) {
    this.kernel = kernel;
    this.dropper = dropper;
    this.hasUnknownPages = isResumed;
  }

  /** The kernel may soon drop the file's pages, also in the middle of a write. */
  synchronized void unsettle(long inode) {
    pages(inode).unsettledUntilNanos = System.nanoTime() + UNSETTLED.toNanos();
  }

  /** Called before the data is read. Needs an {@link #endRead} after the response. */
  synchronized void beginRead(Request request) {
    Pages pages = pages(request.node());
    long from = request.body().getLong(8);
    long to = from + request.body().getInt(16);
    boolean isFirst = pages.readFrom == pages.readTo;
    pages.readFrom = isFirst ? from : Math.min(pages.readFrom, from);
    pages.readTo = isFirst ? to : Math.max(pages.readTo, to);
    pages.readBy = isFirst || pages.readBy == request.pid() ? request.pid() : SEVERAL_THREADS;
    pages.mayExist = true;
    pages.fills++;
    pages.runningReads++;
  }

  synchronized void endRead(long inode) {
    Pages pages = pages(inode);
    pages.runningReads = Math.max(0, pages.runningReads - 1);
  }

  /**
   * Called after a write was accepted. Returns false if the caller is to respond.
   *
   * @param isCached whether the write went through the page cache
   */
  synchronized boolean defer(Request request, boolean isCached, int acceptedBytes) {
    long inode = request.node();
    Pages pages = pages(inode);
    boolean isOutdated = isCached ? mayBeOvertaken(pages, request) : pages.mayExist;
    pages.readTo = pages.readFrom;
    if (isCached) {
      pages.mayExist = true;
      pages.fills++;
    }
    if (!isOutdated) {
      return false;
    }
    long fills = pages.fills;
    PageDropper.Drop drop = dropper.start(inode, false);
    if (isHeld || !request.defer()) {
      return false;
    }
    long unique = request.unique();
    deferred++;
    Thread.ofVirtual()
        .name("write-response")
        .start(() -> {
          try {
            if (await(drop, pages, isCached)) {
              emptied(pages, fills);
            }
          } finally {
            kernel.respondWritten(unique, acceptedBytes);
            responded();
          }
        });
    return true;
  }

  /** The writer's own reads have ended before it wrote. Thread 0 is an unknown one. */
  private static boolean mayBeOvertaken(Pages pages, Request write) {
    long from = write.body().getLong(8);
    long to = from + write.body().getInt(16);
    return System.nanoTime() - pages.unsettledUntilNanos < 0
        && Math.max(from, pages.readFrom) < Math.min(to, pages.readTo)
        && (pages.readBy != write.pid() || write.pid() == 0);
  }

  /**
   * A cached write keeps its last page locked if that was not cached, and the drop then waits for
   * the response. That page cannot be outdated, and those before it are gone by then. So the wait
   * also ends when the drop is blocked although no read is running.
   */
  private boolean await(PageDropper.Drop drop, Pages pages, boolean isCached) {
    long end = System.nanoTime() + WAIT_LIMIT.toNanos();
    for (int blocked = 0; blocked < BLOCKED_POLLS && System.nanoTime() - end < 0; ) {
      try {
        return drop.done.get(POLL.toNanos(), TimeUnit.NANOSECONDS);
      } catch (TimeoutException _) {
        blocked = isCached && !isBeingRead(pages) && drop.isBlocked() ? blocked + 1 : 0;
      } catch (ExecutionException _) {
        return false;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }
    return false;
  }

  private synchronized boolean isBeingRead(Pages pages) {
    return pages.runningReads > 0;
  }

  private synchronized void emptied(Pages pages, long fillsBeforeDrop) {
    pages.mayExist = pages.fills != fillsBeforeDrop;
  }

  private synchronized void responded() {
    deferred--;
    notifyAll();
  }

  /** Defers no response until {@link #release}. Returns false if one is still open in the end. */
  synchronized boolean hold(Duration limit) throws InterruptedException {
    isHeld = true;
    long end = System.nanoTime() + limit.toNanos();
    while (deferred > 0 && System.nanoTime() - end < 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
    return deferred == 0;
  }

  synchronized void release() {
    isHeld = false;
  }

  private Pages pages(long inode) {
    Pages pages = Objects.requireNonNullElseGet(files.get(inode), this::unknownPages);
    files.putLast(inode, pages);
    return pages;
  }

  private Pages unknownPages() {
    Pages pages = new Pages();
    pages.mayExist = hasUnknownPages;
    return pages;
  }
}
