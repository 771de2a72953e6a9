package dev.trivet.store;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Opens the views of a store. It limits their number, hides an entry that is only partly written,
 * and lets the store wait for all readers before it replaces or closes its tables.
 *
 * <p>Thread-safe, except that only the store's writer pins and unpins the committed rows.
 */
final class ReadViews {
  /** Further views wait, because each one pins a snapshot. */
  private static final int MAX_VIEWS = 4096;

  private static final long REPLACE_WAIT_SECONDS = 30;

  private final Semaphore permits = new Semaphore(MAX_VIEWS, true);
  private final Supplier<OpenTables> tables;

  /** The committed rows, while an entry is written in parts; null otherwise. */
  private volatile @Nullable SharedView committed;

  /** How many entries were written in parts. Incremented after {@link #committed} is set. */
  private final AtomicInteger entriesInParts = new AtomicInteger();

  /**
   * @param tables the current tables, which change only while all permits are held
   */
  ReadViews(Supplier<OpenTables> tables) {
    this.tables = tables;
  }

  /** Opens a view of the committed rows, waiting for a permit. */
  ReadView open() {
    while (true) {
      permits.acquireUninterruptibly();
      ReadView view = viewWithPermit();
      if (view != null) {
        return view;
      }
    }
  }

  /** Like {@link #open}, but returns null instead of waiting. */
  @Nullable ReadView tryOpen() {
    while (takesPermitAtOnce()) {
      ReadView view = viewWithPermit();
      if (view != null) {
        return view;
      }
    }
    return null;
  }

  /**
   * Respects the queue of waiters. Otherwise a thread that replaces the tables could never acquire
   * all permits.
   */
  private boolean takesPermitAtOnce() {
    try {
      return permits.tryAcquire(0, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** Returns null and releases the permit if an entry in parts began or ended concurrently. */
  private @Nullable ReadView viewWithPermit() {
    int before = entriesInParts.get();
    SharedView shown = committed;
    ReadView view =
        shown == null ? tables.get().view(permits::release) : shown.share(permits::release);
    if (view == null) {
      // The entry was committed just now.
      permits.release();
    } else if (shown == null && before != entriesInParts.get()) {
      // It may show a part of an entry that began meanwhile.
      view.close();
      return null;
    }
    return view;
  }

  /** Makes new views show the rows as they are now, until {@link #showNewest}. */
  void pinCommitted() {
    if (committed == null) {
      committed = new SharedView(tables.get().view(() -> {}));
      entriesInParts.incrementAndGet();
    }
  }

  boolean isPinned() {
    return committed != null;
  }

  void showNewest() {
    SharedView before = committed;
    if (before != null) {
      committed = null;
      before.leave();
    }
  }

  /** Keeps the tables open until {@link #release}, without a view. */
  void acquire() {
    permits.acquireUninterruptibly();
  }

  void release() {
    permits.release();
  }

  boolean hasWaiters() {
    return permits.hasQueuedThreads();
  }

  /** Waits until all views are closed, and blocks new ones until {@link #releaseAll}. */
  void acquireAll() {
    // A reclaim holds a permit for its entire duration.
    tables.get().stopReclaiming();
    try {
      if (!permits.tryAcquire(MAX_VIEWS, REPLACE_WAIT_SECONDS, TimeUnit.SECONDS)) {
        throw new StoreException("views are still open after " + REPLACE_WAIT_SECONDS + " s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StoreException("interrupted while waiting for open views", e);
    }
  }

  void releaseAll() {
    permits.release(MAX_VIEWS);
  }

  /** A reference-counted view, of which each reader gets its own {@link ReadView}. Thread-safe. */
  private static final class SharedView {
    private final ReadView view;

    /** The number of readers, including the owner; 0: closed. */
    private final AtomicInteger users = new AtomicInteger(1);

    SharedView(ReadView view) {
      this.view = view;
    }

    /**
     * Opens another view of the same rows.
     *
     * @param onClose run once when the view is closed
     * @return null if the owner and all other readers have already released it
     */
    @Nullable ReadView share(Runnable onClose) {
      int before = users.getAndUpdate(count -> count == 0 ? 0 : count + 1);
      return before == 0
          ? null
          : new ReadView(
              view,
              () -> {
                leave();
                onClose.run();
              });
    }

    /** Releases one reference. The rows stay available to the remaining readers. */
    void leave() {
      if (users.decrementAndGet() == 0) {
        view.close();
      }
    }
  }
}
