package dev.trivet.files.internal.sharing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.files.internal.changes.Ownership;
import dev.trivet.files.internal.threads.LockOrder;
import dev.trivet.files.internal.threads.LockRank;
import dev.trivet.mount.cache.MetadataCache;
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
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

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

  /**
   * A file that has changed this recently gets no lease in a directory that other mounts change.
   */
  private static final Duration YOUNG = Duration.ofSeconds(10);

  /** After a removal has had to wait, its directory gets no leases for this long. */
  private static final Duration VOLATILE = Duration.ofMinutes(1);

  private static final int MAX_LEASES = 65_536;

  /** On all names of one inode, or on some in one directory. */
  private static final class Lease {
    int unsentResponses;
    long endNanos;
  }

  private record Revoked(long position, Lease lease) {}

  private final MetadataCache cache;
  private final Ownership ownership;
  private final LongSupplier nanoTime;
  private final RecentInodes changedByOthers;
  private final RecentInodes volatileDirectories;

  /** On whatever was looked up while the mount was alone, missing names included. */
  private final Lease anyName = new Lease();

  /** By inode, and by the negated number of a directory; oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, Lease> leases = new LinkedHashMap<>();

  private final Map<Thread, List<Lease>> unsent = new ConcurrentHashMap<>();

  @GuardedBy("this") private final Deque<Revoked> revoked = new ArrayDeque<>();

  /**
   * @param nanoTime the clock by which the kernel expires names
   */
  EntryLeases(MetadataCache cache, Ownership ownership, LongSupplier nanoTime) {
    this.cache = cache;
    this.ownership = ownership;
    this.nanoTime = nanoTime;
    this.changedByOthers = new RecentInodes(nanoTime);
    this.volatileDirectories = new RecentInodes(nanoTime);
    LockOrder.register(LockRank.FRONT_END, this);
  }

  /** Whether the kernel may cache a name. The same thread must then call {@link #responded}. */
  synchronized boolean grant(
      long parent, ByteString name, @Nullable Attributes found, long nowEpochNanos) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    if (ownership.ownsAll()) {
      addToResponse(anyName);
      return true;
    }
    if (found == null || volatileDirectories.contains(parent, VOLATILE)) {
      return false;
    }
    boolean isYoung =
        !Modes.isDirectory(found) && nowEpochNanos - found.getChangeTimeNanos() < YOUNG.toNanos();
    if (isYoung && changedByOthers.contains(parent, VOLATILE)) {
      return false;
    }
    removeExpired();
    // A change reaches the cache before it revokes, so either this check fails or it finds the
    // lease.
    if (leases.size() >= MAX_LEASES || !cache.hasName(parent, name, found.getInode())) {
      return false;
    }
    addToResponse(lease(found.getInode()));
    addToResponse(lease(-parent));
    return true;
  }

  private synchronized Lease lease(long key) {
    Lease lease = Objects.requireNonNullElseGet(leases.get(key), Lease::new);
    leases.putLast(key, lease);
    return lease;
  }

  private void addToResponse(Lease lease) {
    lease.unsentResponses++;
    unsent.computeIfAbsent(Thread.currentThread(), thread -> new ArrayList<>()).add(lease);
  }

  /** A rename is about to move a name into a directory, with what is left of its lease. */
  synchronized void movingInto(long directory) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    lease(-directory).endNanos = nanoTime.getAsLong() + LEASE.toNanos();
  }

  /** Whether the kernel may have cached a name of a directory. */
  synchronized boolean hasNameIn(long directory) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    Lease lease = leases.get(-directory);
    return lease != null && !isOver(lease);
  }

  synchronized void removeExpired() {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    while (!leases.isEmpty() && isOver(leases.firstEntry().getValue())) {
      leases.pollFirstEntry();
    }
  }

  /** The calling thread has sent its response, so the leases in it begin to run out. */
  void responded() {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    List<Lease> sent = unsent.remove(Thread.currentThread());
    if (sent != null) {
      synchronized (this) {
        for (Lease lease : sent) {
          lease.unsentResponses--;
          lease.endNanos = nanoTime.getAsLong() + LEASE.toNanos();
        }
      }
    }
  }

  /** Must be called for each change of another mount, after it was applied to the cache. */
  synchronized void revoke(VolumeChange change) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    changedByOthers.addAll(change.getNamesList().stream().map(NameChange::getParent).toList());
    for (NameChange name : change.getNamesList()) {
      Lease lease = leases.remove(name.getPreviousInode());
      if (lease != null && !isOver(lease)) {
        revoked.add(new Revoked(change.getPosition(), lease));
        volatileDirectories.addAll(List.of(name.getParent()));
      }
    }
  }

  /** The kernel may have cached any name until now, which all later changes must wait for. */
  synchronized void revokeAll(long nextPosition) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    anyName.endNanos = nanoTime.getAsLong() + LEASE.toNanos();
    revoked.add(new Revoked(nextPosition, anyName));
  }

  /** The last of the applied changes that has outdated no name in the kernel's cache. */
  synchronized long acknowledgeable(long applied) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    while (!revoked.isEmpty() && isOver(revoked.getFirst().lease())) {
      revoked.removeFirst();
    }
    return revoked.isEmpty() ? applied : Math.min(applied, revoked.getFirst().position() - 1);
  }

  private boolean isOver(Lease lease) {
    return lease.unsentResponses == 0 && nanoTime.getAsLong() - lease.endNanos >= 0;
  }
}
