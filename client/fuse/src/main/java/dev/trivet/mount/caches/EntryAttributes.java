package dev.trivet.mount.caches;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.mount.kernel.SentEntry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Lets the kernel of a shared mount keep the attributes in a response to LOOKUP or READDIRPLUS.
 *
 * <p>Another mount's change may overtake such a response. If the kernel knows the inode, the
 * notification of the change makes it ignore the attributes of all earlier requests. Otherwise it
 * rejects the notification, and would then keep them. So a response allows no caching if the change
 * has arrived before it is sent. If it has been sent, the notification is repeated until the kernel
 * accepts it, and the change is acknowledged only then.
 *
 * <p>Responses that create a name are left alone, because the kernel never ignores their
 * attributes. Thread-safe.
 */
public final class EntryAttributes {
  /** The kernel has taken a response in by then, as the leases of names assume too. */
  static final Duration DELIVERY = Duration.ofMillis(250);

  /**
   * Before Linux 6.13, the kernel loses a notification if it evicts the inode before the response
   * arrives. That takes an inode which has just lost another name, so such a kernel does not keep
   * the attributes of an inode that has changed this recently.
   */
  private static final Duration YOUNG = Duration.ofSeconds(10);

  private static final int SLOTS = 1 << 10;
  private static final int MAX_DELIVERIES = 4096;

  /** The responses with one inode's attributes that may still be on their way. */
  private static final class Delivery {
    int unsentResponses;
    long endNanos;
  }

  private record Overtaken(long position, long inode, Delivery delivery) {}

  private final LongPredicate dropAttributes;
  private final LongSupplier nanoTime;
  private final boolean losesNotifications;

  /** Counts the changed inodes. */
  @GuardedBy("this") private long changes;

  /** The count after the last change of any inode in a slot. A collision only costs a request. */
  @GuardedBy("this") private final long[] changedAt = new long[SLOTS];

  /** By inode; oldest first. */
  @GuardedBy("this") private final SequencedMap<Long, Delivery> deliveries = new LinkedHashMap<>();

  /** The notifications that the kernel has not accepted yet; oldest first. */
  @GuardedBy("this") private final Deque<Overtaken> overtaken = new ArrayDeque<>();

  /**
   * @param dropAttributes notifies the kernel, and returns false if it does not know the inode
   */
  public EntryAttributes(LongPredicate dropAttributes, LongSupplier nanoTime, KernelVersion linux) {
    this.dropAttributes = dropAttributes;
    this.nanoTime = nanoTime;
    this.losesNotifications = !linux.isAtLeast(6, 13);
  }

  /** Must be called before the attributes for a response are read. */
  public synchronized long begin() {
    return changes;
  }

  /**
   * Sends a response, after allowing the kernel to cache the attributes that are still current.
   *
   * @param begun the result of {@link #begin}
   */
  public void send(long begun, List<? extends SentEntry> entries, Runnable send) {
    List<Delivery> allowed = allow(begun, entries);
    try {
      send.run();
    } finally {
      sent(allowed);
    }
  }

  private synchronized List<Delivery> allow(long begun, List<? extends SentEntry> entries) {
    removeDelivered();
    long oldSeconds = System.currentTimeMillis() / 1000 - YOUNG.toSeconds();
    List<Delivery> allowed = new ArrayList<>();
    for (SentEntry entry : entries) {
      if (changedAt[slot(entry.inode())] <= begun
          && deliveries.size() < MAX_DELIVERIES
          && (!losesNotifications || entry.changeSeconds() < oldSeconds)) {
        Delivery delivery =
            Objects.requireNonNullElseGet(deliveries.get(entry.inode()), Delivery::new);
        deliveries.putLast(entry.inode(), delivery);
        delivery.unsentResponses++;
        allowed.add(delivery);
        entry.setAttributeSeconds(FileSystem.CACHE_SECONDS);
      }
    }
    return allowed;
  }

  private synchronized void sent(List<Delivery> allowed) {
    for (Delivery delivery : allowed) {
      delivery.unsentResponses--;
      delivery.endNanos = nanoTime.getAsLong() + DELIVERY.toNanos();
    }
  }

  /** Frees the memory of the responses that have arrived. */
  public synchronized void removeDelivered() {
    while (!deliveries.isEmpty() && isOver(deliveries.firstEntry().getValue())) {
      deliveries.pollFirstEntry();
    }
  }

  /**
   * Another mount has changed an inode. The caller must then notify the kernel, for the attributes
   * that it has had for some time.
   */
  public synchronized void changed(long inode, long position) {
    changedAt[slot(inode)] = ++changes;
    Delivery delivery = deliveries.remove(inode);
    if (delivery != null && !isOver(delivery) && !dropAttributes.test(inode)) {
      overtaken.add(new Overtaken(position, inode, delivery));
    }
  }

  /** Repeats the rejected notifications, and returns whether none up to a position is left. */
  public synchronized boolean hasDropped(long position) {
    overtaken.removeIf(each -> {
      // Read first, so that the last notification follows the response.
      boolean hasArrived = isOver(each.delivery());
      return dropAttributes.test(each.inode()) || hasArrived;
    });
    return overtaken.isEmpty() || overtaken.getFirst().position() > position;
  }

  private boolean isOver(Delivery delivery) {
    return delivery.unsentResponses == 0 && nanoTime.getAsLong() - delivery.endNanos >= 0;
  }

  private static int slot(long inode) {
    return Math.floorMod(inode, SLOTS);
  }
}
