package dev.trivet.files.data;

import dev.trivet.proto.files.Allocate;
import dev.trivet.proto.files.CopyRange;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.files.PunchHole;
import dev.trivet.proto.files.SetAttributes;

/** The range of a file outside which an operation changes no existing byte. */
record ContentChange(long inode, long from, long to) {
  static final ContentChange NONE = new ContentChange(0, 0, 0);

  /** Of an operation that may change any file. */
  static final ContentChange ANY = new ContentChange(0, 0, Long.MAX_VALUE);

  static ContentChange of(Operation operation) {
    return switch (operation.getKindCase()) {
      case WRITE -> new ContentChange(operation.getWrite().getInode(), 0, Long.MAX_VALUE);
      case ALLOCATE -> {
        Allocate allocate = operation.getAllocate();
        yield range(allocate.getInode(), allocate.getOffset(), allocate.getLength());
      }
      case PUNCH_HOLE -> {
        PunchHole hole = operation.getPunchHole();
        yield range(hole.getInode(), hole.getOffset(), hole.getLength());
      }
      case COPY_RANGE -> {
        CopyRange copy = operation.getCopyRange();
        yield range(copy.getTargetInode(), copy.getTargetOffset(), copy.getLength());
      }
      case SET_ATTRIBUTES -> {
        SetAttributes set = operation.getSetAttributes();
        yield set.hasSizeBytes()
            ? new ContentChange(set.getInode(), set.getSizeBytes(), Long.MAX_VALUE)
            : NONE;
      }
      // A node that lacks a new, empty file fails the read instead.
      case MAKE_NODE,
          UNLINK,
          REMOVE_DIRECTORY,
          RENAME,
          LINK,
          RELEASE,
          RESERVE_INODES,
          OFFER_INODES,
          CLAIM_INODES,
          RETURN_INODES,
          SET_XATTR ->
          NONE;
      default -> ANY;
    };
  }

  private static ContentChange range(long inode, long offset, long length) {
    long end = offset + length;
    return new ContentChange(inode, offset, end < offset ? Long.MAX_VALUE : end);
  }
}
