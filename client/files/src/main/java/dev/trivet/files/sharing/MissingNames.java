package dev.trivet.files.sharing;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.common.BoundedMap;
import java.time.Duration;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * Decides which missing names get a lease. Another mount that creates such a name waits until the
 * lease has run out, and so do all later changes. The aim is therefore to tell the names that a
 * program looks for again and again, such as optional settings, from those that it is about to
 * create. No guarantee depends on these decisions. Thread-safe.
 */
final class MissingNames {
  /**
   * A directory that gets new names must have got none for this long, and the name must have been
   * looked for during all that time.
   */
  static final Duration SETTLED = Duration.ofSeconds(2);

  /** After a creation has had to wait, its directory gets no leases for this long. */
  static final Duration PENALTY = Duration.ofMinutes(1);

  /** How long a new name or a wait counts. It is also the penalty for a second wait. */
  static final Duration MEMORY = Duration.ofHours(1);

  private static final int MAX_SEARCHES = 1024;

  /** Lookups of one name that follow each other within {@link #SETTLED}. */
  private record Search(long firstNanos, long lastNanos) {}

  private final LongSupplier nanoTime;
  private final RecentInodes grown;
  private final RecentInodes awaited;
  private final RecentInodes awaitedAgain;

  /** By a hash of the directory and the name; oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, Search> searches = new BoundedMap<>(MAX_SEARCHES);

  @GuardedBy("this") private long waryUntilNanos;

  MissingNames(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.grown = new RecentInodes(nanoTime);
    this.awaited = new RecentInodes(nanoTime);
    this.awaitedAgain = new RecentInodes(nanoTime);
    this.waryUntilNanos = nanoTime.getAsLong();
  }

  /**
   * Gets each lookup that has found nothing.
   *
   * @param directoryAge the time since the directory's last change
   */
  synchronized boolean deservesLease(long directory, ByteString name, Duration directoryAge) {
    if (awaited.contains(directory, PENALTY) || awaitedAgain.contains(directory, MEMORY)) {
      return false;
    }
    // An owner's changes are not in the feed. Once that has cost a wait, the age counts too.
    boolean isWary = waryUntilNanos - nanoTime.getAsLong() > 0;
    boolean isGrowing =
        grown.contains(directory, MEMORY) || (isWary && directoryAge.compareTo(MEMORY) < 0);
    return !isGrowing || (isSettled(key(directory, name)) && !grown.contains(directory, SETTLED));
  }

  @GuardedBy("this") private boolean isSettled(long key) {
    long now = nanoTime.getAsLong();
    Search last = searches.get(key);
    boolean continues = last != null && now - last.lastNanos() < SETTLED.toNanos();
    Search search = new Search(last != null && continues ? last.firstNanos() : now, now);
    searches.putLast(key, search);
    return now - search.firstNanos() >= SETTLED.toNanos();
  }

  /** Some mount has created or replaced a name. */
  synchronized void added(long directory, ByteString name) {
    grown.addAll(List.of(directory));
    searches.remove(key(directory, name));
  }

  /** A creation in a directory has to wait for a lease. */
  synchronized void delayed(long directory) {
    // The other leases that were running at the first wait are part of that wait.
    if (awaited.contains(directory, MEMORY) && !awaited.contains(directory, PENALTY)) {
      awaitedAgain.addAll(List.of(directory));
    }
    awaited.addAll(List.of(directory));
    waryUntilNanos = nanoTime.getAsLong() + MEMORY.toNanos();
  }

  private static long key(long directory, ByteString name) {
    return (directory << Integer.SIZE) + name.hashCode();
  }
}
