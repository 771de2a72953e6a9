package dev.trivet.files.changes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.trivet.common.BoundedMap;
import dev.trivet.proto.sharing.NameChange;
import java.time.Duration;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * Finds the names that keep getting new inodes, by any mount.
 *
 * <p>A recall takes longer than a replacement. If each new inode of such a name were delegated,
 * another mount could recall one after the other without ever reaching the name. So a mount owns no
 * inode that it puts there. Thread-safe.
 */
public final class ReplacedNames {
  /** A name that keeps an inode for longer than this starves no call. */
  private static final Duration MEMORY = Duration.ofSeconds(10);

  private static final int MAX_NAMES = 1024;

  /** A collision only costs a delegation. */
  private record Key(long parent, int nameHash) {}

  private record Loss(long nanos, boolean isRepeated, ByteString name, long inode) {}

  private final LongSupplier nanoTime;

  /** When each name last lost its inode, oldest first. */
  @GuardedBy("this") private final SequencedMap<Key, Loss> losses = new BoundedMap<>(MAX_NAMES);

  ReplacedNames(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Gets the names of every change of the feed. */
  public synchronized void observe(List<NameChange> names) {
    for (NameChange name : names) {
      if (name.getPreviousInode() != 0) {
        Key key = new Key(name.getParent(), name.getName().hashCode());
        Loss last = losses.get(key);
        losses.putLast(
            key,
            new Loss(
                nanoTime.getAsLong(),
                last != null && isRecent(last),
                name.getName(),
                name.getPreviousInode()));
      }
    }
  }

  /** Whether a name has lost its inode at least twice lately. */
  public synchronized boolean contains(long parent, ByteString name) {
    Loss last = losses.get(new Key(parent, name.hashCode()));
    return last != null && last.isRepeated() && isRecent(last);
  }

  /** The inode that a name has lost last; 0 if none is remembered. */
  public synchronized long lastInode(long parent, ByteString name) {
    Loss last = losses.get(new Key(parent, name.hashCode()));
    return last != null && last.name().equals(name) ? last.inode() : 0;
  }

  private boolean isRecent(Loss loss) {
    return nanoTime.getAsLong() - loss.nanos() < MEMORY.toNanos();
  }
}
