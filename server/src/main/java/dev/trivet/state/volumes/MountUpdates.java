package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.MountUpdateResult;
import dev.trivet.proto.sharing.ReturnState;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.state.volumes.sharing.Delegations;
import dev.trivet.state.volumes.sharing.LockTable;
import dev.trivet.state.volumes.sharing.MountTable;
import dev.trivet.state.volumes.sharing.PrivateInodes;
import java.util.List;

/**
 * Applies the updates that a mount of a shared volume reports: the changes that it has seen, the
 * unlinked files that it no longer needs, its locks, the inodes that it recalls or cannot return,
 * and whether it works alone. Commands are idempotent.
 */
public final class MountUpdates {
  private MountUpdates() {}

  public static Outcome apply(EntryContext context, MountUpdate command) {
    context.savepoint();
    try {
      SessionRecord session = SessionCommands.requireLive(context, command.getSessionId());
      ChangeFeeds.requireShared(session);
      if (command.getLockHoldersCount() > 0) {
        SharedCompetitors.endLapsed(context, session, command.getLockHoldersList());
      }
      if (command.hasLocks() && !SharedCompetitors.beforeLocking(context, session, command)) {
        return EntryContext.reject(
            ErrorCode.TOO_MANY_REQUESTS, "another mount has not stored its locks yet");
      }
      MountTable mounts = new MountTable(context, session.getVolumeId());
      mounts.acknowledge(session.getSessionId(), command.getAcknowledged());
      updateDelegations(mounts.delegations(session.getSessionId()), command);
      if (command.getLockWaitEnded() != 0) {
        LockTable.endWait(mounts, session.getSessionId(), command.getLockWaitEnded());
      }
      if (command.getPublish()) {
        PrivateInodes.publishFor(mounts, session.getSessionId());
      }
      MountUpdateResult result =
          command.getRequestCase() == MountUpdate.RequestCase.REQUEST_NOT_SET
              ? MountUpdateResult.getDefaultInstance()
              : decideOnce(context, session, mounts, command);
      release(context, session, command.getReleasedList());
      if (command.getMappedConflictInode() != 0 && !session.getIsReadOnly()) {
        recordConflict(context, session, command.getMappedConflictInode());
      }
      mounts.save();
      if (command.getRecallCount() > 0) {
        SharedCompetitors.unblock(context, session);
      }
      return Outcome.newBuilder().setMountUpdate(result).build();
    } catch (TrivetException rejection) {
      context.rollback();
      return DelegationOperations.reject(context, command.getSessionId(), rejection);
    }
  }

  private static void updateDelegations(Delegations delegations, MountUpdate command) {
    DelegationOperations.requireFew(command.getRecallCount(), "inodes can be recalled");
    command.getRecallList().forEach(delegations::recall);
    if (command.getReturnState() == ReturnState.RETURN_STATE_STALLED) {
      delegations.noteProgress(/* isStalled= */ true);
    }
    if (command.hasStalls()) {
      DelegationOperations.requireFew(
          command.getStalls().getInodesCount(), "inodes can be stalled");
      delegations.reportStalls(command.getStalls().getInodesList());
    }
  }

  private static void recordConflict(EntryContext context, SessionRecord session, long inode) {
    VolumeRecord.Builder volume = VolumeQueries.volumeOf(context.rows(), session).toBuilder();
    volume.getMappedConflictBuilder().setInode(inode).setReportedMillis(context.timeMillis());
    var _ = VolumeCommands.write(context, volume.build());
  }

  private static void release(EntryContext context, SessionRecord session, List<Long> orphans) {
    if (orphans.size() > Mutations.MAX_OPERATIONS) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "at most " + Mutations.MAX_OPERATIONS + " files can be released at once");
    }
    if (!orphans.isEmpty()) {
      VolumeWriter volume =
          new VolumeWriter(context, VolumeQueries.volumeOf(context.rows(), session));
      volume.actFor(session.getSessionId(), null);
      orphans.forEach(volume::release);
      volume.finish();
    }
  }

  private static MountUpdateResult decideOnce(
      EntryContext context, SessionRecord session, MountTable mounts, MountUpdate command) {
    Mount.Builder mount = mounts.mount(session.getSessionId());
    if (command.getSequence() <= 0 || command.getSequence() < mount.getLastSequence()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "update "
              + command.getSequence()
              + " does not follow the mount's last, "
              + mount.getLastSequence());
    }
    if (command.getSequence() > mount.getLastSequence()) {
      MountUpdateResult.Builder result = MountUpdateResult.newBuilder();
      if ((command.hasLocks() || command.hasLocksStored())
          && mounts.lockEpochs().isStale(command)) {
        result.setIsStale(true);
        // An older process does not know that field, and must not take the result for a grant.
        command.getLocks().getRangesList().stream().findFirst().ifPresent(result::setConflict);
      } else if (command.hasLocks()) {
        LockTable.update(context, session, mounts, mounts.lockEpochs().locksOf(command), result);
      } else if (command.hasLocksStored()) {
        mounts.lockEpochs().stored(session.getSessionId());
      } else if (command.hasReturned()) {
        Delegations delegations = mounts.delegations(session.getSessionId());
        DelegationOperations.giveBack(delegations, command.getReturned());
        delegations.noteProgress(/* isStalled= */ false);
      } else {
        requireKeepable(context, session, mounts, command);
        setAlone(context, session, mounts, command.getAlone());
        mounts.delegations(session.getSessionId()).keep(command.getKeptList());
      }
      result
          .setPosition(mounts.row().getPosition())
          .setUnlocks(mounts.row().getUnlocks())
          .setIsAlone(mounts.isAlone(session.getSessionId()));
      mount.setLastSequence(command.getSequence()).setLastResult(result);
    }
    return mount.getLastResult();
  }

  private static void requireKeepable(
      EntryContext context, SessionRecord session, MountTable mounts, MountUpdate command) {
    if (command.getKeptCount() == 0) {
      return;
    }
    DelegationOperations.requireFew(command.getKeptCount(), "inodes can be kept");
    long id = session.getSessionId();
    if (command.getAlone() || !mounts.isAlone(id) || !mounts.mount(id).getCanDelegate()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "only a mount that can delegate and stops being alone can keep inodes");
    }
    long end = VolumeQueries.volumeOf(context.rows(), session).getNextInode();
    for (long inode : command.getKeptList()) {
      if (inode <= 0 || inode >= end) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "there is no inode " + Long.toUnsignedString(inode) + " yet");
      }
    }
  }

  private static void setAlone(
      EntryContext context, SessionRecord session, MountTable mounts, boolean wantsAlone) {
    long id = session.getSessionId();
    Mount.Builder mount = mounts.mount(id);
    // A process that resumes the mount sends this too, and may be of a version without them.
    PrivateInodes.publish(mount);
    if (!wantsAlone && !mount.getCanReportLocks()) {
      mounts.lockEpochs().stored(id);
    }
    if (!wantsAlone && mounts.isAlone(id)) {
      mounts.row().clearAloneSessionId();
    } else if (wantsAlone
        && mounts.row().getMountsCount() == 1
        && !session.getIsReadOnly()
        && mount.getAcknowledged() == mounts.row().getPosition()) {
      mounts.row().setAloneSessionId(id);
      if (mount.getLockedFiles() > 0) {
        LockTable.dropAll(context, session.getVolumeId(), id);
        mount.clearLockedFiles();
      }
    }
    if (!wantsAlone || mounts.isAlone(id)) {
      mounts.delegations(id).giveBackAll();
      mounts.voidOffers();
    }
  }
}
