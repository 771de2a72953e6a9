package dev.trivet.state.volumes;

import dev.trivet.proto.log.SessionRecord;
import dev.trivet.proto.sharing.Mount;
import dev.trivet.proto.sharing.MountUpdate;
import dev.trivet.proto.sharing.VolumeMounts;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.volumes.sharing.ChangeFeeds;
import dev.trivet.state.volumes.sharing.LockTable;
import dev.trivet.state.volumes.sharing.MountTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * Fences the lapsed mounts of a shared volume that another mount waits for. Every method may change
 * the volume's {@link MountTable}, so the caller must not save one that it has read before.
 */
final class SharedCompetitors {
  private SharedCompetitors() {}

  /** A mount has just lapsed. Mounts that have stopped renewing too do not compete with it. */
  static void afterLapse(EntryContext context, SessionRecord lapsed) {
    VolumeMounts mounts = ChangeFeeds.mounts(context.rows(), lapsed.getVolumeId());
    mounts.getMountsList().stream()
        .filter(mount -> sessionOf(context, mount).getLease().getMissedChecks() == 0)
        .filter(mount -> FencingRules.mayReplace(context, sessionOf(context, mount), lapsed))
        .max(Comparator.comparingLong(Mount::getLastChange))
        .ifPresent(mount -> unblock(context, sessionOf(context, mount)));
  }

  /**
   * Fences the lapsed mounts that keep this one from joining or from finishing its changes, and
   * those that own a recalled inode.
   */
  static void unblock(EntryContext context, SessionRecord waiting) {
    MountTable mounts = new MountTable(context, waiting.getVolumeId());
    long lastChange = mounts.mount(waiting.getSessionId()).getLastChange();
    for (Mount lapsed : mounts.lapsedBeside(waiting.getSessionId())) {
      SessionRecord session = sessionOf(context, lapsed);
      if (lapsed.getOwnership().getRecalledCount() > 0 && !session.getLease().getIsInGrace()) {
        // Read access is enough, because a reader has no other way to these files.
        SessionCommands.expire(context, lapsed.getSessionId());
        continue;
      }
      boolean isAlone = mounts.isAlone(lapsed.getSessionId());
      if (!(isAlone
          ? FencingRules.mayReplace(context, waiting, session)
          : FencingRules.mayFence(context, waiting, session))) {
        continue;
      }
      boolean fillsBacklog =
          mounts.isBacklogFull() && lapsed.getAcknowledged() == mounts.row().getTrimmed();
      if (fillsBacklog || isAlone) {
        SessionCommands.expire(context, lapsed.getSessionId());
      } else if (!lapsed.getIsBypassed() && lapsed.getAcknowledged() < lastChange) {
        stopWaitingFor(context, session);
      }
    }
  }

  /** A new process starts with empty caches and reads the feed, so it can still resume a mount. */
  private static void stopWaitingFor(EntryContext context, SessionRecord lapsed) {
    if (lapsed.getLease().getIsResumable() && !lapsed.getIsEnding()) {
      SessionLeases.bypass(context, lapsed);
    } else {
      SessionCommands.expire(context, lapsed.getSessionId());
    }
  }

  /**
   * A fenced mount keeps its delegations and locks until its journal is closed. Changes of other
   * files need not wait for that.
   */
  static void whileEnding(EntryContext context, SessionRecord ending) {
    MountTable mounts = new MountTable(context, ending.getVolumeId());
    long id = ending.getSessionId();
    if (ending.getIsShared() && !ending.getIsEnding() && mounts.mount(id).getCanDelegate()) {
      mounts.setLapsed(id, /* isLapsed= */ true, /* isBypassed= */ true);
      mounts.save();
    }
  }

  /**
   * Ends the lapsed mounts whose locks conflict with those that an update asks for or tests, or are
   * unknown. Returns false if the update must wait for the locks of a mount that remains.
   */
  static boolean beforeLocking(EntryContext context, SessionRecord waiting, MountUpdate update) {
    long volume = waiting.getVolumeId();
    MountTable mounts = new MountTable(context, volume);
    List<Long> awaited = mounts.lockEpochs().awaitedBy(update);
    List<Long> holders = new ArrayList<>(awaited);
    for (Mount lapsed : mounts.lapsedBeside(waiting.getSessionId())) {
      if (!lapsed.getHasStaleLocks()
          && LockTable.conflicts(context, volume, lapsed.getSessionId(), update.getLocks())) {
        holders.add(lapsed.getSessionId());
      }
    }
    if (!holders.isEmpty()) {
      endLapsed(context, waiting, holders);
    }
    return awaited.isEmpty()
        || new MountTable(context, volume).lockEpochs().awaitedBy(update).isEmpty();
  }

  /** Ends those of these mounts that have lapsed, because they keep another from a lock. */
  static void endLapsed(EntryContext context, SessionRecord waiting, List<Long> holders) {
    DelegationOperations.requireFew(holders.size(), "holders of locks can be named");
    MountTable mounts = new MountTable(context, waiting.getVolumeId());
    for (Mount lapsed : mounts.lapsedBeside(waiting.getSessionId())) {
      if (holders.contains(lapsed.getSessionId())
          && FencingRules.mayFence(context, waiting, sessionOf(context, lapsed))) {
        SessionCommands.expire(context, lapsed.getSessionId());
      }
    }
  }

  private static SessionRecord sessionOf(EntryContext context, Mount mount) {
    return Objects.requireNonNull(
        VolumeQueries.session(context.rows(), mount.getSessionId()), "a mount has no session");
  }
}
