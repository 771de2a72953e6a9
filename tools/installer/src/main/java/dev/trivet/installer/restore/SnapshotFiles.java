package dev.trivet.installer.restore;

import java.util.List;

/** The files in snapshots, as far as a restore of some paths needs them. */
public interface SnapshotFiles {
  /** Throws unless the snapshot, as {@code VOLUME@NAME}, has all paths. */
  void require(String snapshot, List<String> paths);

  /** As {@link Backups#restorePaths}. */
  void restore(String snapshot, List<String> paths, String target);
}
