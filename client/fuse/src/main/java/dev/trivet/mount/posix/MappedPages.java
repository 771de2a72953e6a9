package dev.trivet.mount.posix;

import dev.trivet.errors.TrivetException;
import dev.trivet.files.callers.Caller;
import dev.trivet.files.posix.OpenFlags;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.kernel.MappableFiles;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.proto.files.Attributes;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the kernel's dirty pages before the requests whose response depends on them: a search for
 * holes, a sync of the whole volume, and the opening of a file without blocks, which archivers take
 * for one large hole. Thread-safe.
 */
public final class MappedPages {
  /** After this, a search reports no holes, which is always allowed. */
  private static final Duration READER_WAIT = Duration.ofSeconds(10);

  private final MappableFiles files = new MappableFiles();

  /** One reader waits at a time. The kernel's lock on the root does the same for syncs. */
  private final Semaphore readerPermit = new Semaphore(1);

  private volatile @Nullable KernelChannel kernel;

  public void connect(KernelChannel kernel) {
    this.kernel = kernel;
  }

  public MappableFiles files() {
    return files;
  }

  /**
   * Must be called without any lock that a write needs.
   *
   * @param attributes of an inode; null if they cannot be read
   * @return false if the kernel may still have dirty pages that the request should see
   */
  public boolean fetchFor(Request request, LongFunction<@Nullable Attributes> attributes) {
    long inode = request.node();
    return switch (request.opcode()) {
      case Opcode.FSYNCDIR -> inode != FileTypes.ROOT || await(request, fetchAll());
      case Opcode.LSEEK -> !files.contains(inode) || fetchForReader(request);
      case Opcode.OPEN ->
          !files.contains(inode)
              || new OpenFlags(request.body().getInt(0)).writes()
              || !isOneHole(attributes.apply(inode))
              || fetchForReader(request);
      default -> true;
    };
  }

  /** Waits for a limited time until the file system has the dirty pages that a file may have. */
  public void fetch(long inode, LongFunction<@Nullable Attributes> attributes) {
    Attributes file = files.contains(inode) ? attributes.apply(inode) : null;
    if (file != null && file.getSizeBytes() > 0) {
      var _ =
          fetchAll().completeOnTimeout(false, READER_WAIT.toNanos(), TimeUnit.NANOSECONDS).join();
    }
  }

  /** Waits until the file system has all dirty pages, unless the caller leaves first. */
  public void fetchForUnlock() {
    CountDownLatch fetched = new CountDownLatch(1);
    var _ = fetchAll().whenComplete((_, _) -> fetched.countDown());
    try {
      // Any number of programs can unlock at once, so their threads must not count as busy.
      var _ =
          Caller.await(() -> {
            fetched.await();
            return true;
          });
    } catch (TrivetException _) {
      // The lock ends all the same.
    }
  }

  /** Completes with whether all dirty pages have been written to the file system. */
  public CompletableFuture<Boolean> fetchAll() {
    KernelChannel connected = kernel;
    return connected == null || files.isEmpty()
        ? CompletableFuture.completedFuture(true)
        : connected.writeBackPages().copy();
  }

  /** Whether a request only serves {@link #fetchAll}. */
  public boolean isFetching(Request request) {
    KernelChannel connected = kernel;
    return connected != null && connected.isWritingBackPages(request);
  }

  private static boolean isOneHole(@Nullable Attributes file) {
    return file != null && file.getSizeBytes() > 0 && file.getStoredBytes() == 0;
  }

  private boolean fetchForReader(Request request) {
    if (!readerPermit.tryAcquire()) {
      return false;
    }
    try {
      return await(
          request,
          fetchAll().completeOnTimeout(false, READER_WAIT.toNanos(), TimeUnit.NANOSECONDS));
    } finally {
      readerPermit.release();
    }
  }

  private static boolean await(Request request, CompletableFuture<Boolean> fetched) {
    request.awaitUnlessAbandoned(fetched);
    return fetched.getNow(false);
  }
}
