package dev.trivet.files.sharing;

import dev.trivet.files.feed.ChangeFollower;
import dev.trivet.files.threads.LockOrder;
import dev.trivet.files.threads.LockRank;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.sharing.VolumeChange;
import java.util.List;

/**
 * Applies the feed to all that caches the volume. Each layer is updated before those that are
 * filled from it.
 */
record Invalidation(
    Parts parts,
    Acknowledger acknowledger,
    Grants grants,
    UnwrittenFiles unwritten,
    FrontEnd frontEnd)
    implements ChangeFollower.Listener {
  @Override
  public void changed(VolumeChange change) {
    change
        .getOrphansList()
        .forEach(inode -> parts.changes().orphans().add(inode, change.getPosition()));
    parts.cache().apply(change);
    parts.changes().replacedNames().observe(change.getNamesList());
    grants.observe(change);
    parts.leases().observe(change);
    if (!change.getIsOwn()) {
      changedByOther(change);
    }
    unwritten.observe(change);
  }

  private void changedByOther(VolumeChange change) {
    parts.leases().revoke(change);
    assert LockOrder.mayTake(LockRank.FRONT_END);
    frontEnd.changed(change);
    long position = change.getPosition();
    if (!frontEnd.hasDropped(position)) {
      parts.leases().await(position, () -> frontEnd.hasDropped(position));
    }
    // The cache has dropped the offered inodes, so any later use reads them, which ends the offer.
    List<Long> used = change.getOfferedList().stream().filter(this::isInUse).toList();
    if (!used.isEmpty()) {
      acknowledger.decline(position, used);
    }
  }

  private boolean isInUse(long inode) {
    return parts.files().find(inode) != null
        || parts.locks().isInUse(inode)
        || parts.leases().hasNameIn(inode)
        || frontEnd.isInUse(inode);
  }

  @Override
  public void refreshed(Attributes stored, long position) {
    parts.cache().refresh(stored, position);
  }
}
