package dev.trivet.files.cache;

/** An entry that the cache can evict. Guarded by the cache's lock. */
abstract sealed class Cached permits Inode, Directory.Name {
  /** The queue sequence number of the last change; the entry stays until that is committed. */
  long sequence;

  /** The size that the cache has counted for this entry. */
  long chargedBytes;

  /** Approximate heap use. */
  abstract long heapBytes();

  /** Whether something other than an uncommitted change keeps the entry in the cache. */
  abstract boolean isPinned();

  /** The entry cannot be evicted before the queue is committed up to this number. */
  long keptUntil() {
    return sequence;
  }
}
