package dev.trivet.mount.shared;

import dev.trivet.errors.Errno;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the kernel's page cache coherent with the changes of other mounts.
 *
 * <p>An open makes the kernel drop the pages of a file unless they are known to be current. They
 * are known to be once a handle is used that was opened after the file's last change. The pages of
 * a file that is open when it changes are dropped by the {@link PageDropper}, a moment later or
 * before the next lock. Files are hashed into slots; a collision only drops pages needlessly.
 * Thread-safe.
 *
 * <p>FUSE_AUTO_INVAL_DATA is not enough: it misses changes that keep the size and time, and any
 * whose attributes race with another request.
 */
public final class KernelPages {
  private static final Logger LOG = LoggerFactory.getLogger(KernelPages.class);
  private static final int SLOTS = 1 << 13;
  private static final int SIZE_SLOTS = 1 << 10;

  /** Lets one drop cover many changes. */
  private static final Duration DROP_DELAY = Duration.ofMillis(100);

  private record Kernel(KernelChannel channel, PageDropper dropper, OwnWrites writes) {}

  private final LongPredicate isOpen;

  /** The inode whose pages are current, if any. */
  private final long[] current = new long[SLOTS];

  /** The number of the last handle that was opened before the slot's last change; 0 if none. */
  private final long[] changedAfter = new long[SLOTS];

  /** The inode whose size the kernel has fetched since its last change, if any. */
  private final long[] sized = new long[SIZE_SLOTS];

  /** Open files whose pages are yet to be dropped. */
  private final Set<Long> outdated = new LinkedHashSet<>();

  /** Open files whose size the kernel is to fetch before the next lock. */
  private final Set<Long> unsized = new HashSet<>();

  /** The running drops, and their inodes. A result is false if the file is still outdated. */
  private final IdentityHashMap<CompletableFuture<Boolean>, Long> drops = new IdentityHashMap<>();

  private volatile @Nullable Kernel kernel;
  private long lastHandle = 1;
  private boolean isResumed;
  private boolean isFailing;
  private boolean isClosed;

  /** For a mount on which any file may be open. */
  public KernelPages() {
    this(_ -> true);
  }

  /**
   * @param isOpen whether a file may be open
   */
  KernelPages(LongPredicate isOpen) {
    this.isOpen = isOpen;
    LockOrder.register(LockRank.FRONT_END, this);
  }

  /** Until this is called, the kernel has nothing cached. */
  synchronized void connect(KernelChannel channel) {
    PageDropper dropper = new PageDropper(channel);
    Kernel connected = new Kernel(channel, dropper, new OwnWrites(channel, dropper, isResumed));
    kernel = connected;
    Thread.ofVirtual().name("volume-outdated-pages").start(() -> dropUntilClosed(connected));
  }

  /** Makes later handles follow a number. Any file may have pages from the earlier process. */
  synchronized void continueAfter(long base) {
    lastHandle = base;
    isResumed = true;
    Arrays.fill(changedAfter, base);
  }

  /**
   * Defers no more responses until {@link #release}, because they wait for other requests. Returns
   * false if the deferred ones have not been sent in time.
   */
  public boolean hold(Duration limit) throws InterruptedException {
    Kernel connected = kernel;
    return connected == null || connected.writes().hold(limit);
  }

  public void release() {
    Kernel connected = kernel;
    if (connected != null) {
      connected.writes().release();
    }
  }

  /** A number for a handle that is being opened. Must be taken before {@link #mayKeep}. */
  public synchronized long nextHandle() {
    return ++lastHandle;
  }

  /** Whether an open may keep the file's cached pages. */
  public synchronized boolean mayKeep(long inode) {
    Kernel connected = kernel;
    if (connected != null && connected.dropper().isDropping(inode)) {
      return false;
    }
    boolean isCurrent = changedAfter[slot(inode)] == 0 || current[slot(inode)] == inode;
    if (connected != null && !isCurrent) {
      connected.writes().unsettle(inode);
    }
    return isCurrent;
  }

  /** A request came with this handle, so the kernel has finished opening it. */
  public synchronized void used(long inode, long handle) {
    if (handle > changedAfter[slot(inode)]) {
      current[slot(inode)] = inode;
    }
  }

  /** Called before any request is handled. Needs an {@link #end} after the response. */
  public void begin(Request request) {
    Kernel connected = kernel;
    if (connected != null && request.opcode() == Opcode.READ) {
      connected.writes().beginRead(request);
    }
  }

  public void end(Request request) {
    Kernel connected = kernel;
    if (connected != null && request.opcode() == Opcode.READ) {
      connected.writes().endRead(request.node());
    }
  }

  /** As {@link PageDropper#handle}. */
  public boolean handle(FileSystem files, Request request) {
    Kernel connected = kernel;
    return connected != null && connected.dropper().handle(files, request);
  }

  /** Whether an OPEN only serves to drop the file's pages. */
  public boolean isDropper(Request request) {
    Kernel connected = kernel;
    return connected != null && connected.dropper().isShellBeforeDrop(request);
  }

  /** As {@link OwnWrites#defer}. */
  public boolean deferWrite(Request request, boolean isCached, int acceptedBytes) {
    Kernel connected = kernel;
    return connected != null && connected.writes().defer(request, isCached, acceptedBytes);
  }

