package dev.trivet.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;

/**
 * One name in a tree. A path is bytes in any encoding, held as an ISO 8859-1 string. It is "." for
 * the root, and otherwise "./" and names. No entry can be made whose path leaves the tree.
 *
 * @param hardLink the path of an earlier name of the same file; empty if there is none
 */
public record TreeEntry(String path, TreeFile file, String hardLink) {
  public static final String ROOT = ".";

  public TreeEntry {
    requireValid(path);
    requireValid(hardLink.isEmpty() ? ROOT : hardLink);
  }

  private static void requireValid(String path) {
    String closed = path + "/";
    if (!closed.startsWith("./")
        || closed.contains("//")
        || closed.contains("/./")
        || closed.contains("/../")
        || closed.contains("\0")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(quoted(path) + " is not a path within a tree");
    }
  }

  public Attributes attributes() {
    return file.attributes();
  }

  public int type() {
    return Modes.type(file.attributes());
  }

  public boolean isDirectory() {
    return hardLink.isEmpty() && type() == Modes.DIRECTORY;
  }

  /** Whether it is a device, a FIFO or a socket. */
  public boolean isSpecial() {
    return type() != Modes.REGULAR && type() != Modes.DIRECTORY && type() != Modes.SYMBOLIC_LINK;
  }

  /** A copy never replaces a directory with a file, or the reverse. */
  public static void requireSameKind(String shownPath, boolean wasDirectory, boolean isDirectory) {
    if (wasDirectory != isDirectory) {
      throw isDirectory
          ? ErrorCode.NOT_A_DIRECTORY.exception(
              "cannot replace "
                  + PrintedNames.printable(shownPath)
                  + ", a file or symbolic link in the target, with a directory")
          : ErrorCode.IS_A_DIRECTORY.exception(
              "cannot replace "
                  + PrintedNames.printable(shownPath)
                  + ", a directory in the target, with a file");
    }
  }

  public boolean isRoot() {
    return path.equals(ROOT);
  }

  /** The root is its own parent. */
  static String parentOf(String path) {
    return path.substring(0, Math.max(1, path.lastIndexOf('/')));
  }

  static ByteString nameOf(String path) {
    return bytes(path.substring(path.lastIndexOf('/') + 1));
  }

  public static ByteString bytes(String path) {
    return ByteString.copyFrom(path, ISO_8859_1);
  }

  /** A path from the tree's root, as commands print and accept it. */
  public static String printed(String path) {
    return PrintedNames.printable(
        PrintedNames.asText(bytes(path.equals(ROOT) ? "/" : path.substring(1))));
  }

  /** A path as it is shown in messages. */
  public static String quoted(String path) {
    String text = bytes(path).toStringUtf8().replaceAll("\\p{Cc}", "?");
    return "'" + (text.length() > 500 ? text.substring(0, 500) + "..." : text) + "'";
  }
}
