package dev.trivet.files.sharing;

import dev.trivet.proto.sharing.VolumeChange;

/**
 * The user of the file system, such as the kernel, which may have caches of its own. It is never
 * called under the cache's lock.
 */
public interface FrontEnd {
  /** For a user that caches nothing. */
  FrontEnd NONE = change -> {};

  /**
   * Gets each change of another mount, after the file system's cache and before it is acknowledged.
   * Must drop what it caches of the inodes, and must not block. Of a delegation it sees only the
   * offer.
   */
  void changed(VolumeChange change);

  /**
   * Whether all is dropped that the changes up to a position have outdated. Until then they are not
   * acknowledged, and this is called again. Must not block.
   */
  default boolean hasDropped(long position) {
    return true;
  }

  /**
   * Whether an inode that is not open must yet not be delegated to another mount. Must not block.
   */
  default boolean isInUse(long inode) {
    return false;
  }

  /** Called a few times a second. May make requests. */
  default void tick() {}
}
