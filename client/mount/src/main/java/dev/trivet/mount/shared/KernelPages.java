package dev.trivet.mount.shared;

import dev.trivet.mount.kernel.KernelCache;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the kernel's page cache coherent with the changes of other mounts.
 *
 * <p>An open makes the kernel drop the pages of a file unless they are known to be current. They
 * are known to be once a handle is used that was opened after the file's last change. The pages of
 * a file that is open when it changes are dropped by a thread of this class, because that can
 * block. Files are hashed into slots; a collision only drops pages needlessly. Thread-safe.
 */
public final class KernelPages {
  private static final int SLOTS = 1 << 16;

  /** The inode whose pages are current, if any. */
  private final long[] current = new long[SLOTS];

  /** The number of the last handle that was opened before the slot's last change. */
  private final long[] changedAfter = new long[SLOTS];

  /** Open files whose pages are yet to be dropped, and since which request; oldest first. */
  private final SequencedMap<Long, Long> outdated = new LinkedHashMap<>();

  private volatile @Nullable KernelCache kernel;
  private long lastHandle;
  private long lastRequest;

  /** The request that the thread is working on; 0 if none. */
  private long activeRequest;

  private boolean isHeld;
  private boolean isClosed;

  /** Until this is called, the kernel has nothing cached. */
  void connect(KernelCache kernel) {
    this.kernel = kernel;
    Thread.ofPlatform().daemon().name("volume-pages").start(() -> dropUntilClosed(kernel));
  }

  /** Makes later handles follow a number. */
  synchronized void continueAfter(long base) {
    lastHandle = base;
  }

  /**
   * Postpones the dropping of pages until {@link #release}, because it can wait for a request.
   * Returns false if the drop that is running has not ended in time.
   */
  public synchronized boolean hold(Duration limit) throws InterruptedException {
    isHeld = true;
    long end = System.nanoTime() + limit.toNanos();
    while (activeRequest != 0 && System.nanoTime() - end < 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
    return activeRequest == 0;
  }

  public synchronized void release() {
    isHeld = false;
    notifyAll();
  }

  /** A number for a handle that is being opened. Must be taken before {@link #mayKeep}. */
  public synchronized long nextHandle() {
    return ++lastHandle;
  }

  /** Whether an open may keep the file's cached pages. */
  public boolean mayKeep(long inode) {
    synchronized (this) {
      if (current[slot(inode)] == inode) {
        return true;
      }
    }
    // A notification is lost if it overtakes the response that introduces the inode.
    dropAttributes(inode);
    return false;
  }

  /** A request came with this handle, so the kernel has finished opening it. */
  public synchronized void used(long inode, long handle) {
    if (handle > changedAfter[slot(inode)]) {
      current[slot(inode)] = inode;
    }
  }

  /**
   * The kernel's attributes and pages of a file may be outdated. Does not block.
   *
   * @param isOpen asked once later opens drop the pages, so that no open is missed
   */
  public void changed(long inode, BooleanSupplier isOpen) {
    synchronized (this) {
      int slot = slot(inode);
      changedAfter[slot] = lastHandle;
      if (current[slot] == inode) {
        current[slot] = 0;
      }
      if (kernel != null && isOpen.getAsBoolean() && !outdated.containsKey(inode)) {
        outdated.put(inode, ++lastRequest);
        notifyAll();
      }
    }
    dropAttributes(inode);
  }

  /** Drops pages at once. Only for a request that holds none, on a platform thread. */
  public void dropNow(long inode, long offset) {
    KernelCache connected = kernel;
    if (connected != null) {
      connected.dropPages(inode, offset);
    }
  }

  /** Whether no open file has pages that are known to be outdated. */
  public synchronized boolean isCurrent() {
    return outdated.isEmpty() && activeRequest == 0;
  }

  /** Waits until the pages are dropped that were outdated when this was called. */
  public synchronized void awaitCurrent() throws InterruptedException {
    long last = lastRequest;
    while (!isClosed && oldestRequest() <= last) {
      wait();
    }
  }

  private long oldestRequest() {
    if (activeRequest != 0) {
      return activeRequest;
    }
    return outdated.isEmpty() ? Long.MAX_VALUE : outdated.firstEntry().getValue();
  }

  synchronized void close() {
    isClosed = true;
    notifyAll();
  }

  private void dropAttributes(long inode) {
    KernelCache connected = kernel;
    if (connected != null) {
      connected.dropAttributes(inode);
    }
  }

  private void dropUntilClosed(KernelCache kernel) {
    try {
      for (long inode = next(); inode != 0; inode = next()) {
        kernel.dropPages(inode, 0);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns 0 once this is closed. */
  private synchronized long next() throws InterruptedException {
    activeRequest = 0;
    notifyAll();
    while (!isClosed && (isHeld || outdated.isEmpty())) {
      wait();
    }
    if (isClosed) {
      return 0;
    }
    Map.Entry<Long, Long> oldest = outdated.pollFirstEntry();
    activeRequest = oldest.getValue();
    return oldest.getKey();
  }

  private static int slot(long inode) {
    return Math.floorMod(inode, SLOTS);
  }
}
