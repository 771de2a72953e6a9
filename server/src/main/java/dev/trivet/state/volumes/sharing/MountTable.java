package dev.trivet.state.volumes.sharing;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountOrBuilder;
import dev.trivet.proto.sharing.VolumeChange;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.state.entry.Change;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Table;
import java.util.List;

/**
 * The mounts of one shared volume and its feed of changes, while a command is applied. Changes take
 * effect with {@link #save}.
 *
 * <p>Invariants: the mounts are the volume's sessions; {@code trimmed <= acknowledged <= position}
 * for each; the feed has a row for each position after {@code trimmed}.
 */
public final class MountTable {
  public static final int MAX_MOUNTS = 256;

  /** Mutations wait while this many changes are unacknowledged. Bounds each trim. */
  public static final int MAX_BACKLOG = 4096;

  /** A mount that is found behind by more renewals in a row is not renewed. */
  private static final int MAX_LATE_RENEWALS = 2;

  /** The same for a mount with a lease, which renews every second. */
  private static final int MAX_LATE_LEASE_RENEWALS = 20;

  private final EntryContext context;
  private final long volume;
  private final VolumeMounts stored;
  private final VolumeMounts.Builder row;
  private final DelegationTable delegations;

  public MountTable(EntryContext context, long volume) {
    this.context = context;
    this.volume = volume;
    this.stored = ChangeFeeds.mounts(context.rows(), volume);
    this.row = stored.toBuilder();
    this.delegations = new DelegationTable(context.rows(), volume);
  }

  public VolumeMounts.Builder row() {
    return row;
  }

  long timeMillis() {
    return context.timeMillis();
  }

  public List<Long> sessionIds() {
    return row.getMountsOrBuilderList().stream().map(MountOrBuilder::getSessionId).toList();
  }

  public Mount.Builder mount(long sessionId) {
    return row.getMountsBuilder(sessionIds().indexOf(sessionId));
  }

  /** A new mount has nothing cached, so it need not see earlier changes. */
  public void add(long sessionId) {
    row.addMountsBuilder().setSessionId(sessionId).setAcknowledged(row.getPosition());
  }

  public Delegations delegations(long sessionId) {
    return new Delegations(this, delegations, sessionId);
  }

  public LockEpochs lockEpochs() {
    return new LockEpochs(context, volume, this);
  }

