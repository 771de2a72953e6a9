package dev.trivet.files.changes;

import dev.trivet.files.cache.Inode;
import dev.trivet.posix.HeldKeys;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.RemoveDirectory;
import dev.trivet.proto.files.Rename;
import dev.trivet.proto.files.Unlink;
import java.util.ArrayList;
import java.util.List;

/** Lists the {@link HeldKeys} of the names and inodes that a proposal changes. */
final class UsedKeys {
  private UsedKeys() {}

  static List<Long> of(Operation operation, Inode... inodes) {
    List<Long> keys = new ArrayList<>();
    for (Inode inode : inodes) {
      keys.add(inode.number());
    }
    switch (operation.getKindCase()) {
      case MAKE_NODE -> {
        MakeNode node = operation.getMakeNode();
        keys.add(HeldKeys.ofName(node.getParent(), node.getName()));
      }
      case LINK -> {
        Link link = operation.getLink();
        keys.add(HeldKeys.ofName(link.getParent(), link.getName()));
      }
      case UNLINK -> {
        Unlink unlink = operation.getUnlink();
        keys.add(HeldKeys.ofName(unlink.getParent(), unlink.getName()));
      }
      case REMOVE_DIRECTORY -> {
        RemoveDirectory removal = operation.getRemoveDirectory();
        keys.add(HeldKeys.ofName(removal.getParent(), removal.getName()));
      }
      case RENAME -> {
        Rename rename = operation.getRename();
        keys.add(HeldKeys.ofName(rename.getOldParent(), rename.getOldName()));
        keys.add(HeldKeys.ofName(rename.getNewParent(), rename.getNewName()));
      }
      default -> {}
    }
    return keys;
  }
}
