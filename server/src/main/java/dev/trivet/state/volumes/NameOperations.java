package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.InodeRules;
import dev.trivet.posix.Modes;
import dev.trivet.posix.NameRules;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.Link;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.RemoveDirectory;
import dev.trivet.proto.files.ReserveInodes;
import dev.trivet.proto.files.Unlink;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.volumes.sharing.ChangeRecorder;

/**
 * Creates and removes names, except by rename.
 *
 * <p>Invariants: a directory's link count is 2 plus its subdirectories; that of any other inode is
 * the number of its names. A directory has one name, and its inode's row records its parent.
 *
 * <p>Source: POSIX.1-2024, mkdir, mknod, symlink, link, unlink, rmdir; inode(7) for the group id
 * that is inherited.
 */
final class NameOperations {
  private static final int MAX_RESERVED_INODES = 65_536;

  private NameOperations() {}

  static OperationResult reserveInodes(VolumeWriter volume, ReserveInodes operation) {
    int count = operation.getCount();
    if (count < 1 || count > MAX_RESERVED_INODES) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "1 to "
              + MAX_RESERVED_INODES
              + " inode numbers can be reserved at once, got "
              + Integer.toUnsignedString(count));
    }
    ChangeRecorder sharing = volume.sharing();
    if (sharing == null || !operation.getDelegate()) {
      return OperationResult.newBuilder().setFirstInode(volume.reserve(count)).build();
    }
    long first = volume.takeNumbers(count);
    return OperationResult.newBuilder()
        .setFirstInode(sharing.delegations().reserve(first, count) ? first : 0)
        .build();
  }

  /** Chooses a new inode's number, and adds it to the result if that grants it to the mount. */
  private static long numberFor(
      VolumeWriter volume, MakeNode node, OperationResult.Builder result) {
    ChangeRecorder sharing = volume.sharing();
    long number = node.getInode();
    if (sharing == null) {
      return number == 0 ? volume.nextNumber() : volume.takeReserved(number);
    }
    if (number != 0) {
      number = sharing.delegations().takeReserved(number) ? number : volume.takeReserved(number);
    } else if (node.getDelegate()) {
      number = volume.nextNumber();
      if (sharing.delegations().grantNew(number, 1)) {
        result.addInodes(number);
      }
    } else {
      long hidden = sharing.privateNumber(node, volume::takeNumbers);
      number = hidden == 0 ? volume.nextNumber() : hidden;
    }
    sharing.use(number);
    return number;
  }

  static OperationResult make(VolumeWriter volume, MakeNode operation) {
    InodeRules.requireCreatable(operation);
    InodeRecord.Builder parent = volume.directory(operation.getParent());
    if (volume.lookup(operation.getParent(), operation.getName()) != 0) {
      throw ErrorCode.ENTRY_EXISTS.exception();
    }
    OperationResult.Builder result = OperationResult.newBuilder();
    long number = numberFor(volume, operation, result);
    Attributes attributes =
        InodeRules.newInode(operation, parent.getAttributes(), number, volume.nowNanos());
    if (FeatureLevel.in(volume.context().rows()) < FeatureLevel.LARGE_DATA) {
      attributes = attributes.toBuilder().clearBirthTimeNanos().build();
    }
    boolean isDirectory = Modes.isDirectory(attributes);
    InodeRecord.Builder made =
        InodeRecord.newBuilder()
            .setAttributes(attributes)
            .setParent(isDirectory ? operation.getParent() : 0);
    XattrOperations.initialize(volume, made, operation.getXattrsList());
    volume.add(made);
    if (operation.getUnnamed()) {
      volume.keepOpen(made);
      return result.setAttributes(made.getAttributes()).build();
    }
    volume.setEntry(operation.getParent(), operation.getName(), number);
    if (isDirectory) {
      VolumeWriter.addLinks(parent, 1);
    }
    volume.touchEntries(parent);
    return result.setAttributes(made.getAttributes()).build();
  }

  static OperationResult link(VolumeWriter volume, Link operation) {
    NameRules.requireValid(operation.getName());
    InodeRecord.Builder parent = volume.directory(operation.getParent());
    InodeRecord.Builder inode = volume.inode(operation.getInode());
    Attributes attributes = inode.getAttributes();
    if (volume.lookup(operation.getParent(), operation.getName()) != 0) {
      throw ErrorCode.ENTRY_EXISTS.exception();
    }
    boolean isUnnamed =
        attributes.getLinks() == 0
            && operation.getAllowUnnamed()
            && volume.stopKeepingOpen(operation.getInode());
    NameRules.requireLinkable(attributes, isUnnamed);
    VolumeWriter.addLinks(inode, 1);
    volume.touchAttributes(inode);
    volume.setEntry(operation.getParent(), operation.getName(), operation.getInode());
    volume.touchEntries(parent);
    return VolumeWriter.result(inode);
  }

  static OperationResult unlink(VolumeWriter volume, Unlink operation) {
    NameRules.requireValid(operation.getName());
    InodeRecord.Builder parent = volume.directory(operation.getParent());
    InodeRecord.Builder inode = volume.requireEntry(operation.getParent(), operation.getName());
    NameRules.requireRemovable(volume, inode.getAttributes().getInode(), false);
    volume.removeEntry(operation.getParent(), operation.getName());
    volume.touchEntries(parent);
    return dropLink(volume, inode, operation.getKeepOpen());
  }

  static OperationResult removeDirectory(VolumeWriter volume, RemoveDirectory operation) {
    NameRules.requireValid(operation.getName());
    InodeRecord.Builder parent = volume.directory(operation.getParent());
    InodeRecord.Builder inode = volume.requireEntry(operation.getParent(), operation.getName());
    NameRules.requireRemovable(volume, inode.getAttributes().getInode(), true);
    OperationResult result = dropDirectory(volume, inode);
    volume.removeEntry(operation.getParent(), operation.getName());
    VolumeWriter.addLinks(parent, -1);
    volume.touchEntries(parent);
    return result;
  }

  /** Removes one link of a file. The last one deletes the file, unless its mount holds it open. */
  static OperationResult dropLink(
      VolumeWriter volume, InodeRecord.Builder inode, boolean isKeptOpen) {
    VolumeWriter.addLinks(inode, -1);
    volume.touchAttributes(inode);
    OperationResult result = VolumeWriter.result(inode);
    if (inode.getAttributes().getLinks() == 0) {
      volume.unlinked(inode, isKeptOpen);
    }
    return result;
  }

  /** Deletes an empty directory. The caller must remove its name and the parent's link. */
  static OperationResult dropDirectory(VolumeWriter volume, InodeRecord.Builder directory) {
    directory.getAttributesBuilder().setLinks(0);
    volume.touchAttributes(directory);
    OperationResult result = VolumeWriter.result(directory);
    volume.remove(directory);
    return result;
  }
}
