package dev.trivet.nio.internal.vfs;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import dev.trivet.files.memory.Budget;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * Recently read blocks of a volume's files, in place of the kernel's page cache.
 *
 * <p>A block is stored under the version that its file had before the read. Each change raises the
 * version after it is visible, so outdated blocks are never found again. Thread-safe.
 */
final class BlockCache {
  static final int BLOCK_BYTES = 16 << 10;

  private static final int ENTRY_BYTES = 160;
  private static final int STRIPES = 8192;

  private record Key(BlockCache volume, long inode, long version, long offset) {}

  /** Of all file systems of the process. */
  private static final Cache<Key, byte[]> BLOCKS =
      CacheBuilder.newBuilder()
          .maximumWeight(Budget.heapPart(8, 64 << 20))
          .<Key, byte[]>weigher((key, block) -> ENTRY_BYTES + block.length)
          .build();

  /** Files of one stripe share a version, which bounds the memory. */
  private final AtomicLongArray versions = new AtomicLongArray(STRIPES);

  long version(long inode) {
    return versions.get(Math.floorMod(inode, STRIPES));
  }

  void invalidate(long inode) {
    versions.incrementAndGet(Math.floorMod(inode, STRIPES));
  }

  /** The bytes of a range; null unless all are cached. */
  @Nullable ByteBuffer get(long inode, long version, long offset, int length) {
    ByteBuffer joined = null;
    for (int done = 0; done < length; ) {
      int skipped = (int) ((offset + done) % BLOCK_BYTES);
      int count = Math.min(length - done, BLOCK_BYTES - skipped);
      byte[] block = BLOCKS.getIfPresent(new Key(this, inode, version, offset + done - skipped));
      if (block == null || block.length < skipped + count) {
        return null;
      }
      if (count == length) {
        return ByteBuffer.wrap(block, skipped, count);
      }
      joined = joined == null ? ByteBuffer.allocate(length) : joined;
      joined.put(done, block, skipped, count);
      done += count;
    }
    return joined;
  }

  /** Stores the result of an aligned read. */
  void put(long inode, long version, long offset, ByteBuffer read) {
    for (int at = 0; at < read.limit(); at += BLOCK_BYTES) {
      byte[] block = new byte[Math.min(BLOCK_BYTES, read.limit() - at)];
      read.get(at, block);
      BLOCKS.put(new Key(this, inode, version, offset + at), block);
    }
  }

  void clear() {
    BLOCKS.asMap().keySet().removeIf(key -> key.volume() == this);
  }
}
