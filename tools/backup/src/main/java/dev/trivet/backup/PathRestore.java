package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.Repository;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.FileErrors;
import dev.trivet.localio.PathCalls;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.tree.CopyListener;
import dev.trivet.tree.DirectoryWriter;
import dev.trivet.tree.Keeps;
import dev.trivet.tree.PrintedNames;
import dev.trivet.tree.TargetVolume;
import dev.trivet.tree.TolerantTarget;
import dev.trivet.tree.TreeCopy;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
import dev.trivet.tree.TreeSource;
import dev.trivet.tree.TreeTarget;
import dev.trivet.tree.TreeWalk;
import dev.trivet.tree.VolumeWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Restores files and directories of a backup's volume to the same paths in a volume or below a
 * local directory. Unless there is a rule for files that exist, a first walk looks for conflicts,
 * so that nothing is written if there is one. A file that the backup lacks anything of is left out,
 * and named in the report. Symbolic links are followed neither in the backup nor in the target. Not
 * thread-safe.
 */
public final class PathRestore implements AutoCloseable {
  /** What to do if a file to restore exists, and differs. Directories are merged in any case. */
  public enum Existing {
    FAIL,
    KEEP,
    REPLACE
  }

  private final Repository repository;
  private final String volumeName;
  private final Set<List<String>> paths = new LinkedHashSet<>();
  private final Existing existing;
  private Predicate<String> isExcluded = _ -> false;
  private final BackupFiles files;

  /**
   * @param paths from the volume's root, with or without a leading slash or "VOLUME:/". If there is
   *     none, all files are restored, but an existing target keeps its own attributes
   * @throws TrivetException INVALID_ARGUMENT for a path that is empty or has ".."
   */
  public PathRestore(Repository repository, String volume, List<String> paths, Existing existing) {
    this.repository = repository;
    this.volumeName = volume;
    paths.forEach(path -> this.paths.add(namesOf(path, volume)));
    this.existing = existing;
    this.files = new BackupFiles(repository);
  }

  /** Leaves paths out, as {@link TreeSource#without} does. */
  public PathRestore without(Predicate<String> excluded) {
    isExcluded = excluded;
    return this;
  }

