package dev.trivet.files.data;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import dev.trivet.files.memory.Budget;
import org.jspecify.annotations.Nullable;

/**
 * The content of small files that has arrived with the grant of a lock or was read ahead, for all
 * mounts within one budget. An entry is valid for one {@linkplain LogPositions#contentVersion
 * version} of its file. Thread-safe.
 */
final class SmallFiles {
  static final int LIMIT_BYTES = Budget.heapPart(128, 2 << 20);

  private static final int ENTRY_BYTES = 160;

  private record Key(Object mount, long inode) {}

  private record Content(long version, ByteString bytes) {}

  private static final Cache<Key, Content> PROCESS =
      CacheBuilder.newBuilder()
          .maximumWeight(LIMIT_BYTES)
          .weigher((Key key, Content content) -> ENTRY_BYTES + content.bytes().size())
          .build();

  private final Object mount = new Object();

  /** Saves the lookup on mounts that have cached nothing. */
  private volatile boolean isUsed;

  void put(long inode, long version, ByteString bytes) {
    isUsed = true;
    PROCESS.put(new Key(mount, inode), new Content(version, bytes));
  }

  boolean isUsed() {
    return isUsed;
  }

  /** Null unless the content of this version is cached. */
  @Nullable ByteString get(long inode, long version) {
    Content content = PROCESS.getIfPresent(new Key(mount, inode));
    return content != null && content.version() == version ? content.bytes() : null;
  }
}
