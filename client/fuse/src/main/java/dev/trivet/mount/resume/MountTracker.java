package dev.trivet.mount.resume;

import dev.trivet.mount.caches.KernelListings;
import dev.trivet.mount.kernel.Opcode;
import dev.trivet.mount.kernel.Request;
import dev.trivet.mount.resume.ResumeFile.Flag;
import java.util.function.BooleanSupplier;

/**
 * Keeps a {@link ResumeFile} current.
 *
 * <p>Invariants, at whichever instruction the process dies: the file counts every handle that the
 * kernel has; and it is marked clean only if no change is running and none is uncommitted. The mark
 * is removed before a change is handled, and set again some time after its commit. Thread-safe.
 */
public final class MountTracker implements RequestObserver {
  private final ResumeFile file;

  // Guarded by this object's monitor.
  private int runningChanges;
  private long begunChanges;

  private volatile BooleanSupplier isCommitted = () -> false;

  public MountTracker(ResumeFile file) {
    this.file = file;
  }

  /**
   * Until this is called, the file is never marked clean.
   *
   * @param isCommitted whether the cluster has everything that ended requests have changed
   */
  public void watch(BooleanSupplier isCommitted) {
    this.isCommitted = isCommitted;
  }

  @Override
  public void negotiated(boolean hasSetxattrFlags) {
    file.set(Flag.SETXATTR_FLAGS, hasSetxattrFlags);
  }

  @Override
  public void begin(Request request) {
    if (request.opcode() == Opcode.RELEASE) {
      file.removeHandle(request.node());
    } else if (request.opcode() == Opcode.RELEASEDIR) {
      if (KernelListings.isCaching(request.body().getLong(0))) {
        file.removeListing(request.node());
      }
    } else if (isChange(request)) {
      synchronized (this) {
        runningChanges++;
        begunChanges++;
        file.set(Flag.CLEAN, false);
      }
    }
  }

  @Override
  public void responding(Request request, int errno) {
    int opcode = request.opcode();
    if (errno != 0) {
      if (opcode == Opcode.WRITE) {
        file.set(Flag.DISTRUSTS_PAGES, true);
      }
      return;
    }
    switch (opcode) {
      case Opcode.OPEN -> file.addHandle(request.node(), false);
      case Opcode.CREATE, Opcode.TMPFILE ->
          file.addHandle(request.replyLong(0), opcode == Opcode.TMPFILE);
      case Opcode.OPENDIR -> {
        if (KernelListings.isCaching(request.replyLong(0))) {
          file.addListing(request.node());
        }
      }
      case Opcode.FSYNC, Opcode.FSYNCDIR -> markIfClean();
      default -> {}
    }
  }

  @Override
  public void openUndone(long inode) {
    file.removeHandle(inode);
  }

  @Override
  public void end(Request request) {
    if (isChange(request)) {
      synchronized (this) {
        runningChanges--;
      }
    }
  }

  /** Sets the mark if everything is committed. */
  public void markIfClean() {
    long seen;
    synchronized (this) {
      if (runningChanges > 0 || file.has(Flag.CLEAN)) {
        return;
      }
      seen = begunChanges;
    }
    if (isCommitted.getAsBoolean()) {
      synchronized (this) {
        if (begunChanges == seen) {
          file.set(Flag.CLEAN, true);
        }
      }
    }
  }

  private static boolean isChange(Request request) {
    int opcode = request.opcode();
    return Opcode.isChange(opcode) || opcode == Opcode.SETLK || opcode == Opcode.SETLKW;
  }
}
