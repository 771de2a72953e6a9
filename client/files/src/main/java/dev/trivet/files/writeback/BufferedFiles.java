package dev.trivet.files.writeback;

import dev.trivet.errors.Errno;
import dev.trivet.files.cache.InodeSet;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.files.queue.Futures;
import dev.trivet.files.threads.Threads;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The files of a mount that are open or have uncommitted data. Thread-safe. */
public abstract class BufferedFiles<F extends BufferedFile> {
  /**
   * The threads that help callers of {@link #writeBack}, in all mounts. No caller waits for one.
   */
  private static final Semaphore HELPERS = new Semaphore(128);

  /** Guards this table and all its files. */
  protected final Object lock;

  private final LongConsumer budget;

  /** Bounded by the system's limit of open files, plus the length of the queue. */
  protected final Map<Long, F> files = new HashMap<>();

  /** The files with uncommitted data, and how many bytes that is. */
  private final Set<F> unclean = new LinkedHashSet<>();

  private long uncommittedBytes;

  /** Inodes of which accepted bytes were dropped. */
  private final InodeSet lostWrites = new InodeSet();

  /**
   * @param budget counts the memory of buffered writes; gets a negative number when some is freed
   */
  protected BufferedFiles(Object lock, LongConsumer budget) {
    this.lock = lock;
    this.budget = budget;
  }

  /** Called under the lock when a file has lost its last handle. */
  protected void lastClosed(F file) {}

  /** Called under the lock when a file has left the table. */
  protected void untracked(F file) {}

  public @Nullable F find(long inode) {
    synchronized (lock) {
      return files.get(inode);
    }
  }

  /** A file that must be open. */
  public F require(long inode) {
    F file = find(inode);
    if (file == null) {
      throw new ErrnoException(Errno.EBADF);
    }
    return file;
  }

  public List<F> unclean() {
    synchronized (lock) {
      return List.copyOf(unclean);
    }
  }

  /** How many accepted bytes are not committed yet. */
  public long uncommittedBytes() {
    synchronized (lock) {
      return uncommittedBytes;
    }
  }

  public List<F> all() {
    synchronized (lock) {
      return List.copyOf(files.values());
    }
  }

  /** Removes a handle; never blocks. */
  public void close(long inode) {
    synchronized (lock) {
      F file = files.get(inode);
      if (file != null && file.handles > 0 && --file.handles == 0) {
        lastClosed(file);
        file.report();
      }
    }
  }

  /** See {@link BufferedFile#resized}. A clean file without a handle leaves the table. */
  public void resized(F file, long heldBytes, long writtenBytes) {
    budget.accept(heldBytes);
    uncommittedBytes += writtenBytes;
    if (!file.isClean()) {
      unclean.add(file);
      return;
    }
    unclean.remove(file);
    if (file.handles == 0 && files.remove(file.number(), file)) {
      untracked(file);
    }
  }

  /**
   * Gives up on a file whose write-back has failed, and returns the number of dropped bytes. If the
   * file is open, its next fsync or close retries and reports instead.
   */
  public long dropUnlessOpen(F file) {
    synchronized (lock) {
      if (file.handles > 0) {
        return 0;
      }
      // First, because the discard releases the callers that wait in fsync.
      lostWrites.add(file.number());
      return file.discard();
    }
  }

  public InodeSet lostWrites() {
    return lostWrites;
  }

  /** The last step of an fsync: fails with EIO if bytes of a file were ever dropped. */
  public void requireNothingLost(long inode) {
    if (lostWrites.contains(inode)) {
      throw new ErrnoException(Errno.EIO);
    }
  }

  /** Whether the cluster has every accepted change, and no fsync has to fail. */
  public boolean isCommitted() {
    synchronized (lock) {
      return unclean.isEmpty() && lostWrites.isEmpty();
    }
  }

  /**
   * Writes back some of the files with uncommitted data. The smallest go first, because inline data
   * can be committed even if uploads cannot. Throws the first failure after all were tried.
   *
   * @param condition tested under the lock
   * @param threads how many files are written back at once, at most
   */
  public void writeBack(Predicate<F> condition, int threads, Consumer<F> action) {
    Queue<F> chosen = new ConcurrentLinkedQueue<>();
    synchronized (lock) {
      unclean.stream()
          .filter(condition)
          .sorted(Comparator.comparingLong(BufferedFile::heldBytes))
          .forEach(chosen::add);
    }
    Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();
    Runnable worker =
        () -> {
          for (F file = chosen.poll(); file != null; file = chosen.poll()) {
            try {
              action.accept(file);
            } catch (RuntimeException e) {
              failures.add(e);
            }
          }
        };
    List<CompletableFuture<Void>> others = new ArrayList<>();
    int wanted = Math.clamp(chosen.size(), 1, threads) - 1;
    while (others.size() < wanted && !chosen.isEmpty() && HELPERS.tryAcquire()) {
      others.add(CompletableFuture.runAsync(worker, BufferedFiles::startHelper));
    }
    worker.run();
    others.forEach(Futures::join);
    if (!failures.isEmpty()) {
      throw failures.remove();
    }
  }

  private static void startHelper(Runnable task) {
    Threads.start(
        "write-back-helper",
        () -> {
          try {
            task.run();
          } finally {
            HELPERS.release();
          }
        });
  }

  /** Returns the memory of uncommitted data to the budget, when the mount has ended. */
  public void abandonAll() {
    unclean().forEach(BufferedFile::abandon);
  }
}
