package dev.trivet.state.volumes.sharing;

import static java.util.stream.Collectors.toSet;

import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.files.MakeNode;
import dev.trivet.proto.files.Operation;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.OwnChange;
import dev.trivet.proto.sharing.VolumeChange;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Collects what one mutation of a shared volume changes, and appends it to the volume's feed. It
 * checks each inode against the delegations, and leaves out the operations of an owner.
 */
public final class ChangeRecorder {
  private final MountTable mounts;
  private final long sessionId;
  private final VolumeChange.Builder change = VolumeChange.newBuilder();
  private final Delegations delegations;

  /** The inodes of the operations that enter the feed. */
  private final Set<Long> used = new TreeSet<>();

  private Operation operation = Operation.getDefaultInstance();
  private boolean hasOffered;

  public ChangeRecorder(MountTable mounts, long sessionId) {
    this.mounts = mounts;
    this.sessionId = sessionId;
    this.delegations = mounts.delegations(sessionId);
  }

  public Delegations delegations() {
    return delegations;
  }

  /** Starts the next operation. */
  public void begin(Operation next) {
    operation = next;
    delegations.noteProgress(/* isStalled= */ false);
  }

  /** Whether the mount has decided the current operation, as the owner of its inodes. */
  public boolean isDelegated() {
    return operation.getIsDelegated();
  }

  /**
   * Must be called before the current operation reads or changes an inode.
   *
   * @throws dev.trivet.errors.TrivetException unless the operation may do so
   */
  public void use(long inode) {
    if (operation.hasRelease()) {
      // It uses a file only after all mounts have released it.
      return;
    }
    if (isDelegated()) {
      if (!delegations.owns(inode)) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "the mount does not own inode " + Long.toUnsignedString(inode));
      }
    } else if (used.add(inode)) {
      delegations.requireUsable(inode);
    }
  }

  /** Announces an offer of those of these existing inodes that are free, and returns them. */
  public List<Long> offer(Collection<Long> inodes) {
    if (hasOffered) {
      throw ErrorCode.INVALID_ARGUMENT.exception("a command has at most one offer");
    }
    hasOffered = true;
    List<Long> offered = delegations.offer(inodes);
    change.addAllOffered(offered);
    return offered;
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
        .filter(each -> !each.getIsDelegated())
        .mapToLong(ChangeRecorder::writtenInode)
        .filter(inode -> inode != 0)
        .distinct()
        .forEach(change::addWritten);
  }

  /** Marks the new names of regular files among these inodes. Only from feature level 9 on. */
  public void recordTypes(List<Attributes> existing) {
    if (change.getNamesCount() == 0) {
      return;
    }
    Set<Long> files =
        existing.stream().filter(Modes::isRegular).map(Attributes::getInode).collect(toSet());
    change
        .getNamesBuilderList()
        .forEach(name -> name.setIsRegularFile(files.contains(name.getInode())));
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
   * @param existing the inodes that the mutation used and that still exist
   * @return null if nothing has entered the feed
   */
  public @Nullable OwnChange finish(List<Attributes> existing) {
    List<Attributes> touched =
        existing.stream().filter(each -> used.contains(each.getInode())).toList();
    touched.forEach(attributes -> change.addInodes(attributes.getInode()));
    Set<Long> unlisted = new TreeSet<>(change.getOfferedList());
    // A later operation of the owner may have removed an inode that the change names.
    unlisted.addAll(used);
    change.getInodesList().forEach(unlisted::remove);
    Mount.Builder own = mounts.mount(sessionId);
    if (own.getCanDelegate()) {
      change.addAllInodes(unlisted);
    }
    if (own.getCanDelegate() && change.getInodesCount() == 0) {
      mounts.saveQuietly();
      return null;
    }
    List<Long> inodes = change.getInodesList();
    if (PrivateInodes.anyHidden(mounts.row(), sessionId, inodes)) {
      PrivateInodes.publishFor(mounts, sessionId);
    }
    boolean isPrivate =
        !inodes.isEmpty()
            && inodes.stream()
                .allMatch(inode -> PrivateInodes.contains(own, inode) || delegations.owns(inode));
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
