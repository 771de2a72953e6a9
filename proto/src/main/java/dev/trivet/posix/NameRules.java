package dev.trivet.posix;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Rename;

/** When a name may be created, removed or renamed. */
public final class NameRules {
  /** The flags of renameat2. */
  public static final int NO_REPLACE = 1;

  public static final int EXCHANGE = 2;

  private static final ByteString SELF = ByteString.copyFromUtf8(".");
  private static final ByteString PARENT = ByteString.copyFromUtf8("..");

  /** The existing inodes of a volume, by number. */
  public interface Tree {
    boolean isDirectory(long inode);

    boolean isEmpty(long directory);

    long parent(long directory);
  }

  private NameRules() {}

  public static void requireLength(ByteString name) {
    if (name.size() > FileLimits.MAX_NAME_BYTES) {
      throw ErrorCode.NAME_TOO_LONG.exception(
          "a name has at most " + FileLimits.MAX_NAME_BYTES + " bytes, got " + name.size());
    }
  }

  /** Rejects an invalid name of a directory entry. */
  public static void requireValid(ByteString name) {
    requireLength(name);
    if (name.isEmpty() || name.equals(SELF) || name.equals(PARENT)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'" + name.toStringUtf8() + "' cannot be the name of a file");
    }
    for (int i = 0; i < name.size(); i++) {
      if (name.byteAt(i) == 0 || name.byteAt(i) == '/') {
        throw ErrorCode.INVALID_ARGUMENT.exception("a name has neither a zero byte nor a slash");
      }
    }
  }

  /** Rejects invalid flags or names. */
  public static void requireValid(Rename rename) {
    if (rename.getFlags() < 0 || rename.getFlags() > EXCHANGE) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "rename takes the flag "
              + NO_REPLACE
              + " or "
              + EXCHANGE
              + ", got "
              + Integer.toUnsignedString(rename.getFlags()));
    }
    requireValid(rename.getOldName());
    requireValid(rename.getNewName());
  }

  /**
   * Rejects an inode that cannot get another name.
   *
   * @param isUnnamed whether it was created with O_TMPFILE and may get its first name
   */
  public static void requireLinkable(Attributes attributes, boolean isUnnamed) {
    if (Modes.isDirectory(attributes)) {
      throw ErrorCode.NOT_PERMITTED.exception("a directory has one name: no link is made to it");
    }
    if (attributes.getLinks() == 0 && !isUnnamed) {
      throw ErrorCode.NO_ENTRY.exception("the file's last name is gone");
    }
    if (attributes.getLinks() >= FileLimits.MAX_LINKS) {
      throw ErrorCode.TOO_MANY_LINKS.exception(
          "the file has " + attributes.getLinks() + " names, which is the most");
    }
  }

  /** Rejects an unlink, an rmdir or the replacement of a name. */
  public static void requireRemovable(Tree tree, long inode, boolean mustBeDirectory) {
    if (tree.isDirectory(inode) != mustBeDirectory) {
      throw (mustBeDirectory ? ErrorCode.NOT_A_DIRECTORY : ErrorCode.IS_A_DIRECTORY).exception();
    }
    if (mustBeDirectory && !tree.isEmpty(inode)) {
      throw ErrorCode.DIRECTORY_NOT_EMPTY.exception();
    }
  }

  /**
   * Rejects a valid rename that the tree does not allow.
   *
   * @param target the inode that has the new name; 0 if there is none
   * @return false if both names refer to the same file: then both stay
   */
  public static boolean checkRename(Tree tree, Rename rename, long moved, long target) {
    if (target != 0 && rename.getFlags() == NO_REPLACE) {
      throw ErrorCode.ENTRY_EXISTS.exception();
    }
    if (target == 0 && rename.getFlags() == EXCHANGE) {
      throw ErrorCode.NO_ENTRY.exception();
    }
    if (target == moved) {
      return false;
    }
    requireNotBelowItself(tree, moved, rename.getOldParent(), rename.getNewParent());
    if (rename.getFlags() == EXCHANGE) {
      requireNotBelowItself(tree, target, rename.getNewParent(), rename.getOldParent());
    } else if (target != 0) {
      requireRemovable(tree, target, tree.isDirectory(moved));
    }
    return true;
  }

  private static void requireNotBelowItself(Tree tree, long moved, long oldParent, long newParent) {
    if (!tree.isDirectory(moved) || oldParent == newParent) {
      return;
    }
    for (long at = newParent; at != InodeRules.ROOT; at = tree.parent(at)) {
      if (at == moved) {
        throw ErrorCode.INVALID_ARGUMENT.exception("a directory cannot be moved below itself");
      }
    }
  }
}
