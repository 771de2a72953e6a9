package dev.trivet.mount.caches;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.mount.kernel.KernelChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Makes the kernel forget the names that have changed although it got an error.
 *
 * <p>For that, the kernel takes the directory's lock, whose holder may be waiting for this mount.
 * So it happens on a thread of its own. The wait is uninterruptible and would keep a killed process
 * from ending, so it never begins while requests wait for the cluster. Thread-safe.
 */
public final class OutdatedNames {
  private static final int MAX_NAMES = 4096;
  private static final Duration POLL = Duration.ofMillis(10);

  private final KernelChannel kernel;
  private final VolumeSession session;

  /** A thread runs while this is not empty. It removes a name when the kernel has dropped it. */
  @GuardedBy("this") private final Deque<ChangedName> pending = new ArrayDeque<>();

  public OutdatedNames(KernelChannel kernel, VolumeSession session) {
    this.kernel = kernel;
    this.session = session;
  }

  /** Fences the mount if too many names are pending, because it could only serve outdated ones. */
  synchronized void add(ChangedName name) {
    if (pending.size() == MAX_NAMES) {
      session.fence();
      return;
    }
    if (pending.isEmpty()) {
      Thread.ofPlatform().daemon().name("volume-names").start(() -> dropFrom(name));
    }
    pending.add(name);
  }

  public synchronized boolean isEmpty() {
    return pending.isEmpty();
  }

  /** Waits until no name is pending. */
  public void awaitEmpty() {
    while (!isEmpty()) {
      Uninterruptibles.sleepUninterruptibly(POLL);
    }
  }

  private void dropFrom(ChangedName first) {
    for (ChangedName name = first; name != null; name = next()) {
      while (!session.isCertain() && !session.isOver()) {
        Uninterruptibles.sleepUninterruptibly(POLL);
      }
      if (!session.isOver()) {
        kernel.expireName(name.parent(), name.name().toByteArray());
        kernel.dropListing(name.parent());
      }
    }
  }

  private synchronized @Nullable ChangedName next() {
    pending.removeFirst();
    return pending.peekFirst();
  }
}