  private static List<String> namesOf(String argument, String volume) {
    // A list of paths may have CRLF line ends.
    String text = argument.replaceFirst("[\r\n]+$", "");
    String path = text.startsWith(volume + ":/") ? text.substring(volume.length() + 1) : text;
    List<String> names = new ArrayList<>(List.of(path.split("/", -1)));
    if (path.isEmpty() || names.contains("..")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--path must be a path from the volume's root, without '..'; got '%s'"
              .formatted(LostData.printable(text)));
    }
    names.removeIf(name -> name.isEmpty() || name.equals("."));
    return names;
  }

  /** Whether the volume's root has any name that is readable. */
  boolean hasFiles(BackupSummary backup) {
    try (SavedVolume volume = volumeOf(backup)) {
      return volume.hasNames();
    }
  }

  /**
   * Why a backup cannot supply all paths; null if it can. A directory may still have lost files.
   */
  public @Nullable TrivetException problemWith(BackupSummary backup) {
    try (SavedVolume volume = volumeOf(backup)) {
      var _ = select(backup, volume);
      return null;
    } catch (TrivetException e) {
      return switch (e.code()) {
        case VOLUME_NOT_FOUND, NO_ENTRY, NOT_A_DIRECTORY, DATA_LOST, RESTORE_REFUSED -> e;
        default -> throw e;
      };
    }
  }

  /** Whether the paths, which the backup must have, may hold anything but directories. */
  public boolean hasFilesIn(BackupSummary backup) {
    try (SavedVolume volume = volumeOf(backup);
        TreeWalk walk =
            new TreeWalk(
                files.tree(volume, select(backup, volume)).root(/* wantsContent= */ false))) {
      for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
        if (!entry.isDirectory()) {
          return true;
        }
      }
      return volume.mayLackNames();
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private SavedVolume volumeOf(BackupSummary backup) {
    return files.volume(backup, volumeName);
  }

  /** The directories of which only some names are wanted, by inode. */
  private Map<Long, Set<ByteString>> select(BackupSummary backup, SavedVolume volume) {
    String source = BackupFiles.describe(backup, volumeName);
    volume.requireOneState(source);
    Map<Long, Set<ByteString>> only = new HashMap<>();
    for (List<String> path : paths) {
      // A path below another one must not narrow it.
      boolean narrows =
          IntStream.range(0, path.size()).noneMatch(end -> paths.contains(path.subList(0, end)));
      SavedFile file = volume.root();
      for (String text : path) {
        if (!file.isDirectory()) {
          throw ErrorCode.NOT_A_DIRECTORY.exception(
              "%s of %s is %s"
                  .formatted(
                      file.path(),
                      source,
                      file.isSymbolicLink()
                          ? "a symbolic link, which is not followed"
                          : "not a directory"));
        }
        SavedFile directory = file;
        ByteString name = ByteString.copyFromUtf8(text);
        file = volume.lookup(directory, name);
        if (file == null && !PrintedNames.unescaped(name).equals(name)) {
          name = PrintedNames.unescaped(name);
          file = volume.lookup(directory, name);
        }
        if (narrows) {
          only.computeIfAbsent(directory.inode(), _ -> new HashSet<>()).add(name);
        }
        if (file == null && volume.mayLackNames()) {
          throw ErrorCode.DATA_LOST.exception(
              source
                  + " is damaged, and may have lost /"
                  + LostData.printable(String.join("/", path)));
        }
        if (file == null) {
          throw ErrorCode.NO_ENTRY.exception(
              source + " has no /" + LostData.printable(String.join("/", path)));
        }
      }
      if (volume.lacksDataOf(file)) {
        throw ErrorCode.DATA_LOST.exception(source + " lacks the data of " + file.path());
      }
    }
    return only;
  }

  /** A volume that does not exist gets its name at the end. One that does must not be mounted. */
  public RestoreReport intoVolume(BackupSummary backup, TrivetClient client, String name) {
    try (SavedVolume volume = volumeOf(backup)) {
      Copy copy = new Copy(backup, volume);
      try (TargetVolume target = TargetVolume.openOrCreate(client, name, "trivet backup restore");
          VolumeWriter writer = new VolumeWriter(target.session())) {
        RestoreReport report = copy.into(writer, /* isFresh= */ target.isNew());
        target.publish("");
        return report;
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** Creates the directory if it does not exist. Needs no cluster. */
  public RestoreReport intoDirectory(BackupSummary backup, Path directory) {
    try (SavedVolume volume = volumeOf(backup)) {
      Copy copy = new Copy(backup, volume);
      try (DirectoryWriter target = writerTo(directory, Keeps.EVERYTHING, copy.notes)) {
        return copy.into(target, /* isFresh= */ false);
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** The same for a directory of another file system, such as that of a shared volume. */
  public RestoreReport intoDirectory(BackupSummary backup, Path directory, PathCalls calls)
      throws IOException {
    try (SavedVolume volume = volumeOf(backup)) {
      Copy copy = new Copy(backup, volume);
      try (DirectoryWriter target =
          new DirectoryWriter(directory, Keeps.EVERYTHING, calls, copy.notes)) {
        return copy.into(target, /* isFresh= */ false);
      }
    }
  }

  static DirectoryWriter writerTo(Path directory, Keeps keeps, CopyListener listener)
      throws IOException {
    ContainerFiles.requirePersistent(directory);
    return new DirectoryWriter(
        Files.exists(directory) ? directory.toRealPath() : directory,
        keeps,
        PathCalls.LOCAL,
        listener);
  }

  static TrivetException failure(IOException cause) {
    return ErrorCode.LOCAL_IO.exception(
        "cannot write " + LostData.printable(FileErrors.describe(cause)), cause);
  }

  @Override
  public void close() {
    files.close();
  }

  /** The restore from one backup. */
  private final class Copy {
    private final SavedVolume volume;
    private final Map<Long, Set<ByteString>> only;
    private final RestoreReport.Builder report = RestoreReport.newBuilder();
    private final Losses losses = new Losses(report);
    private final RestoreNotes notes = new RestoreNotes(repository.progress(), report);

    /** Whether all names of some directory are wanted. */
    private boolean hasWholeDirectory;

    Copy(BackupSummary backup, SavedVolume volume) {
      this.volume = volume;
      only = select(backup, volume);
      report.setBackupId(backup.getId());
    }

    /**
     * The directories at or below the paths get their attributes, and so does a fresh volume's
     * root.
     */
    RestoreReport into(TreeTarget.Browsable writer, boolean isFresh) throws IOException {
      TreeFile root = files.tree(volume, only).root(/* wantsContent= */ true);
      try (RestoreTarget target = new RestoreTarget(writer, existing, report)) {
        try (TreeSource walk = new TreeWalk(root).without(isExcluded)) {
          for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
            if (isUnknown(entry) || !target.check(entry)) {
              walk.skipContent();
            }
          }
        }
        TreeTarget selecting =
            new TreeTarget() {
              @Override
              public long add(TreeEntry entry) throws IOException {
                return restore(target, entry, isFresh);
              }

              @Override
              public void finish() throws IOException {
                target.finish();
              }
            };
        try (TreeSource walk = new TreeWalk(root).without(isExcluded)) {
          long written = TreeCopy.run(walk, new TolerantTarget(selecting, notes)).files();
          report.setRestoredFiles(report.getRestoredFiles() + written);
        } catch (IOException e) {
          throw partly(failure(e));
        } catch (TrivetException e) {
          throw isFresh ? e : partly(e);
        }
      }
      if (volume.mayLackNames() && hasWholeDirectory) {
        losses.add("perhaps some files of volume " + volumeName + ", and their names");
      }
      losses.blame(files.salvage());
      return Losses.requireAnything(report.build());
    }

    private static TrivetException partly(TrivetException e) {
      return e.code().exception(e.getMessage() + "; some files may have been restored", e);
    }

    /** Whether not even the type of a file is known. */
    private static boolean isUnknown(TreeEntry entry) {
      SavedFile file = SavedTree.savedOf(entry.file());
      return file.isStandIn() && !file.isDirectory();
    }

    private long restore(RestoreTarget target, TreeEntry entry, boolean isFresh)
        throws IOException {
      SavedFile file = SavedTree.savedOf(entry.file());
      if (file.isDirectory()) {
        boolean isWhole = !only.containsKey(file.inode());
        hasWholeDirectory |= isWhole;
        boolean lacksAttributes = volume.lacksAttributesOf(file);
        if (lacksAttributes) {
          losses.add("the attributes of directory " + volumeName + ":" + file.path());
        }
        boolean isNamed = isWhole && !(entry.isRoot() && paths.isEmpty());
        if (isFresh || (isNamed && !lacksAttributes)) {
          return target.add(entry);
        }
        target.addParent(entry);
        return 0;
      }
      Runnable lose = () -> losses.add(LostData.nameOf(volume.section(), file));
      if (volume.lacksDataOf(file) && (isUnknown(entry) || !target.keeps(entry))) {
        lose.run();
        return TreeTarget.LEFT_OUT;
      }
      return target.leavingOutDamage(lose).add(entry);
    }
  }
}
