package dev.trivet.mount.caches;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.common.util.concurrent.Uninterruptibles;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.kernel.KernelChannel;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Drops the cached pages of open files when the session lapses or is fenced, because another mount
 * may change them from then on. Reads then take a request, which waits or fails.
 *
 * <p>A drop waits uninterruptibly for the requests that hold its pages, which can last as long as
 * an outage and would keep a killed process from ending. So those pages are left until their
 * requests have ended, and nothing is dropped while requests wait unread. Thread-safe.
 */
public final class LapsedPages {
  private static final Duration POLL = Duration.ofMillis(50);
  private static final Range<Long> WHOLE_FILE = Range.closedOpen(0L, Long.MAX_VALUE);

  private final KernelChannel kernel;
  private final VolumeSession session;
  private final VolumeFiles files;
  private final AtomicBoolean isRunning = new AtomicBoolean();

  /** Whether the kernel has got no page since all were dropped. */
  private volatile boolean isDropped;

  public LapsedPages(KernelChannel kernel, VolumeSession session, VolumeFiles files) {
    this.kernel = kernel;
    this.session = session;
    this.files = files;
  }

  /** Must be called several times within {@link VolumeSession#MARGIN}. Does not block. */
  public void checkSession() {
    if (!hasLapsed()) {
      isDropped = false;
    } else if (!isDropped && isRunning.compareAndSet(false, true)) {
      Thread.ofPlatform().daemon().name("volume-lapsed-pages").start(this::dropAll);
    }
  }

  /** A session that was closed, or left to another process, has not. */
  private boolean hasLapsed() {
    return session.isFenced() || !(session.isCertain() || session.isOver());
  }

  private void dropAll() {
    try {
      isDropped = true;
      Map<Long, RangeSet<Long>> cached = new HashMap<>();
      for (var file : files.openFiles().all()) {
        cached.computeIfAbsent(file.number(), _ -> TreeRangeSet.create()).add(WHOLE_FILE);
      }
      // A renewal in between resets the flag, and the next lapse starts again.
      while (isDropped && hasLapsed() && !cached.isEmpty() && !kernel.isClosed()) {
        cached.forEach(this::dropUnlessHeld);
        cached.values().removeIf(RangeSet::isEmpty);
        Uninterruptibles.sleepUninterruptibly(POLL);
      }
      if (!cached.isEmpty() && !kernel.isClosed()) {
        isDropped = false;
      }
    } finally {
      isRunning.set(false);
    }
  }

  private void dropUnlessHeld(long inode, RangeSet<Long> cached) {
    if (kernel.isBacklogged()) {
      return;
    }
    RangeSet<Long> free = TreeRangeSet.create(cached);
    free.removeAll(kernel.heldPages(inode));
    for (Range<Long> range : free.asRanges()) {
      kernel.dropPages(inode, range.lowerEndpoint(), range.upperEndpoint() - range.lowerEndpoint());
    }
    cached.removeAll(free);
  }
}
