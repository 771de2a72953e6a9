package dev.trivet.mount.posix;

import dev.trivet.mount.kernel.Stat;
import dev.trivet.posix.FileLimits;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;

/** Types of files in {@code st_mode}, and how attributes look to the kernel. */
public final class FileTypes {
  public static final int TYPE_BITS = Modes.TYPE_BITS;
  public static final int DIRECTORY = Modes.DIRECTORY;
  public static final int SYMBOLIC_LINK = Modes.SYMBOLIC_LINK;
  public static final int REGULAR = Modes.REGULAR;
  public static final int PERMISSION_BITS = Modes.PERMISSION_BITS;

  public static final long ROOT = InodeRules.ROOT;
  public static final long MAX_FILE_BYTES = FileLimits.MAX_FILE_BYTES;

  public static final int SET_GROUP_ID = Modes.SET_GROUP_ID;
  private static final int BLOCK_BYTES = 512;

  private FileTypes() {}

  public static boolean isRegular(Attributes attributes) {
    return Modes.isRegular(attributes);
  }

  public static Stat stat(Attributes attributes) {
    return new Stat(
        attributes.getInode(),
        attributes.getSizeBytes(),
        (attributes.getStoredBytes() + BLOCK_BYTES - 1) / BLOCK_BYTES,
        attributes.getAccessTimeNanos(),
        attributes.getModifyTimeNanos(),
        attributes.getChangeTimeNanos(),
        attributes.getMode(),
        attributes.getLinks(),
        attributes.getUid(),
        attributes.getGid(),
        attributes.getDevice());
  }
}
