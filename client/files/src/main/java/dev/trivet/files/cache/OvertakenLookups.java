package dev.trivet.files.cache;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The names whose inodes one {@link MetadataCache#run} has had to load.
 *
 * <p>Another mount can replace a name faster than its inodes are loaded, and the cached name would
 * then always refer to a missing one. So a run that is overtaken reads the name and its inode in
 * one request, and may use that result although the name has changed again. Guarded by the cache's
 * lock.
 */
final class OvertakenLookups {
  /** The attempts to look up one name. */
  static final class Lookup {
    /** The inode that was missing last; 0 before the first attempt. */
    long missed;

    /** What the name referred to at {@link #readAt}; 0 if it did not exist. */
    long found;

    long readAt = Inode.NEVER;
  }

  private record Name(long parent, ByteString name) {}

  /** Null in most runs. */
  private @Nullable Map<Name, Lookup> lookups;

  /** Whether the running body has got a result that is outdated. */
  boolean isUsed;

  Lookup of(Inode parent, ByteString name) {
    if (lookups == null) {
      lookups = new HashMap<>();
    }
    return lookups.computeIfAbsent(new Name(parent.number(), name), _ -> new Lookup());
  }

  void clear() {
    lookups = null;
  }
}
