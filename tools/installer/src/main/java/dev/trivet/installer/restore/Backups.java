package dev.trivet.installer.restore;

import dev.trivet.client.TrivetClient;
import java.util.List;

/** A backup repository, as far as a restore under a service needs it. */
public interface Backups {
  /**
   * Returns the full ID of a backup that has these volumes intact.
   *
   * @param id as the user gave it, or "latest"
   * @param paths if there are any, the backup needs only these, of the one volume
   */
  String choose(String id, List<String> volumes, List<String> paths);

  /** The new volume appears only once it is complete. */
  void restoreVolume(TrivetClient client, String id, String volume, String newName);

  /** Replaces the files that exist, and leaves all others. */
  void restorePaths(TrivetClient client, String id, String volume, List<String> paths);
}
