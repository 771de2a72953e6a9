package dev.trivet.backup;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.localio.FileErrors;
import dev.trivet.posix.Modes;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.proto.files.Attributes;
import dev.trivet.tree.Range;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
import dev.trivet.tree.TreeTarget;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rule for files that exist to a target. A file that has the content of the backup's,
 * as after an interrupted run, is no conflict. Not thread-safe.
 */
final class RestoreTarget implements TreeTarget, AutoCloseable {
  private final TreeTarget.Browsable target;
  private final PathRestore.Existing existing;
  private final RestoreReport.Builder report;

  /** The paths whose files were compared, and found equal. */
  private final DiskMap equal = new DiskMap();

  RestoreTarget(
      TreeTarget.Browsable target, PathRestore.Existing existing, RestoreReport.Builder report) {
    this.target = target;
    this.existing = existing;
    this.report = report;
  }

  /**
   * Looks for a conflict before anything is written, unless the user has said what to do about one.
   *
   * @return whether the entries below this one need the same check
   */
  boolean check(TreeEntry entry) {
    try {
      return existing == PathRestore.Existing.FAIL && find(entry) != null;
    } catch (IOException _) {
      // The entry fails alone when it is written.
      return false;
    }
  }

  /** What has the entry's path; null if nothing has. Throws if that is in the way. */
  private @Nullable TreeFile find(TreeEntry entry) throws IOException {
    TreeFile old = target.fileAt(entry.path());
    if (old == null) {
      return null;
    }
    TreeEntry.requireSameKind(
        TreeEntry.printed(entry.path()), Modes.isDirectory(old.attributes()), entry.isDirectory());
    ByteString key =
        ByteString.copyFrom(Hashing.sha256().hashUnencodedChars(entry.path()).asBytes());
    if (existing == PathRestore.Existing.FAIL && !entry.isDirectory() && !equal.contains(key)) {
      if (!hasContentOf(old, entry.file())) {
        throw ErrorCode.ENTRY_EXISTS.exception(
            TreeEntry.printed(entry.path()) + " exists in the target");
      }
      var _ = equal.add(key);
    }
    return old;
  }

  private static boolean hasContentOf(TreeFile old, TreeFile saved) throws IOException {
    Attributes found = old.attributes();
    Attributes wanted = saved.attributes();
    if (Modes.type(found) != Modes.type(wanted) || !Modes.isRegular(wanted)) {
      return Modes.type(found) == Modes.type(wanted)
          && found.getSymlinkTarget().equals(wanted.getSymlinkTarget())
          && found.getDevice() == wanted.getDevice();
    }
    if (found.getSizeBytes() != wanted.getSizeBytes()) {
      return false;
    }
    try {
      saved.copyTo(
          new Range(0, wanted.getSizeBytes()),
          (offset, bytes) -> {
            if (!old.read(offset, bytes.size()).equals(bytes)) {
              throw ErrorCode.ENTRY_EXISTS.exception();
            }
          });
      return true;
    } catch (AccessDeniedException _) {
      return false;
    } catch (TrivetException e) {
      if (!FileErrors.OF_ONE_FILE.contains(e.code())) {
        throw e;
      }
      return false;
    }
  }

  /** Whether a file that exists stays in place of the entry. */
  boolean keeps(TreeEntry entry) throws IOException {
    return existing == PathRestore.Existing.KEEP && find(entry) != null;
  }

  /** The same target, which reports a file whose data is damaged in the repository, and goes on. */
  TreeTarget leavingOutDamage(Runnable onDamage) {
    return new TreeTarget() {
      @Override
      public long add(TreeEntry entry) throws IOException {
        try {
          return RestoreTarget.this.add(entry);
        } catch (TrivetException e) {
          if (e.code() != ErrorCode.REPOSITORY_DAMAGED) {
            throw e;
          }
          onDamage.run();
          return LEFT_OUT;
        }
      }

      @Override
      public void finish() throws IOException {
        target.finish();
      }
    };
  }

  /** As {@link TreeTarget.Browsable#addParent}. */
  void addParent(TreeEntry directory) throws IOException {
    var _ = find(directory);
    target.addParent(directory);
  }

  @Override
  public long add(TreeEntry entry) throws IOException {
    TreeFile old = find(entry);
    if (old == null || entry.isDirectory() || existing != PathRestore.Existing.KEEP) {
      return target.add(entry);
    }
    report.setKeptFiles(report.getKeptFiles() + 1);
    boolean isFirstOfSeveral = entry.attributes().getLinks() > 1 && entry.hardLink().isEmpty();
    return isFirstOfSeveral && hasContentOf(old, entry.file()) ? PRESENT : LEFT_OUT;
  }

  @Override
  public void finish() throws IOException {
    target.finish();
  }

  @Override
  public void close() {
    equal.close();
  }
}