  /**
   * The kernel's attributes and pages of a file may be outdated. Does not block.
   *
   * @param isFileOpen asked once later opens drop the pages, so that no open is missed
   */
  public void changed(long inode, BooleanSupplier isFileOpen) {
    Kernel connected;
    synchronized (this) {
      connected = kernel;
      int slot = slot(inode);
      changedAfter[slot] = lastHandle;
      if (current[slot] == inode) {
        current[slot] = 0;
      }
      forgetSize(inode);
      if (connected != null && isFileOpen.getAsBoolean()) {
        connected.writes().unsettle(inode);
        outdated.add(inode);
        unsized.add(inode);
        notifyAll();
      }
    }
    if (connected != null) {
      connected.channel().dropAttributes(inode);
    }
  }

  /** Whether no open file has pages that are known to be outdated. */
  public synchronized boolean isCurrent() {
    return outdated.isEmpty() && drops.isEmpty();
  }

  /** Whether {@link #awaitCurrent(long)} would have nothing to do. */
  public synchronized boolean isCurrent(long inode) {
    return isCurrent() && unsized.isEmpty() && hasSize(inode);
  }

  /**
   * Waits until all pages are dropped that are outdated now, and the kernel has the size of the
   * given file and of all open ones, since a lock may guard any file. The kernel does not ask for
   * the size itself before an append or sendfile(2).
   *
   * @throws ErrnoException EIO if outdated pages remain
   */
  public void awaitCurrent(long inode) throws InterruptedException {
    for (CompletableFuture<Boolean> drop : startAll(inode)) {
      try {
        if (!drop.get()) {
          throw new ErrnoException(Errno.EIO);
        }
      } catch (ExecutionException e) {
        throw new IllegalStateException("a drop of pages has failed", e);
      }
    }
  }

  private synchronized List<CompletableFuture<Boolean>> startAll(long inode) {
    Kernel connected = kernel;
    if (connected != null) {
      if (!hasSize(inode)) {
        sized[sizeSlot(inode)] = inode;
        start(connected, inode, true);
      }
      unsized.removeIf(each -> !isOpen.test(each));
      List.copyOf(unsized).forEach(each -> start(connected, each, true));
      List.copyOf(outdated).forEach(each -> start(connected, each, false));
    }
    return List.copyOf(drops.keySet());
  }

  private void start(Kernel connected, long inode, boolean updatesSize) {
    outdated.remove(inode);
    if (updatesSize) {
      unsized.remove(inode);
    }
    // The next open of a closed file drops its pages. Opening it here could fail an unmount.
    if (updatesSize || isOpen.test(inode)) {
      connected.writes().unsettle(inode);
      CompletableFuture<Boolean> result = new CompletableFuture<>();
      drops.put(result, inode);
      PageDropper.Drop drop = connected.dropper().start(inode, updatesSize);
      var _ =
          drop.done.thenAccept(isDropped ->
              result.complete(ended(connected, result, inode, isDropped, drop.isGone)));
    }
  }

  /** Returns false if the file is still outdated. A closed one is not: its next open drops. */
  private synchronized boolean ended(
      Kernel connected,
      CompletableFuture<Boolean> drop,
      long inode,
      boolean isDropped,
      boolean isGone) {
    drops.remove(drop);
    if (isDropped || isGone || !isOpen.test(inode)) {
      isFailing &= !isDropped;
      return true;
    }
    if (!isFailing && !isClosed) {
      LOG.warn(
          "failed to open inode {} through {} with /bin/sh; open files may show outdated data, and"
              + " locks fail",
          inode,
          connected.channel().directory());
    }
    isFailing = true;
    forgetSize(inode);
    outdated.add(inode);
    unsized.add(inode);
    notifyAll();
    return false;
  }

  synchronized void close() {
    isClosed = true;
    notifyAll();
    Kernel connected = kernel;
    if (connected != null) {
      connected.dropper().close();
    }
  }

  private void dropUntilClosed(Kernel connected) {
    try {
      while (awaitOutdated()) {
        Thread.sleep(DROP_DELAY);
        startIdle(connected);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns false once this is closed. */
  private synchronized boolean awaitOutdated() throws InterruptedException {
    while (!isClosed && outdated.isEmpty()) {
      wait();
    }
    return !isClosed;
  }

  /** A file whose drop is still running waits for the next round. */
  private synchronized void startIdle(Kernel connected) {
    unsized.removeIf(each -> !isOpen.test(each));
    Set<Long> busy = new HashSet<>(drops.values());
    for (long inode : List.copyOf(outdated)) {
      if (!busy.contains(inode)) {
        start(connected, inode, false);
      }
    }
  }

  private boolean hasSize(long inode) {
    return changedAfter[slot(inode)] == 0 || sized[sizeSlot(inode)] == inode;
  }

  private void forgetSize(long inode) {
    if (sized[sizeSlot(inode)] == inode) {
      sized[sizeSlot(inode)] = 0;
    }
  }

  private static int slot(long inode) {
    return Math.floorMod(inode, SLOTS);
  }

  private static int sizeSlot(long inode) {
    return Math.floorMod(inode, SIZE_SLOTS);
  }
}
