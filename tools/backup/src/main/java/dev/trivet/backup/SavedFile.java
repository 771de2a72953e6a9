package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.tree.PrintedNames;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * One name in a backup's volume: a file of any type, or a directory.
 *
 * @param parent null for the root
 */
record SavedFile(@Nullable SavedFile parent, ByteString name, InodeRecord record) {
  Attributes attributes() {
    return record.getAttributes();
  }

  long inode() {
    return attributes().getInode();
  }

  boolean isDirectory() {
    return Modes.isDirectory(attributes());
  }

  /** Whether its inode is lost. No real inode has neither a link nor a time. */
  boolean isStandIn() {
    return attributes().getLinks() == 0 && attributes().getChangeTimeNanos() == 0;
  }

  /** Whether this is the inode or lies below it. */
  boolean isWithin(long directory) {
    return inode() == directory || (parent != null && parent.isWithin(directory));
  }

  boolean isRegular() {
    return Modes.isRegular(attributes());
  }

  boolean isSymbolicLink() {
    return (attributes().getMode() & Modes.TYPE_BITS) == Modes.SYMBOLIC_LINK;
  }

  /** From the volume's root, as it is shown in messages. */
  String path() {
    Deque<String> names = new ArrayDeque<>();
    for (SavedFile at = this; at.parent != null; at = at.parent) {
      names.addFirst(PrintedNames.asText(at.name));
    }
    return LostData.printable("/" + String.join("/", names));
  }
}
