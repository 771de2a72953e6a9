package dev.trivet.files.sharing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.Ownership;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.NameChange;
import dev.trivet.proto.sharing.PartlySeen;
import dev.trivet.proto.sharing.VolumeChange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the names that the kernel has cached, present or missing, so that their removal or
 * creation by another mount is acknowledged only when they have expired there.
 *
 * <p>The kernel could be told to drop a name, but for that it locks the directory. A request that
 * holds this lock may be waiting for the other mount, which would then wait for this one. To keep
 * waits rare, names that are likely to change are not cached by the kernel at all.
 *
 * <p>This mount applies such a change at once, so until the name has expired, its own responses can
 * contradict the kernel's cache. They wait too; see {@link #outdatedFor}. Thread-safe.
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

  private static final int MAX_MISSING_LEASES = 4096;

  /** On all names of one inode, on some in one directory, or on a missing name. */
  private static final class Lease {
    int unsentResponses;
    long endNanos;
  }

  private record Name(long parent, ByteString name) {}

  private final MetadataCache cache;
  private final Ownership ownership;
  private final LongSupplier nanoTime;
  private final RecentInodes changedByOthers;
  private final RecentInodes volatileDirectories;
  private final VolatileTrees treesWithRemovals;
  private final VolatileTrees treesWithCreations;
  private final MissingNames missingNames;

  /** On whatever was looked up while the mount was alone, missing names included. */
  private final Lease anyName = new Lease();

  /** By inode, and by the negated number of a directory; oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, Lease> leases = new LinkedHashMap<>();

  /** Oldest first. */
  @GuardedBy("this") private final SequencedMap<Name, Lease> missing = new LinkedHashMap<>();

  /** Bounded by the changes that the cluster lets wait for this mount. */
  @GuardedBy("this") private final List<OutdatedName> outdated = new ArrayList<>();

  private final Map<Thread, List<Lease>> unsent = new ConcurrentHashMap<>();

  @GuardedBy("this") private final HeldChanges held = new HeldChanges();

  @GuardedBy("this") private long delayedChanges;

  @GuardedBy("this") private long lastDelayed;

  /**
   * @param nanoTime the clock by which the kernel expires names
   */
  EntryLeases(MetadataCache cache, Ownership ownership, LongSupplier nanoTime) {
    this.cache = cache;
    this.ownership = ownership;
    this.nanoTime = nanoTime;
    this.changedByOthers = new RecentInodes(nanoTime);
    this.volatileDirectories = new RecentInodes(nanoTime);
    this.anyName.endNanos = nanoTime.getAsLong();
    this.treesWithRemovals = new VolatileTrees(cache::pathOf, nanoTime);
    this.treesWithCreations = new VolatileTrees(cache::pathOf, nanoTime);
    this.missingNames = new MissingNames(nanoTime);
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
    // Most lookups are those of the directories in a path, which seldom change.
    boolean isDirectory = found != null && Modes.isDirectory(found);
    VolatileTrees trees = found == null ? treesWithCreations : treesWithRemovals;
    if (volatileDirectories.contains(parent, VOLATILE)
        || (!isDirectory && trees.contains(parent))) {
      return false;
    }
    if (found == null) {
      return grantMissing(new Name(parent, name), nowEpochNanos);
    }
    boolean isYoung = !isDirectory && nowEpochNanos - found.getChangeTimeNanos() < YOUNG.toNanos();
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

  @GuardedBy("this") private boolean grantMissing(Name name, long nowEpochNanos) {
    removeExpired();
    // As for a present name, either this check fails or the change finds the lease.
    Attributes directory = cache.directoryWithout(name.parent(), name.name());
    if (directory == null || missing.size() >= MAX_MISSING_LEASES || leases.size() >= MAX_LEASES) {
      return false;
    }
    Duration age = Duration.ofNanos(nowEpochNanos - directory.getChangeTimeNanos());
    if (!missingNames.deservesLease(name.parent(), name.name(), age)) {
      return false;
    }
    addToResponse(renew(missing, name));
    addToResponse(lease(-name.parent()));
    return true;
  }

  private synchronized Lease lease(long key) {
    return renew(leases, key);
  }

  private static <K> Lease renew(SequencedMap<K, Lease> all, K key) {
    Lease lease = Objects.requireNonNullElseGet(all.get(key), Lease::new);
    all.putLast(key, lease);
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

  /**
   * The kernel has asked to remove or move a name, so it no longer takes it for missing. That saves
   * the next holder of a lock file the wait for this mount's earlier lookup.
   */
  synchronized void removing(long parent, ByteString name) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    missing.remove(new Name(parent, name));
  }

  /** How long the kernel may still have one of some outdated names; zero if it has none. */
  synchronized Duration outdatedFor(Predicate<OutdatedName> isMeant) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    long now = nanoTime.getAsLong();
    long leftNanos = 0;
    for (OutdatedName each : outdated) {
      if (each.endNanos() - now > leftNanos && isMeant.test(each)) {
        leftNanos = each.endNanos() - now;
      }
    }
    return Duration.ofNanos(leftNanos);
  }

  /** Whether the kernel may have cached a name of a directory. */
  synchronized boolean hasNameIn(long directory) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    Lease lease = leases.get(-directory);
    return lease != null && !isOver(lease);
  }

  synchronized void removeExpired() {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    removeExpired(leases);
    removeExpired(missing);
    outdated.removeIf(each -> nanoTime.getAsLong() - each.endNanos() >= 0);
  }

  private void removeExpired(SequencedMap<?, Lease> all) {
    while (!all.isEmpty() && isOver(all.firstEntry().getValue())) {
      all.pollFirstEntry();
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
      long parent = name.getParent();
      long previous = name.getPreviousInode();
      Lease present = leases.remove(previous);
      Lease absent = name.getInode() == 0 ? null : missing.get(new Name(parent, name.getName()));
      long leftNanos =
          Math.max(leftNanos(anyName), Math.max(leftNanos(present), leftNanos(absent)));
      if (previous != 0) {
        // A change of another of the inode's names may have taken its lease.
        leftNanos = Math.max(leftNanos, outdatedFor(each -> each.inode() == previous).toNanos());
      }
      if (leftNanos > 0) {
        long endNanos = nanoTime.getAsLong() + leftNanos;
        outdated.add(new OutdatedName(parent, name.getName(), previous, endNanos));
      }
      if (awaitLease(change.getPosition(), name, present)) {
        volatileDirectories.addAll(List.of(parent));
        treesWithRemovals.delayed(parent);
      }
      if (awaitLease(change.getPosition(), name, absent)) {
        // This also keeps the lease from being renewed.
        missingNames.delayed(parent);
        treesWithCreations.delayed(parent);
      }
    }
  }

  /** An unsent response counts as sent now, because its own thread may come to wait for it. */
  private long leftNanos(@Nullable Lease lease) {
    if (lease == null) {
      return 0;
    }
    return lease.unsentResponses > 0 ? LEASE.toNanos() : lease.endNanos - nanoTime.getAsLong();
  }

  /** Returns false if there is nothing to wait for. */
  @GuardedBy("this") private boolean awaitLease(long position, NameChange name, @Nullable Lease lease) {
    if (lease == null || isOver(lease)) {
      return false;
    }
    held.hold(position, name, () -> isOver(lease));
    delayedChanges += position == lastDelayed ? 0 : 1;
    lastDelayed = position;
    return true;
  }

  /** Must be called for each change of any mount, before {@link #revoke}. */
  synchronized void observe(VolumeChange change) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    for (NameChange name : change.getNamesList()) {
      held.observe(change.getPosition(), name);
      if (name.getInode() != 0) {
        missingNames.added(name.getParent(), name.getName());
      }
    }
  }

  /**
   * Delays the acknowledgement of the change that is being applied.
   *
   * @param isOver called under this object's lock; must not block
   */
  synchronized void await(long position, BooleanSupplier isOver) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    held.holdAll(position, isOver);
  }

  /** How many changes of other mounts have had to wait for a lease of this one. */
  synchronized long delayedChanges() {
    return delayedChanges;
  }

  /** The kernel may have cached any name until now, which all later changes must wait for. */
  synchronized void revokeAll(long nextPosition) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    anyName.endNanos = nanoTime.getAsLong() + LEASE.toNanos();
    await(nextPosition, () -> isOver(anyName));
  }

  /** The last of the applied changes that has outdated no name in the kernel's cache. */
  synchronized long acknowledgeable(long applied) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    return held.acknowledgeable(applied);
  }

  /** Which calls up to the applied change do not depend on such a name. */
  synchronized PartlySeen partlySeen(long applied) {
    assert LockOrder.mayTake(LockRank.FRONT_END);
    return held.partlySeen(applied);
  }

  private boolean isOver(Lease lease) {
    return lease.unsentResponses == 0 && nanoTime.getAsLong() - lease.endNanos >= 0;
  }
}
