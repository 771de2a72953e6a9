package dev.trivet.common;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A map that evicts its first entry when an insertion exceeds its capacity. {@link #putLast} makes
 * an entry the last to go; reading it does not. Not thread-safe.
 */
public final class BoundedMap<K, V> extends LinkedHashMap<K, V> {
  private final int capacity;
  private final Consumer<V> onEviction;

  public BoundedMap(int capacity) {
    this(capacity, _ -> {});
  }

  public BoundedMap(int capacity, Consumer<V> onEviction) {
    this.capacity = capacity;
    this.onEviction = onEviction;
  }

  @Override
  protected boolean removeEldestEntry(Map.Entry<K, V> eldest) {
    if (size() <= capacity) {
      return false;
    }
    onEviction.accept(eldest.getValue());
    return true;
  }
}
