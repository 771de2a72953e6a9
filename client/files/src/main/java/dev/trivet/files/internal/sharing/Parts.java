package dev.trivet.files.internal.sharing;

import dev.trivet.files.internal.changes.Changes;
import dev.trivet.files.internal.changes.Ownership;
import dev.trivet.files.internal.content.OpenFiles;
import dev.trivet.files.internal.content.VolumeSpace;
import dev.trivet.files.internal.feed.ChangeFollower;
import dev.trivet.files.internal.feed.MountUpdater;
import dev.trivet.files.internal.locks.FileLocks;
import dev.trivet.files.internal.session.Cluster;
import dev.trivet.mount.cache.MetadataCache;

/** The parts of the file system that sharing acts on. */
record Parts(
    MetadataCache cache,
    Changes changes,
    OpenFiles files,
    VolumeSpace space,
    MountUpdater updates,
    FileLocks locks,
    EntryLeases leases) {
  Cluster cluster() {
    return changes.store().cluster();
  }

  ChangeFollower follower() {
    return changes.store().follower();
  }

  Ownership ownership() {
    return changes.ownership();
  }
}
