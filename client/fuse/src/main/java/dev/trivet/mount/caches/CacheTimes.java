package dev.trivet.mount.caches;

import com.google.protobuf.ByteString;
import dev.trivet.files.VolumeFiles;
import dev.trivet.files.posix.FileSystem;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import org.jspecify.annotations.Nullable;

/**
 * How long the kernel may cache names and attributes.
 *
 * <p>Every change of an exclusive volume passes through the mount's own kernel, so its cache need
 * not expire. {@link OwnChanges} tells the kernel what it cannot infer. Thread-safe.
 */
public final class CacheTimes {
  private static final int DAY_SECONDS = 24 * 60 * 60;

  /** Null if the volume is shared. */
  private final @Nullable VolumeFiles exclusive;

  private final KernelVersion kernel;

  public CacheTimes(@Nullable VolumeFiles exclusive, KernelVersion kernel) {
    this.exclusive = exclusive;
    this.kernel = kernel;
  }

  /** As {@link FileSystem#entrySeconds}. */
  public int ofName(FileSystem files, long parent, ByteString name, @Nullable Attributes found) {
    return exclusive == null ? files.entrySeconds(parent, name, found) : DAY_SECONDS;
  }

  /**
   * For the attributes that come with a name. Before Linux 6.13, they can arrive after the kernel
   * has changed the inode under another name and evicted it.
   */
  public int ofEntryAttributes(FileSystem files, Attributes found) {
    boolean mayBeOvertaken =
        found.getLinks() > 1 && !Modes.isDirectory(found) && !kernel.isAtLeast(6, 13);
    return exclusive == null || mayBeOvertaken
        ? files.entryAttributeSeconds()
        : ofAttributes(found);
  }

  /**
   * Before Linux 5.8, a notification does not void a response that is on its way. A vendor may have
   * given such a kernel a newer FUSE version.
   */
  public int ofAttributes(Attributes found) {
    return exclusive != null && kernel.isAtLeast(5, 8) && exclusive.isFinal(found)
        ? DAY_SECONDS
        : FileSystem.CACHE_SECONDS;
  }
}
