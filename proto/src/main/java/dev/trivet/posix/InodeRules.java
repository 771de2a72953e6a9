package dev.trivet.posix;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.SetAttributes;

/** The attributes of a new inode, and how chmod, chown, truncate and utimensat change them. */
public final class InodeRules {
  /** The inode number of a volume's root directory. */
  public static final long ROOT = 1;

  private InodeRules() {}

  /** Rejects an invalid name, type or target of a new file. */
  public static void requireCreatable(MakeNode operation) {
    if (!operation.getUnnamed()) {
      NameRules.requireValid(operation.getName());
    }
    int type = type(operation);
    switch (type) {
      case Modes.REGULAR,
          Modes.DIRECTORY,
          Modes.SYMBOLIC_LINK,
          Modes.BLOCK_DEVICE,
          Modes.CHARACTER_DEVICE,
          Modes.FIFO,
          Modes.SOCKET -> {}
      default ->
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "no type of file has the mode 0" + Integer.toOctalString(operation.getMode()));
    }
    if (operation.getUnnamed() && (type != Modes.REGULAR || !operation.getName().isEmpty())) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "an unnamed file must be a regular file and have an empty name");
    }
    int targetBytes = operation.getSymlinkTarget().size();
    if (targetBytes > FileLimits.MAX_SYMLINK_BYTES) {
      throw ErrorCode.NAME_TOO_LONG.exception(
          "the target of a symbolic link has at most "
              + FileLimits.MAX_SYMLINK_BYTES
              + " bytes, got "
              + targetBytes);
    }
    if ((type == Modes.SYMBOLIC_LINK) != (targetBytes > 0)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a symbolic link and nothing else has a target; got mode 0"
              + Integer.toOctalString(operation.getMode())
              + " and a target of "
              + targetBytes
              + " bytes");
    }
  }

  /** The attributes of a new inode; see inode(7) for its group. */
  public static Attributes newInode(MakeNode node, Attributes parent, long number, long nowNanos) {
    int type = type(node);
    boolean inheritsGroup = (parent.getMode() & Modes.SET_GROUP_ID) != 0;
    int inherited = type == Modes.DIRECTORY && inheritsGroup ? Modes.SET_GROUP_ID : 0;
    return Attributes.newBuilder()
        .setInode(number)
        .setMode(type | (node.getMode() & Modes.PERMISSION_BITS) | inherited)
        .setLinks(type == Modes.DIRECTORY ? 2 : node.getUnnamed() ? 0 : 1)
        .setUid(node.getUid())
        .setGid(inheritsGroup ? parent.getGid() : node.getGid())
        .setDevice(
            type == Modes.BLOCK_DEVICE || type == Modes.CHARACTER_DEVICE ? node.getDevice() : 0)
        .setSizeBytes(node.getSymlinkTarget().size())
        .setSymlinkTarget(node.getSymlinkTarget())
        .setAccessTimeNanos(nowNanos)
        .setModifyTimeNanos(nowNanos)
        .setChangeTimeNanos(nowNanos)
        .setBirthTimeNanos(nowNanos)
        .build();
  }

  /** mknod(2): no type at all means a regular file. */
  private static int type(MakeNode node) {
    int type = node.getMode() & Modes.TYPE_BITS;
    return type == 0 ? Modes.REGULAR : type;
  }

  /** Rejects a mode or a size that an inode cannot get. */
  public static void requireChangeable(Attributes attributes, SetAttributes operation) {
    Modes.requirePermissions(operation.getMode());
    if (operation.hasSizeBytes()) {
      Modes.requireRegular(attributes);
      FileLimits.requireSize(operation.getSizeBytes());
    }
  }

  /** Applies all of a change but the size. */
  public static void change(Attributes.Builder attributes, SetAttributes operation, long nowNanos) {
    if (operation.hasMode()) {
      Modes.setPermissions(attributes, operation.getMode());
    }
    if (operation.hasUid()) {
      attributes.setUid(operation.getUid());
    }
    if (operation.hasGid()) {
      attributes.setGid(operation.getGid());
    }
    if (operation.getAccessTimeNow()) {
      attributes.setAccessTimeNanos(nowNanos);
    } else if (operation.hasAccessTimeNanos()) {
      attributes.setAccessTimeNanos(operation.getAccessTimeNanos());
    }
    if (operation.getModifyTimeNow()) {
      attributes.setModifyTimeNanos(nowNanos);
    } else if (operation.hasModifyTimeNanos()) {
      attributes.setModifyTimeNanos(operation.getModifyTimeNanos());
    }
    if (operation.getBirthTimeNanos() != 0) {
      attributes.setBirthTimeNanos(operation.getBirthTimeNanos());
    }
    attributes.setChangeTimeNanos(nowNanos);
  }
}
