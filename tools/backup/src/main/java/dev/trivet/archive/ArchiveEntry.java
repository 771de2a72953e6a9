package dev.trivet.archive;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Xattr;
import java.util.List;

/**
 * One name in an archive. Paths are bytes in any encoding, held as ISO 8859-1 strings.
 *
 * @param attributes without an inode number; not used for a hard link
 * @param hardLink the earlier path of the same file; empty if this entry is not a hard link
 * @param data the ranges of a regular file that are not holes, in order
 */
record ArchiveEntry(
    String path, Attributes attributes, String hardLink, List<Xattr> xattrs, List<Range> data) {

  record Range(long offset, long length) {
    long end() {
      return offset + length;
    }
  }

  int type() {
    return type(attributes);
  }

  static int type(Attributes attributes) {
    return attributes.getMode() & Modes.TYPE_BITS;
  }

  static ByteString bytes(String path) {
    return ByteString.copyFrom(path, ISO_8859_1);
  }

  /** A path as it is shown in messages. */
  static String quoted(String path) {
    String text = bytes(path).toStringUtf8().replaceAll("\\p{Cc}", "?");
    return "'" + (text.length() > 500 ? text.substring(0, 500) + "..." : text) + "'";
  }
}
