package dev.trivet.files.posix;

import com.google.protobuf.ByteString;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.SetAttributes;

/** What a file loses when it is written, truncated or given away. */
public final class Privileges {
  public static final ByteString CAPABILITIES = ByteString.copyFromUtf8("security.capability");

  private static final int GROUP_EXECUTE = 010;

  private Privileges() {}

  /**
   * Removes a file's capabilities and, if asked to, its set-user-ID bit and the set-group-ID bit of
   * an executable.
   */
  public static void drop(FileSystem files, long inode, boolean dropsSetIds) {
    Attributes before = files.attributes(inode);
    if (Modes.isDirectory(before)) {
      return;
    }
    if (before.getXattrBytes() != 0) {
      var _ = files.removeXattr(inode, CAPABILITIES);
    }
    int mode = before.getMode() & Modes.PERMISSION_BITS;
    int dropped =
        mode
            & ((mode & GROUP_EXECUTE) == 0
                ? Modes.SET_USER_ID
                : Modes.SET_USER_ID | Modes.SET_GROUP_ID);
    if (dropsSetIds && dropped != 0) {
      var _ =
          files.setAttributes(
              SetAttributes.newBuilder().setInode(inode).setMode(mode & ~dropped).build());
    }
  }
}
