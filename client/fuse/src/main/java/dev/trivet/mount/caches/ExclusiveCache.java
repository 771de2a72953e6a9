package dev.trivet.mount.caches;

import dev.trivet.files.VolumeFiles;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.kernel.KernelChannel;
import dev.trivet.mount.posix.FileTypes;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps the kernel's long-lived cache of an exclusive mount from hiding a change or a lost session.
 *
 * <p>The kernel checks the permissions of each directory in a path. So without the root's
 * attributes, every path through the mount point takes a request, which waits while the session is
 * uncertain and fails once it is over. Thread-safe.
 */
public final class ExclusiveCache {
  private final KernelChannel kernel;
  private final VolumeSession session;
  private final VolumeFiles files;
  private final OutdatedNames outdatedNames;
  private final OwnChanges changes;
  private final AtomicBoolean wasCertain = new AtomicBoolean(true);

  public ExclusiveCache(KernelChannel kernel, VolumeSession session, VolumeFiles files) {
    this.kernel = kernel;
    this.session = session;
    this.files = files;
    this.outdatedNames = new OutdatedNames(kernel, session);
    this.changes = new OwnChanges(kernel, outdatedNames);
  }

  public OwnChanges changes() {
    return changes;
  }

  public OutdatedNames outdatedNames() {
    return outdatedNames;
  }

  /** Must be called several times within {@link VolumeSession#MARGIN}. */
  public void checkSession() {
    boolean isCertain = session.isCertain();
    boolean hasLapsed = wasCertain.getAndSet(isCertain) && !isCertain;
    if (!isCertain) {
      // Each time, in case a last response was on its way.
      expireRoot();
    }
    if (hasLapsed) {
      files.openFiles().all().forEach(file -> kernel.dropAttributes(file.number()));
    }
  }

  /** Makes the next path through the mount point take a request. Does not block. */
  public void expireRoot() {
    kernel.dropAttributes(FileTypes.ROOT);
  }
}
