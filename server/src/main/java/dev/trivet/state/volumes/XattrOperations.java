package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.OperationResult;
import dev.trivet.proto.files.SetXattr;
import dev.trivet.proto.files.Xattr;
import dev.trivet.proto.files.XattrList;
import dev.trivet.proto.log.InodeRecord;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import dev.trivet.xattr.Xattrs;
import java.util.List;

/**
 * Extended attributes. All attributes of an inode share one row, so a mount fetches them with one
 * request and removing the inode is one deletion.
 *
 * <p>Invariant: the row exists if and only if the inode's {@code xattr_bytes} is not zero.
 */
final class XattrOperations {
  private XattrOperations() {}

  static OperationResult set(VolumeWriter volume, SetXattr operation) {
    InodeRecord.Builder inode = volume.inode(operation.getInode());
    Modes.requirePermissions(operation.getMode());
    Xattrs before = read(volume.rows(), volume.id(), inode.getAttributes());
    if (operation.hasExists()
        && operation.getExists() != (before.get(operation.getName()) != null)) {
      throw operation.getExists()
          ? ErrorCode.NO_ENTRY.exception()
          : ErrorCode.ENTRY_EXISTS.exception();
    }
    Xattrs after =
        before.with(operation.getName(), operation.hasValue() ? operation.getValue() : null);
    if (!before.isEmpty() || !after.isEmpty()) {
      volume.setXattrs(inode, after);
    }
    if (after.sizeBytes() > before.sizeBytes()) {
      volume.requireQuota();
    }
    if (operation.hasMode()) {
      Modes.setPermissions(inode.getAttributesBuilder(), operation.getMode());
    }
    volume.touchAttributes(inode);
    return VolumeWriter.result(inode);
  }

  /** Gives a new inode its first attributes. The caller checks the quota. */
  static void initialize(VolumeWriter volume, InodeRecord.Builder inode, List<Xattr> xattrs) {
    if (!xattrs.isEmpty()) {
      volume.setXattrs(inode, Xattrs.of(xattrs));
    }
  }

  static Xattrs read(Rows rows, long volume, Attributes inode) {
    if (inode.getXattrBytes() == 0) {
      return Xattrs.NONE;
    }
    XattrList list =
        VolumeRows.find(
            rows, Table.XATTR, VolumeRows.pair(volume, inode.getInode()), XattrList.parser());
    if (list == null) {
      throw new IllegalStateException(
          "volume " + volume + " lacks the extended attributes of inode " + inode.getInode());
    }
    return Xattrs.of(list.getXattrsList());
  }
}
