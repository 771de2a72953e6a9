package dev.trivet.state.volumes.sharing;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.posix.DelegationRules;
import dev.trivet.proto.files.InodeRange;
import dev.trivet.proto.sharing.MountOrBuilder;
import dev.trivet.proto.sharing.Ownership;
import dev.trivet.proto.sharing.OwnershipOrBuilder;
import dev.trivet.proto.sharing.StallCause;
import dev.trivet.proto.sharing.StalledInode;
import dev.trivet.proto.sharing.VolumeMountsOrBuilder;
import dev.trivet.state.volumes.sharing.DelegationTable.Holder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which one mount gains, uses, recalls and returns inodes, while a command is applied.
 * Changes take effect with {@link MountTable#save}.
 *
 * <p>New numbers are granted at once. An existing inode is first offered in the feed, and claimed
 * when the other mounts have dropped it from their caches.
 *
 * <p>Invariants: only its owner's return or the end of that session frees an inode; a mount has an
 * {@link Ownership} exactly while it owns or has offered a number; it owns all that are recalled or
 * stalled.
 */
public final class Delegations {
  /** An owner that this many renewals in a row find without progress is not renewed. */
  public static final int MAX_LATE_RENEWALS = 30;

  private final MountTable mounts;
  private final DelegationTable table;
  private final long sessionId;

  Delegations(MountTable mounts, DelegationTable table, long sessionId) {
    this.mounts = mounts;
    this.table = table;
    this.sessionId = sessionId;
  }

  /** Whether a mount may be granted inodes now. */
  public static boolean mayOwn(VolumeMountsOrBuilder mounts, long sessionId) {
    return mounts.getIsDelegated()
        && mounts.getMountsOrBuilderList().stream()
            .allMatch(mount ->
                mount.getCanDelegate()
                    && !(mount.getSessionId() == sessionId && mount.getIsReadOnly()));
  }

  /** If false, the volume has no rows of delegations. */
  public static boolean existIn(VolumeMountsOrBuilder mounts) {
    return mounts.getMountsOrBuilderList().stream().anyMatch(MountOrBuilder::hasOwnership);
  }

  /** The failure of a call that needs a stalled inode. */
  public static TrivetException stalled(StallCause cause) {
    String noSpace = "another mount has no space for its changes of this file";
    return switch (cause) {
      case STALL_CAUSE_NO_SPACE -> ErrorCode.NO_SPACE.exception(noSpace);
      case STALL_CAUSE_QUOTA_EXCEEDED -> ErrorCode.QUOTA_EXCEEDED.exception(noSpace);
      case STALL_CAUSE_UNSPECIFIED, UNRECOGNIZED ->
          ErrorCode.INTERNAL.exception(
              "another mount has failed to store its changes of this file; see its log");
    };
  }

  /** Why an owner has reported that it cannot return an inode; null if it has not. */
  public static @Nullable StallCause stallOf(OwnershipOrBuilder owner, long inode) {
    for (StalledInode stalled : owner.getStalledList()) {
      if (stalled.getInode() == inode) {
        return stalled.getCause();
      }
    }
    return null;
  }

  public boolean owns(long inode) {
    return new Holder(sessionId, /* isOwner= */ true).equals(holder(inode));
  }

  /** Whether another mount owns an inode or has offered it, or it is private to one. */
  public boolean isForeign(long inode) {
    Holder holder = holder(inode);
    return (holder != null && holder.sessionId() != sessionId)
        || PrivateInodes.anyHidden(mounts.row(), sessionId, List.of(inode));
  }

  private @Nullable Holder holder(long inode) {
    return existIn(mounts.row()) ? table.holder(inode) : null;
  }

  /**
   * Takes an inode out of another mount's offer, or asks its owner to return it.
   *
   * @return null unless another mount owns it
   */
  public @Nullable OwnershipOrBuilder recall(long inode) {
    Holder holder = holder(inode);
    if (holder == null || holder.sessionId() == sessionId) {
      return null;
    }
    Delegations other = mounts.delegations(holder.sessionId());
    if (!holder.isOwner()) {
      table.setOffered(holder.sessionId(), inode, false);
      other.clearIfEmpty();
      return null;
    }
    Ownership.Builder owner = other.ownership();
    boolean isBeingRetried =
        stallOf(owner, inode) != null && !mounts.mount(holder.sessionId()).getIsLapsed();
    // A caller that finds the list full asks again.
    if (!isBeingRetried
        && owner.getRecalledCount() < DelegationRules.MAX_AT_ONCE
        && !owner.getRecalledList().contains(inode)) {
      owner.addRecalled(inode);
    }
    return owner;
  }

  /**
   * Called before a change or a lock that the cluster decides.
   *
   * @throws TrivetException INODE_DELEGATED if another mount owns the inode
   */
  public void requireUsable(long inode) {
    if (recall(inode) != null) {
      throw DelegationRules.delegated(inode);
    }
  }

  /** Grants numbers that were never used. Returns false if that is declined. */
  public boolean grantNew(long first, int count) {
    if (!mayOwn(mounts.row(), sessionId) || !table.hasRoom(sessionId, first, first + count)) {
      return false;
    }
    table.grant(sessionId, first, first + count);
    var _ = ownership();
    return true;
  }

  /** As {@link #grantNew}, for a reservation. The rest of the previous one is returned. */
  public boolean reserve(long first, int count) {
    Ownership.Builder previous = ownership();
    release(previous.getReservedStart(), previous.getReservedEnd());
    previous.clearReservedStart().clearReservedEnd();
    boolean isGranted = grantNew(first, count);
    if (isGranted) {
      ownership().setReservedStart(first).setReservedEnd(first + count);
    }
    afterRelease();
    return isGranted;
  }

  /** Uses up a number and all lower ones; false if it is not in the mount's reservation. */
  public boolean takeReserved(long number) {
    OwnershipOrBuilder own = mounts.mount(sessionId).getOwnershipOrBuilder();
    if (number < own.getReservedStart() || number >= own.getReservedEnd()) {
      return false;
    }
    ownership().setReservedStart(number + 1);
    return true;
  }

  /**
   * Replaces the mount's offer by those of these existing inodes that are free, and returns them.
   */
  List<Long> offer(Collection<Long> inodes) {
    var _ = table.withdrawOffer(sessionId);
    List<Long> offered = new ArrayList<>();
    // A lapsed mount cannot say which files it has open, and an offer is no reason to fence it.
    if (mayOwn(mounts.row(), sessionId) && mounts.lapsedBeside(sessionId).isEmpty()) {
      for (long inode : inodes) {
        if (table.holder(inode) == null
            && !isForeign(inode)
            && table.hasRoom(sessionId, inode, inode + 1)) {
          table.setOffered(sessionId, inode, true);
          offered.add(inode);
        }
      }
    }
    ownership().setMayClaim(true);
    clearIfEmpty();
    return offered;
  }

  /** Ends the mount's offer, and returns the inodes that it now owns. */
  public List<Long> claim() {
    List<Long> offered = table.withdrawOffer(sessionId);
    List<Long> granted =
        ownership().getMayClaim() && mayOwn(mounts.row(), sessionId) ? offered : List.of();
    granted.forEach(inode -> table.grant(sessionId, inode, inode + 1));
    clearIfEmpty();
    return granted;
  }

  /** Frees those of these numbers that the mount owns or has offered. */
  public void giveBack(List<InodeRange> ranges) {
    ranges.forEach(range -> release(range.getStart(), range.getEnd()));
    afterRelease();
  }

  /**
   * Grants existing inodes to a mount that has just stopped being alone. No other mount has used
   * them, so they need no offer. The mount must own nothing, so that there is room for them.
   */
  public void keep(List<Long> inodes) {
    for (long inode : inodes) {
      if (table.holder(inode) == null) {
        table.grant(sessionId, inode, inode + 1);
        var _ = ownership();
      }
    }
  }

  /** Frees all that the mount owns, has offered or has reserved. */
  public void giveBackAll() {
    if (mounts.mount(sessionId).hasOwnership()) {
      release(0, Long.MAX_VALUE);
      clearIfEmpty();
    }
  }

  /** The bounds are unsigned, and no inode has a number from 2^63 on. */
  private void release(long start, long end) {
    long limit = end < 0 ? Long.MAX_VALUE : end;
    if (start >= 0 && start < limit) {
      table.release(sessionId, start, limit);
    }
  }

  private void afterRelease() {
    List<Long> stillOwned = ownership().getRecalledList().stream().filter(this::owns).toList();
    ownership().clearRecalled().addAllRecalled(stillOwned);
    setStalled(ownership().getStalledList());
    clearIfEmpty();
  }

  /**
   * Records the inodes that the mount cannot return. They leave its recalls, so that they take no
   * room from those that it can serve.
   */
  public void reportStalls(List<StalledInode> stalled) {
    if (mounts.mount(sessionId).hasOwnership()) {
      noteProgress(/* isStalled= */ false);
      setStalled(stalled);
      Set<Long> numbers = new TreeSet<>(stalled.stream().map(StalledInode::getInode).toList());
      List<Long> others =
          ownership().getRecalledList().stream().filter(inode -> !numbers.contains(inode)).toList();
      ownership().clearRecalled().addAllRecalled(others);
    }
  }

  private void setStalled(List<StalledInode> stalled) {
    List<StalledInode> owned = stalled.stream().filter(each -> owns(each.getInode())).toList();
    ownership().clearStalled().addAllStalled(owned);
  }

  /** The mount has shown that it is working, so the time for its returns starts again. */
  public void noteProgress(boolean isStalled) {
    if (mounts.mount(sessionId).hasOwnership()) {
      ownership().clearLateRenewals().setIsStalled(isStalled);
    }
  }

  /**
   * False if the mount has ignored a recall for too long. It cannot be fenced at once, because it
   * relies on its lease. Renewals are counted instead of time, which also passes during an outage.
   */
  public boolean admitRenewal() {
    OwnershipOrBuilder own = mounts.mount(sessionId).getOwnershipOrBuilder();
    int late = own.getLateRenewals();
    if (own.getRecalledCount() > 0 || own.getStalledCount() > 0) {
      ownership().setLateRenewals(late + 1);
    }
    return late < MAX_LATE_RENEWALS;
  }

  /** Creates it if it is absent. */
  private Ownership.Builder ownership() {
    return mounts.mount(sessionId).getOwnershipBuilder();
  }

  private void clearIfEmpty() {
    if (!table.holdsAny(sessionId)) {
      mounts.mount(sessionId).clearOwnership();
    }
  }
}
