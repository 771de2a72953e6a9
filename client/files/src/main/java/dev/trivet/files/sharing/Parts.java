package dev.trivet.files.sharing;

import dev.trivet.files.cache.MetadataCache;
import dev.trivet.files.changes.Changes;
import dev.trivet.files.changes.Ownership;
import dev.trivet.files.content.OpenFiles;
import dev.trivet.files.content.VolumeSpace;
import dev.trivet.files.feed.ChangeFollower;
import dev.trivet.files.feed.MountUpdater;
import dev.trivet.files.locks.FileLocks;
import dev.trivet.files.session.Cluster;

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
