package dev.trivet.tree;

import static java.util.Objects.requireNonNull;

import dev.trivet.posix.Modes;
import dev.trivet.proto.files.Attributes;
import java.io.IOException;

/**
 * An empty file that a volume has while an import fills it. Every command of the import sets its
 * change time. So the next import can tell the remains of an interrupted one, which it removes,
 * from files that anything else has changed since.
 */
public final class ImportMarker {
  private static final String PATH = "./.trivet-import.unfinished";

  private ImportMarker() {}

  /** Empties and marks the volume. Returns false, and changes nothing, if it has other files. */
  public static boolean begin(FileSession session, VolumeWriter volume) throws IOException {
    Attributes marker = volume.find(PATH);
    if (marker == null ? !session.isEmpty() : hasChangedSince(session, marker)) {
      return false;
    }
    if (marker == null) {
      var _ = volume.add(new TreeEntry(PATH, TreeFile.empty(Modes.REGULAR | 0644), ""));
    }
    volume.batch.touchWithEach(requireNonNull(volume.find(PATH)).getInode());
    try (TreeWalk walk = new TreeWalk(SessionTree.root(session, /* wantsContent= */ false))) {
      for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
        if (!entry.isRoot() && !entry.path().equals(PATH)) {
          walk.skipContent();
          volume.remove(entry.path());
        }
      }
    }
    return true;
  }

  private static boolean hasChangedSince(FileSession session, Attributes marker)
      throws IOException {
    try (TreeWalk walk = new TreeWalk(SessionTree.root(session, /* wantsContent= */ false))) {
      for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
        if (entry.attributes().getChangeTimeNanos() > marker.getChangeTimeNanos()) {
          return true;
        }
      }
      return false;
    }
  }

  /** Whether a path is the marker's, which an archive of an unfinished volume has too. */
  public static boolean isAt(String path) {
    return path.equals(PATH);
  }

  public static void end(VolumeWriter volume) {
    volume.batch.touchWithEach(0);
    volume.remove(PATH);
    volume.finish();
  }
}
