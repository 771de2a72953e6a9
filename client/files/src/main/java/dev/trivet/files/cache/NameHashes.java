package dev.trivet.files.cache;

import com.google.protobuf.ByteString;

/**
 * An approximate set of names in 5 to 11 bytes each: an open-addressing table of their hash codes.
 * It has false positives and no false negatives.
 */
final class NameHashes {
  private static final int FIRST_SLOTS = 8;

  /** 4 MiB. A set that needs more drops its table and then contains every name. */
  private static final int MAX_SLOTS = 1 << 20;

  private int[] slots = new int[0];
  private int size;
  private boolean isSaturated;

  void add(ByteString name) {
    if (!isSaturated && 4 * (size + 1) > 3 * slots.length) {
      grow();
    }
    if (!isSaturated) {
      insert(hash(name));
    }
  }

  boolean mayContain(ByteString name) {
    return isSaturated || (size > 0 && slots[slotOf(hash(name))] != 0);
  }

  boolean isEmpty() {
    return size == 0 && !isSaturated;
  }

  void clear() {
    slots = new int[0];
    size = 0;
    isSaturated = false;
  }

  long heapBytes() {
    return (long) Integer.BYTES * slots.length;
  }

  private void grow() {
    int[] old = slots;
    clear();
    if (old.length == MAX_SLOTS) {
      isSaturated = true;
      return;
    }
    slots = new int[Math.max(FIRST_SLOTS, 2 * old.length)];
    for (int hash : old) {
      if (hash != 0) {
        insert(hash);
      }
    }
  }

  private void insert(int hash) {
    int slot = slotOf(hash);
    if (slots[slot] == 0) {
      slots[slot] = hash;
      size++;
    }
  }

  /** The slot that has the hash, or the empty one where it belongs. */
  private int slotOf(int hash) {
    int mask = slots.length - 1;
    int slot = (hash ^ (hash >>> 16)) & mask;
    while (slots[slot] != 0 && slots[slot] != hash) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  /** FNV-1a, which spreads numbered names better than {@code hashCode}. Never 0. */
  private static int hash(ByteString name) {
    int hash = 0x811c9dc5;
    for (int i = 0; i < name.size(); i++) {
      hash = (hash ^ (name.byteAt(i) & 0xff)) * 0x01000193;
    }
    return hash == 0 ? 1 : hash;
  }
}