  /**
   * Records that a mount has seen the changes up to a position.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if there is no such change
   */
  public void acknowledge(long sessionId, long position) {
    if (Long.compareUnsigned(position, row.getPosition()) > 0) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "there is no change " + Long.toUnsignedString(position) + " yet");
    }
    Mount.Builder mount = mount(sessionId);
    mount.setAcknowledged(Math.max(mount.getAcknowledged(), position));
  }

  /** Records what a mount's opening or renewal says about its process. */
  public void setCanDelegate(SessionRecord session, boolean canDelegate) {
    mount(session.getSessionId())
        .setCanDelegate(canDelegate)
        .setIsReadOnly(canDelegate && session.getIsReadOnly());
  }

  /** Lets the claims of all current offers fail, because a mount may not have declined them. */
  public void voidOffers() {
    row.getMountsBuilderList().stream()
        .filter(Mount.Builder::hasOwnership)
        .forEach(mount -> mount.getOwnershipBuilder().clearMayClaim());
  }

  /** Takes a mount off the volume, with its locks and delegations. */
  public void remove(long sessionId) {
    delegations(sessionId).giveBackAll();
    new LockQueue(this).leaveAll(sessionId);
    if (mount(sessionId).getLockedFiles() > 0) {
      LockTable.dropAll(context, volume, sessionId);
    }
    if (mayHoldLocks(mount(sessionId))) {
      row.setUnlocks(row.getUnlocks() + 1);
    }
    row.removeMounts(sessionIds().indexOf(sessionId));
    if (row.getAloneSessionId() == sessionId) {
      row.clearAloneSessionId();
    }
    lockEpochs().choose();
  }

  private boolean mayHoldLocks(Mount.Builder mount) {
    return mount.getLockedFiles() > 0 || row.getLocksInMemory();
  }

  /** Mounts that wait for a lock then ask again, which makes them competitors of its holder. */
  public void setLapsed(long sessionId, boolean isLapsed, boolean isBypassed) {
    Mount.Builder mount = mount(sessionId).setIsLapsed(isLapsed).setIsBypassed(isBypassed);
    voidOffers();
    if (isLapsed && mayHoldLocks(mount)) {
      row.setUnlocks(row.getUnlocks() + 1);
    }
  }

  /** The other mounts whose leases have run out. */
  public List<Mount> lapsedBeside(long sessionId) {
    return row.getMountsList().stream()
        .filter(mount -> mount.getIsLapsed() && mount.getSessionId() != sessionId)
        .toList();
  }

  public boolean isAlone(long sessionId) {
    return row.getAloneSessionId() == sessionId;
  }

  /** Rejects a mount that has joined while another one has not given up being alone. */
  public void requireNoOtherAlone(long sessionId) {
    if (row.getAloneSessionId() != 0 && !isAlone(sessionId)) {
      throw ErrorCode.VOLUME_IN_USE.exception("another mount has not shared the volume yet");
    }
  }

  public boolean isBacklogFull() {
    return row.getPosition() - row.getTrimmed() >= MAX_BACKLOG;
  }

  /**
   * Writers wait for every mount's acknowledgement, so one that sends none must lose its session.
   * Returns false if the session must not be extended now.
   */
  public boolean admitRenewal(long sessionId) {
    return admitRenewal(sessionId, MAX_LATE_RENEWALS);
  }

  /** As {@link #admitRenewal(long)}, for a mount with a lease. */
  public boolean admitLeaseRenewal(long sessionId) {
    return admitRenewal(sessionId, MAX_LATE_LEASE_RENEWALS);
  }

  private boolean admitRenewal(long sessionId, int maxLateRenewals) {
    Mount.Builder mount = mount(sessionId);
    if (mount.getAcknowledged() >= mount.getDuePosition()) {
      mount.setDuePosition(row.getPosition()).clearLateRenewals();
    } else if (mount.getLateRenewals() < maxLateRenewals) {
      mount.setLateRenewals(mount.getLateRenewals() + 1);
    } else {
      return false;
    }
    return true;
  }

  /** Appends a change to the feed, and returns it as its own mount sees it. */
  public VolumeChange append(long sessionId, VolumeChange.Builder change) {
    VolumeChange appended = appendPrivate(sessionId, change);
    mount(sessionId).setLastChange(appended.getPosition());
    return appended;
  }

  /** As {@link #append}, for a change whose acknowledgement its mount does not wait for. */
  VolumeChange appendPrivate(long sessionId, VolumeChange.Builder change) {
    long position = row.getPosition() + 1;
    row.setPosition(position);

    byte[] stored = change.setPosition(position).setSessionId(sessionId).build().toByteArray();
    context.rows().put(Table.VOLUME_CHANGE, SharingRows.pair(volume, position), stored);
    return change.clearSessionId().setIsOwn(true).build();
  }

  /** As {@link #save}, but does not wake the mounts' polls if nothing has changed for them. */
  void saveQuietly() {
    if (row.build().equals(stored)) {
      delegations.save(context);
    } else {
      save();
    }
  }

  /** Writes the row, and deletes the changes that every mount has acknowledged. */
  public void save() {
    delegations.save(context);
    long acknowledged =
        row.getMountsList().stream()
            .mapToLong(Mount::getAcknowledged)
            .min()
            .orElse(row.getPosition());
    for (long position = row.getTrimmed() + 1; position <= acknowledged; position++) {
      context.rows().delete(Table.VOLUME_CHANGE, SharingRows.pair(volume, position));
    }
    row.setTrimmed(acknowledged);
    if (row.getMountsCount() == 0) {
      context.rows().delete(Table.VOLUME_MOUNTS, SharingRows.number(volume));
    } else {
      context
          .rows()
          .put(Table.VOLUME_MOUNTS, SharingRows.number(volume), row.build().toByteArray());
    }
    context.tell(new Change.MountsChanged(volume));
  }
}
