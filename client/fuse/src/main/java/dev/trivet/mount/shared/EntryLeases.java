package dev.trivet.mount.shared;

import com.google.protobuf.ByteString;
import dev.trivet.mount.posix.FileSystem;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.NameChange;
import dev.trivet.proto.sharing.VolumeChange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks the names that the kernel has cached, so that their removal by another mount is
 * acknowledged only when they have expired there.
 *
 * <p>The kernel could be told to drop a name, but for that it locks the directory. A request that
 * holds this lock may be waiting for the other mount, which would then wait for this one. To keep
 * waits rare, names that are likely to change are not cached by the kernel at all. Thread-safe.
 */
final class EntryLeases {
  /** The kernel's cache time, and a margin for the delay until it starts to count. */
  static final Duration LEASE = Duration.ofSeconds(FileSystem.CACHE_SECONDS).plusMillis(250);

  /** A file that has changed this recently gets no lease. */
  private static final Duration YOUNG = Duration.ofSeconds(10);

  /** After a removal has had to wait, its directory gets no leases for this long. */
  private static final Duration VOLATILE = Duration.ofMinutes(1);

  private static final int MAX_LEASES = 65_536;
  private static final int MAX_VOLATILE_DIRECTORIES = 4096;

  /** On all names of one inode. */
  private static final class Lease {
    int unsentResponses;
    long endNanos;
  }

  private record Revoked(long position, Lease lease) {}

  private final SharedCache cache;

  /** By inode, oldest first. */
  private final SequencedMap<Long, Lease> leases = new LinkedHashMap<>();

  private final Map<Thread, List<Lease>> unsent = new ConcurrentHashMap<>();
  private final Deque<Revoked> revoked = new ArrayDeque<>();
  private final LruMap<Long, Long> volatileUntil = new LruMap<>(MAX_VOLATILE_DIRECTORIES);

  EntryLeases(SharedCache cache) {
    this.cache = cache;
  }

  /** Whether the kernel may cache a name. The same thread must then call {@link #responded}. */
  synchronized boolean grant(long parent, ByteString name, Attributes found, long nowEpochNanos) {
    boolean isYoung =
        !Modes.isDirectory(found) && nowEpochNanos - found.getChangeTimeNanos() < YOUNG.toNanos();
    Long until = volatileUntil.get(parent);
    if (isYoung || (until != null && System.nanoTime() - until < 0)) {
      return false;
    }
    removeExpired();
    // A change leaves the cache before it revokes, so either this check fails or it finds the
    // lease.
    if (leases.size() >= MAX_LEASES
        || !Long.valueOf(found.getInode()).equals(cache.inode(parent, name))) {
      return false;
    }
    Lease lease = Objects.requireNonNullElseGet(leases.get(found.getInode()), Lease::new);
    lease.unsentResponses++;
    leases.putLast(found.getInode(), lease);
    unsent.computeIfAbsent(Thread.currentThread(), _ -> new ArrayList<>()).add(lease);
    return true;
  }

  synchronized void removeExpired() {
    while (!leases.isEmpty() && isOver(leases.firstEntry().getValue())) {
      leases.pollFirstEntry();
    }
  }

  /** The calling thread has sent its response, so the leases in it begin to run out. */
  void responded() {
    List<Lease> sent = unsent.remove(Thread.currentThread());
    if (sent != null) {
      synchronized (this) {
        for (Lease lease : sent) {
          lease.unsentResponses--;
          lease.endNanos = System.nanoTime() + LEASE.toNanos();
        }
      }
    }
  }

  /** Must be called for each change of another mount, after it was applied to the cache. */
  synchronized void revoke(VolumeChange change) {
    for (NameChange name : change.getNamesList()) {
      Lease lease = leases.remove(name.getPreviousInode());
      if (lease != null && !isOver(lease)) {
        revoked.add(new Revoked(change.getPosition(), lease));
        volatileUntil.put(name.getParent(), System.nanoTime() + VOLATILE.toNanos(), 1);
      }
    }
  }

  /** The kernel may have cached any name until now, which all later changes must wait for. */
  synchronized void revokeAll(long nextPosition) {
    Lease all = new Lease();
    all.endNanos = System.nanoTime() + LEASE.toNanos();
    revoked.add(new Revoked(nextPosition, all));
  }

  /** The last of the applied changes that has outdated no name in the kernel's cache. */
  synchronized long acknowledgeable(long applied) {
    while (!revoked.isEmpty() && isOver(revoked.getFirst().lease())) {
      revoked.removeFirst();
    }
    return revoked.isEmpty() ? applied : Math.min(applied, revoked.getFirst().position() - 1);
  }

  private static boolean isOver(Lease lease) {
    return lease.unsentResponses == 0 && System.nanoTime() - lease.endNanos >= 0;
  }
}
