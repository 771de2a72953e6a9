package dev.trivet.mount.shared;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/** A map within a memory limit, which evicts the least recently used entries. Not thread-safe. */
final class LruMap<K, V> {
  private record Sized<V>(V value, int bytes) {}

  private final long limitBytes;
  private final SequencedMap<K, Sized<V>> entries = new LinkedHashMap<>(16, 0.75f, true);
  private long heapBytes;

  LruMap(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  @Nullable V get(K key) {
    Sized<V> found = entries.get(key);
    return found == null ? null : found.value();
  }

  /**
   * @param bytes the approximate heap use of the entry
   */
  void put(K key, V value, int bytes) {
    remove(key);
    entries.put(key, new Sized<>(value, bytes));
    heapBytes += bytes;
    trim(1);
  }

  /** Evicts down to a fraction of the limit. */
  void trim(double fraction) {
    while (heapBytes > (long) (limitBytes * fraction)) {
      heapBytes -= entries.pollFirstEntry().getValue().bytes();
    }
  }

  long heapBytes() {
    return heapBytes;
  }

  void remove(K key) {
    Sized<V> removed = entries.remove(key);
    if (removed != null) {
      heapBytes -= removed.bytes();
    }
  }

  void clear() {
    entries.clear();
    heapBytes = 0;
  }
}
