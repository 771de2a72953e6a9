package dev.trivet.installer.restore;

import dev.trivet.client.TrivetClient;
import dev.trivet.proto.definitions.SavedSwarm;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** A backup repository, as far as a restore under a service needs it. */
public interface Backups {
  /**
   * What a backup holds.
   *
   * @param volumeBytes the size of each volume
   * @param leftOut the volumes whose options kept them out of it
   */
  record Content(
      String id,
      Instant time,
      Map<String, Long> volumeBytes,
      Set<String> leftOut,
      SavedSwarm swarm) {}

  /**
   * Returns a backup that has the needed volumes intact.
   *
   * @param text an ID, "latest" or a time, as the user gave it
   * @param what completes "backup ID has no ..."
   */
  Content choose(String text, String what, Function<Content, List<String>> needed);

  /** The same for some paths of one volume. */
  Content chooseWithPaths(String text, String volume, List<String> paths);

  /**
   * Whether a backup that is newer than one time, and not newer than the other, has the volumes.
   */
  boolean hasAny(Instant after, Instant limit, Function<Content, List<String>> needed);

  /** The new volume appears only once it is complete. */
  void restoreVolume(TrivetClient client, String id, String volume, String newName);

  /**
   * Replaces the files that exist in the target, and leaves all others. It may be mounted if it is
   * shared.
   */
  void restorePaths(
      TrivetClient client, String id, String volume, List<String> paths, String target);
}
