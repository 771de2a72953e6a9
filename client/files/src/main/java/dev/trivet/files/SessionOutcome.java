package dev.trivet.files;

import dev.trivet.files.content.OpenFile;
import dev.trivet.proto.files.Attributes;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * What the end of a session means for the changes that it had accepted. A change counts as lost
 * unless it is known to be durable.
 *
 * @param lostFiles the inodes that have lost writes
 * @param hasOtherLosses whether anything is lost but writes of files that are still open
 * @param openFiles by inode, as programs have last seen them
 */
public record SessionOutcome(
    Set<Long> lostFiles, boolean hasOtherLosses, Map<Long, Attributes> openFiles) {

  /** Must be called after the session has ended, and before the state is closed. */
  static SessionOutcome of(MountState state) {
    synchronized (state.cache()) {
      Set<Long> lost = new HashSet<>(state.files().lostWrites().elements());
      Map<Long, Attributes> open = new HashMap<>();
      for (OpenFile file : state.files().all()) {
        if (file.handles > 0) {
          open.put(file.number(), file.inode().visibleAttributes());
        }
        if (!file.isQueued() || !state.changes().isDurable(file.sequence())) {
          lost.add(file.number());
        }
      }
      return new SessionOutcome(
          lost,
          !state.changes().isDurable(Long.MAX_VALUE) || !open.keySet().containsAll(lost),
          open);
    }
  }

  public boolean hasLosses() {
    return hasOtherLosses || !lostFiles.isEmpty();
  }
}
