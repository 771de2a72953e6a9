package dev.trivet.posix;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.files.Attributes;

/** Type and permission bits of st_mode, as Linux has them (inode(7)). */
public final class Modes {
  public static final int TYPE_BITS = 0170000;
  public static final int SOCKET = 0140000;
  public static final int SYMBOLIC_LINK = 0120000;
  public static final int REGULAR = 0100000;
  public static final int BLOCK_DEVICE = 0060000;
  public static final int DIRECTORY = 0040000;
  public static final int CHARACTER_DEVICE = 0020000;
  public static final int FIFO = 0010000;
  public static final int SET_USER_ID = 04000;
  public static final int SET_GROUP_ID = 02000;
  public static final int PERMISSION_BITS = 07777;

  private Modes() {}

  public static int type(Attributes attributes) {
    return attributes.getMode() & TYPE_BITS;
  }

  public static boolean isDirectory(Attributes attributes) {
    return type(attributes) == DIRECTORY;
  }

  public static boolean isRegular(Attributes attributes) {
    return type(attributes) == REGULAR;
  }

  /** Replaces the permission bits and keeps the type. */
  public static void setPermissions(Attributes.Builder attributes, int permissions) {
    attributes.setMode((attributes.getMode() & TYPE_BITS) | permissions);
  }

  /** Rejects a mode that has type bits. */
  public static void requirePermissions(int mode) {
    if ((mode & ~PERMISSION_BITS) != 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a mode to set has permission bits only (07777), got 0" + Integer.toOctalString(mode));
    }
  }

  /** Rejects everything but regular files. */
  public static void requireRegular(Attributes attributes) {
    if (isDirectory(attributes)) {
      throw ErrorCode.IS_A_DIRECTORY.exception();
    }
    if (!isRegular(attributes)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "inode "
              + attributes.getInode()
              + " is no regular file: its mode is 0"
              + Integer.toOctalString(attributes.getMode()));
    }
  }
}
