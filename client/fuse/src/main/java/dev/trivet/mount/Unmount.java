package dev.trivet.mount;

import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.mount.kernel.Mounts;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Unmounts a volume that this or another process has mounted. */
public final class Unmount {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 50;

  private Unmount() {}

  /**
   * Unmounts, and waits until the process that served the mount has stored what was written and has
   * released the volume. Copies of the mount in other mount namespaces end too. Needs root.
   *
   * @throws dev.trivet.errors.TrivetException NO_ENTRY when no volume is mounted there;
   *     VOLUME_IN_USE while programs use it; OUTCOME_UNKNOWN when the serving process takes over a
   *     minute or cannot store everything. The volume stays mounted for as long as its writes may
   *     still be stored
   */
  public static void run(Path directory) throws IOException, InterruptedException {
    Path mountpoint = directory.toRealPath();
    if (!Mounts.below(mountpoint).contains(mountpoint)) {
      throw ErrorCode.NO_ENTRY.exception("no volume is mounted at " + mountpoint);
    }
    IOException unsynced = sync(mountpoint);
    if (unsynced != null) {
      // A mount that was fenced meanwhile has nothing left to store.
      IOException again = sync(mountpoint);
      if (again != null) {
        throw ErrorCode.OUTCOME_UNKNOWN.exception(
            mountpoint
                + " is still mounted, because its writes could not be stored ("
                + again.getMessage()
                + "); free some space and try again, or kill the mount's process to discard them",
            again);
      }
    }
    int errno = Mounts.unmount(mountpoint);
    if (errno == Errno.EBUSY) {
      throw ErrorCode.VOLUME_IN_USE.exception("processes are still using " + mountpoint);
    }
    if (errno != 0) {
      throw ErrorCode.NOT_PERMITTED.exception(
          "unmounting " + mountpoint + " failed: errno " + errno);
    }
    MountRecord record = MountRecord.of(mountpoint);
    if (record.isServed()) {
      record.requestEnd();
    }
    long end = System.nanoTime() + LIMIT.toNanos();
    while (record.isServed()) {
      if (System.nanoTime() > end) {
        throw ErrorCode.OUTCOME_UNKNOWN.exception(
            mountpoint
                + " is unmounted, but its process has not released the volume after "
                + LIMIT.toSeconds()
                + " s");
      }
      Thread.sleep(POLL_MILLIS);
    }
    if (unsynced != null) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception(
          mountpoint + " is unmounted, but may have lost writes: " + unsynced.getMessage(),
          unsynced);
    }
  }

  /**
   * Stores the pages that programs have mapped through a copy of the mount. Its process can fetch
   * them only while the mount point exists. Returns the failure, if any.
   */
  private static @Nullable IOException sync(Path mountpoint) throws InterruptedException {
    FutureTask<Boolean> sync = new FutureTask<>(() -> syncIfServed(mountpoint));
    Thread.ofPlatform().daemon().name("trivet-sync").start(sync);
    try {
      var _ = sync.get(LIMIT.toNanos(), TimeUnit.NANOSECONDS);
      return null;
    } catch (ExecutionException e) {
      return new IOException(String.valueOf(e.getCause()), e.getCause());
    } catch (TimeoutException e) {
      throw ErrorCode.OUTCOME_UNKNOWN.exception(
          mountpoint
              + " is still mounted, because its writes were not stored within "
              + LIMIT.toSeconds()
              + " s; try again when the cluster is available, or stop the mount's process",
          e);
    }
  }

  /** Returns false for a dead or fenced mount, which can store nothing any more. */
  private static boolean syncIfServed(Path mountpoint) throws IOException {
    FileChannel root;
    try {
      root = FileChannel.open(mountpoint);
    } catch (IOException _) {
      return false;
    }
    try (root) {
      root.force(true);
      return true;
    }
  }
}
