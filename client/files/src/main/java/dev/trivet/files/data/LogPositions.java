package dev.trivet.files.data;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.proto.files.Operation;
import java.util.List;

/**
 * The log indexes of a session's own changes. The session is its volume's only writer, so a node
 * that has applied such an index has the current state. Index 0 means that a read needs a barrier.
 *
 * <p>Files are hashed into a fixed number of slots; a collision only raises an index. Mutations are
 * reported in log order. Thread-safe.
 */
final class LogPositions {
  private static final int SLOTS = 1024;

  /** Of the last change to the content of each slot's files. */
  @GuardedBy("this") private final long[] contentIndexes = new long[SLOTS];

  @GuardedBy("this") private final long[] contentVersions = new long[SLOTS];

  /** Applies to every read: the last renewal, or the last change that may concern any file. */
  @GuardedBy("this") private long floorIndex;

  @GuardedBy("this") private long floorVersion;

  /** Of the last change that may concern any file. */
  @GuardedBy("this") private long anyChangeIndex;

  @GuardedBy("this") private long latestIndex;

  /** Whether the last mutation may have been applied at an index that was not reported. */
  @GuardedBy("this") private boolean isIndexUnknown;

  /** The session was opened or renewed at this index. */
  synchronized void renewed(long index) {
    floorIndex = Math.max(floorIndex, index);
    latestIndex = Math.max(latestIndex, index);
  }

  /**
   * Records a mutation before its caller learns the result.
   *
   * @param index 0 if the node did not report it, or the outcome is unknown
   */
  synchronized void mutated(List<Operation> operations, long index) {
    if (isIndexUnknown && index != 0) {
      changedAnything(index);
    }
    isIndexUnknown = index == 0;
    latestIndex = Math.max(latestIndex, index);
    for (Operation operation : operations) {
      ContentChange change = ContentChange.of(operation);
      if (change.equals(ContentChange.ANY)) {
        changedAnything(index);
      } else if (!change.equals(ContentChange.NONE)) {
        changed(change.inode(), index);
      }
    }
  }

  /** Records what a mount of a shared volume has learned of the others' changes. */
  synchronized void changedByOthers(List<Long> inodes, long index) {
    renewed(index);
    inodes.forEach(inode -> changed(inode, index));
  }

  /** For checking the session and its permissions. */
  synchronized long accessIndex() {
    return floorIndex;
  }

  /** For reading names and attributes. */
  synchronized long metadataIndex() {
    return isIndexUnknown ? 0 : latestIndex;
  }

  /** For reading a file's content. */
  synchronized long contentIndex(long inode) {
    return isIndexUnknown || floorIndex == 0
        ? 0
        : Math.max(floorIndex, contentIndexes[slot(inode)]);
  }

  /** Whether a file's content at a log index has all the changes that were reported. */
  synchronized boolean isCurrent(long inode, long index) {
    return !isIndexUnknown && index >= Math.max(anyChangeIndex, contentIndexes[slot(inode)]);
  }

  /** Increases whenever the file's stored content may have changed. */
  synchronized long contentVersion(long inode) {
    return floorVersion + contentVersions[slot(inode)];
  }

  @GuardedBy("this") private void changed(long inode, long index) {
    int slot = slot(inode);
    contentIndexes[slot] = Math.max(contentIndexes[slot], index);
    contentVersions[slot]++;
  }

  @GuardedBy("this") private void changedAnything(long index) {
    floorIndex = Math.max(floorIndex, index);
    floorVersion++;
    anyChangeIndex = Math.max(anyChangeIndex, index);
  }

  private static int slot(long inode) {
    return Math.floorMod(inode, SLOTS);
  }
}
