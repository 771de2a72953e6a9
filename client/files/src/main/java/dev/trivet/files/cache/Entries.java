package dev.trivet.files.cache;

import dev.trivet.files.memory.Budget;
import dev.trivet.proto.files.Attributes;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * The cached inodes and names in order of last use, and their size. Guarded by the cache's lock.
 */
final class Entries {
  /** Bounds the work of one trim when most entries cannot be evicted. */
  private static final int MAX_SKIPPED = 32;

  private final long limitBytes;
  private final Map<Long, Inode> inodes = new HashMap<>();
  private final SequencedSet<Cached> byLastUse = new LinkedHashSet<>();
  private final Budget.Share share = Budget.CACHES.share();

  /** Directories share these counts, which therefore outlast their eviction. */
  private final AtomicLongArray additions = new AtomicLongArray(256);

  private long heapBytes;
  private boolean isClosed;

  Entries(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  long heapBytes() {
    return heapBytes;
  }

  long allowedBytes() {
    return Math.min(limitBytes, share.fairLimit());
  }

  @Nullable Inode inode(long number) {
    Inode inode = inodes.get(number);
    if (inode != null) {
      touch(inode);
    }
    return inode;
  }

  /** Adds an inode unless it is cached already; returns the cached one. */
  Inode addIfAbsent(Attributes attributes) {
    Inode inode = inodes.computeIfAbsent(attributes.getInode(), _ -> new Inode(attributes));
    touch(inode);
    return inode;
  }

  void putName(Inode directory, DirectoryName value, long sequence) {
    Directory.Name entry = new Directory.Name(directory, value);
    entry.sequence = sequence;
    Directory.Name replaced = directory.directory().put(entry);
    if (replaced != null) {
      entry.sequence = Math.max(sequence, replaced.sequence);
      forget(replaced);
    }
    touch(entry);
    touch(directory);
  }

  /** See {@link Listing.Source#additions}. Needs no lock. */
  long additions(long directory) {
    return additions.get(Math.floorMod(directory, additions.length()));
  }

  void countAdditions(long directory, int count) {
    additions.addAndGet(Math.floorMod(directory, additions.length()), count);
  }

  /** As {@link #inode}, but does not count as a use. */
  @Nullable Inode peek(long number) {
    return inodes.get(number);
  }

  /** Forgets all that is known about the names of a directory. */
  void clearNames(Inode directory) {
    directory.directory().clear().forEach(this::forget);
    recount(directory);
  }

  void touch(Cached entry) {
    byLastUse.addLast(entry);
    recount(entry);
  }

  /** Evicts down to the limit, except entries that were changed after {@code sequence}. */
  void trim(long sequence) {
    long allowedBytes = allowedBytes();
    int skipped = 0;
    while (heapBytes > allowedBytes && skipped < MAX_SKIPPED) {
      Cached oldest = byLastUse.getFirst();
      if (oldest.keptUntil() > sequence || oldest.isPinned()) {
        byLastUse.addLast(oldest);
        skipped++;
        continue;
      }
      forget(oldest);
      switch (oldest) {
        case Inode inode -> inodes.remove(inode.number());
        case Directory.Name name -> {
          name.directory.directory().evict(name);
          recount(name.directory);
        }
      }
    }
    share.set(isClosed ? 0 : heapBytes);
  }

  void close() {
    isClosed = true;
    share.set(0);
  }

  private void recount(Cached entry) {
    long bytes = entry.heapBytes();
    heapBytes += bytes - entry.chargedBytes;
    entry.chargedBytes = bytes;
  }

  private void forget(Cached entry) {
    byLastUse.remove(entry);
    heapBytes -= entry.chargedBytes;
  }
}
