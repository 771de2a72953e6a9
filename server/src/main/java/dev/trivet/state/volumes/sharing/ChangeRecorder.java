package dev.trivet.state.volumes.sharing;

import com.google.protobuf.ByteString;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.OwnChange;
import dev.trivet.proto.sharing.VolumeChange;
import java.util.List;
import java.util.function.IntToLongFunction;

/** Collects what one mutation of a shared volume changes, and appends it to the volume's feed. */
public final class ChangeRecorder {
  private final MountTable mounts;
  private final long sessionId;
  private final VolumeChange.Builder change = VolumeChange.newBuilder();

  public ChangeRecorder(MountTable mounts, long sessionId) {
    this.mounts = mounts;
    this.sessionId = sessionId;
  }

  /** An inode number is 0 where the name does not exist. */
  public void nameChanged(long parent, ByteString name, long previousInode, long inode) {
    change
        .addNamesBuilder()
        .setParent(parent)
        .setName(name)
        .setPreviousInode(previousInode)
        .setInode(inode);
  }

  /** As {@link PrivateInodes#allocate}. */
  public long privateNumber(MakeNode node, IntToLongFunction reserve) {
    return PrivateInodes.allocate(mounts, sessionId, node, reserve);
  }

  /** Lists the files whose bytes these operations replace. Only from feature level 7 on. */
  public void recordWrites(List<Operation> operations) {
    operations.stream()
        .mapToLong(ChangeRecorder::writtenInode)
        .filter(inode -> inode != 0)
        .distinct()
        .forEach(change::addWritten);
  }

  private static long writtenInode(Operation operation) {
    return switch (operation.getKindCase()) {
      case WRITE -> operation.getWrite().getInode();
      case PUNCH_HOLE -> operation.getPunchHole().getInode();
      case COPY_RANGE -> operation.getCopyRange().getTargetInode();
      case ALLOCATE -> operation.getAllocate().getZero() ? operation.getAllocate().getInode() : 0;
      default -> 0;
    };
  }

  public void removed(long inode) {
    change.addInodes(inode);
  }

  /** Returns the sessions that must release the file: any mount may have it open. */
  public List<Long> orphaned(long inode) {
    change.addOrphans(inode);
    return mounts.sessionIds();
  }

  /**
   * Appends the change and saves the mounts.
   *
   * @param touched the inodes that the mutation used and that still exist
   */
  public OwnChange finish(List<Attributes> touched) {
    touched.forEach(attributes -> change.addInodes(attributes.getInode()));
    List<Long> inodes = change.getInodesList();
    if (PrivateInodes.anyHidden(mounts.row(), sessionId, inodes)) {
      PrivateInodes.publishFor(mounts, sessionId);
    }
    Mount.Builder own = mounts.mount(sessionId);
    boolean isPrivate =
        !inodes.isEmpty() && inodes.stream().allMatch(inode -> PrivateInodes.contains(own, inode));
    VolumeChange appended =
        isPrivate ? mounts.appendPrivate(sessionId, change) : mounts.append(sessionId, change);
    mounts.save();
    return OwnChange.newBuilder()
        .setChange(appended)
        .addAllAttributes(touched)
        .setIsPrivate(isPrivate)
        .build();
  }
}
