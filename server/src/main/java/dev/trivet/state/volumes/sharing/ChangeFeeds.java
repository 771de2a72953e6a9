package dev.trivet.state.volumes.sharing;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.ChangeFeed;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountStatus;
import dev.trivet.proto.sharing.VolumeChange;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;

/** Reads the mounts and the feed of a shared volume. */
public final class ChangeFeeds {
  /** A page of the feed ends with the change that exceeds this. */
  private static final int FULL_PAGE_BYTES = 512 << 10;

  private ChangeFeeds() {}

  /**
   * The changes after a position and the status of a session's mount, without the log index.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT if the session is not shared
   */
  public static ChangeFeed.Builder feed(Rows rows, SessionRecord session, long after) {
    requireShared(session);
    VolumeMounts mounts = mounts(rows, session.getVolumeId());
    return changes(rows, session, mounts, after).setStatus(status(mounts, session.getSessionId()));
  }

  /** As {@link #feed}, without the status. */
  public static ChangeFeed.Builder changes(
      Rows rows, SessionRecord session, VolumeMounts mounts, long after) {
    ChangeFeed.Builder feed = ChangeFeed.newBuilder().setPosition(mounts.getPosition());
    long position = Math.max(after, mounts.getTrimmed());
    for (int bytes = 0; position < mounts.getPosition() && bytes < FULL_PAGE_BYTES; ) {
      position++;
      byte[] key = SharingRows.pair(session.getVolumeId(), position);
      VolumeChange change = SharingRows.find(rows, Table.VOLUME_CHANGE, key, VolumeChange.parser());
      if (change == null) {
        throw new IllegalStateException(
            "volume " + session.getVolume() + " lacks change " + position);
      }
      boolean isOwn = change.getSessionId() == session.getSessionId();
      feed.addChanges(change.toBuilder().clearSessionId().setIsOwn(isOwn));
      bytes += change.getSerializedSize();
    }
    return feed;
  }

  public static MountStatus status(VolumeMounts mounts, long sessionId) {
    MountStatus.Builder status = MountStatus.newBuilder();
    long seen = mounts.getPosition();
    for (Mount mount : mounts.getMountsList()) {
      if (mount.getIsBypassed()) {
        continue;
      }
      boolean isOwn = mount.getSessionId() == sessionId;
      if (isOwn && mount.getCanDelegate()) {
        status
            .setIsDelegated(mounts.getIsDelegated())
            .setMayOwn(Delegations.mayOwn(mounts, sessionId))
            .addAllRecalled(mount.getOwnership().getRecalledList());
      }
      seen = Math.min(seen, isOwn ? mount.getLastChange() : mount.getAcknowledged());
    }
    long alone = mounts.getAloneSessionId();
    return status
        .setMountCount(mounts.getMountsCount())
        .setIsAlone(alone == sessionId)
        .setIsOtherAlone(alone != 0 && alone != sessionId)
        .setSeenByOthers(seen)
        .setUnlocks(mounts.getUnlocks())
        .build();
  }

  public static void requireShared(SessionRecord session) {
    if (!session.getIsShared()) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the session does not share its volume");
    }
  }

  public static VolumeMounts mounts(Rows rows, long volume) {
    VolumeMounts found =
        SharingRows.find(
            rows, Table.VOLUME_MOUNTS, SharingRows.number(volume), VolumeMounts.parser());
    return found == null ? VolumeMounts.getDefaultInstance() : found;
  }
}
