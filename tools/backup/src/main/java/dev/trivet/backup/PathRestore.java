package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.Repository;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.localio.FileErrors;
import dev.trivet.localio.RawPaths;
import dev.trivet.posix.Modes;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.tree.DirectoryWriter;
import dev.trivet.tree.FileSession;
import dev.trivet.tree.TreeCopy;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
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
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Restores files and directories of a backup's volume to the same paths in a volume or below a
 * local directory. A first walk looks for conflicts, so that nothing is written if there is one. A
 * file that the backup lacks anything of is left out, and named in the report. Symbolic links are
 * followed neither in the backup nor in the target. Not thread-safe.
 */
public final class PathRestore implements AutoCloseable {
  /** What to do if a file to restore exists. Directories are merged in any case. */
  public enum Existing {
    FAIL,
    KEEP,
    REPLACE
  }

  private final Repository repository;
  private final String volumeName;
  private final Set<List<String>> paths = new LinkedHashSet<>();
  private final Existing existing;
  private final BackupFiles files;

  /**
   * @param paths from the volume's root, with or without a leading slash or "VOLUME:/"
   * @throws TrivetException INVALID_ARGUMENT for a path that is empty or has ".."
   */
  public PathRestore(Repository repository, String volume, List<String> paths, Existing existing) {
    this.repository = repository;
    this.volumeName = volume;
    paths.forEach(path -> this.paths.add(namesOf(path, volume)));
    this.existing = existing;
    this.files = new BackupFiles(repository);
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
        ByteString name = ByteString.copyFromUtf8(text);
        if (narrows) {
          only.computeIfAbsent(file.inode(), _ -> new HashSet<>()).add(name);
        }
        file = volume.lookup(file, name);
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

  /** Creates the volume if it does not exist. It must not be mounted. */
  public RestoreReport intoVolume(BackupSummary backup, TrivetClient client, String name) {
    try (SavedVolume volume = volumeOf(backup)) {
      Copy copy = new Copy(backup, volume);
      boolean isNew = FileSession.createVolumeIfAbsent(client, name);
      try (FileSession session = FileSession.open(client, name, "trivet backup restore");
          VolumeWriter target = new VolumeWriter(session)) {
        // Another client may have used a new volume before this session began.
        return copy.into(target, /* isFresh= */ isNew && session.isEmpty());
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** Creates the directory if it does not exist. Needs no cluster. */
  public RestoreReport intoDirectory(BackupSummary backup, Path directory) {
    try (SavedVolume volume = volumeOf(backup)) {
      Copy copy = new Copy(backup, volume);
      ContainerFiles.requirePersistent(directory);
      Path root = Files.exists(directory) ? directory.toRealPath() : directory;
      try (DirectoryWriter target =
          new DirectoryWriter(root, DirectoryWriter.Keeps.EVERYTHING, RawPaths::linkTarget, copy)) {
        return copy.into(target, /* isFresh= */ false);
      }
    } catch (IOException e) {
      throw failure(e);
    }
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
  private final class Copy implements DirectoryWriter.Listener {
    private final SavedVolume volume;
    private final Map<Long, Set<ByteString>> only;
    private final RestoreReport.Builder report = RestoreReport.newBuilder();
    private final Losses losses = new Losses(report);
    private final Set<String> warned = new HashSet<>();

    /** Whether all names of some directory are wanted. */
    private boolean hasWholeDirectory;

    Copy(BackupSummary backup, SavedVolume volume) {
      this.volume = volume;
      only = select(backup, volume);
      report.setBackupId(backup.getId());
    }

    /** A directory that exists keeps its attributes, except for the root of a fresh volume. */
    RestoreReport into(TreeTarget.Browsable target, boolean isFresh) throws IOException {
      TreeFile root = files.tree(volume, only).root(/* wantsContent= */ true);
      try (TreeWalk walk = new TreeWalk(root)) {
        for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
          if (!exists(target, entry)) {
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
      try (TreeWalk walk = new TreeWalk(root)) {
        report.setRestoredFiles(TreeCopy.run(walk, selecting).files());
      } catch (IOException e) {
        throw partly(failure(e));
      } catch (TrivetException e) {
        throw partly(e);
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

    /** Whether the target has the entry's path. Throws if that is in the way. */
    private boolean exists(TreeTarget.Browsable target, TreeEntry entry) throws IOException {
      SavedFile file = SavedTree.savedOf(entry.file());
      int type = file.isStandIn() && !file.isDirectory() ? 0 : target.typeAt(entry.path());
      if (type == 0) {
        return false;
      }
      if (type != Modes.DIRECTORY && file.isDirectory()) {
        throw ErrorCode.NOT_A_DIRECTORY.exception(
            file.path()
                + " is a directory in the backup, but a file or symbolic link in the target");
      }
      if (type == Modes.DIRECTORY && !file.isDirectory()) {
        throw ErrorCode.IS_A_DIRECTORY.exception(
            file.path() + " is a directory in the target, but not in the backup");
      }
      if (type != Modes.DIRECTORY && existing == Existing.FAIL) {
        throw ErrorCode.ENTRY_EXISTS.exception(file.path() + " exists in the target");
      }
      return true;
    }

    private long restore(TreeTarget.Browsable target, TreeEntry entry, boolean isFresh)
        throws IOException {
      SavedFile file = SavedTree.savedOf(entry.file());
      boolean exists = exists(target, entry);
      if (file.isDirectory()) {
        hasWholeDirectory |= !only.containsKey(file.inode());
        if (volume.lacksAttributesOf(file)) {
          losses.add("the attributes of directory " + volumeName + ":" + file.path());
        }
        return exists && !isFresh ? 0 : target.add(entry);
      }
      if (exists && existing == Existing.KEEP) {
        report.setKeptFiles(report.getKeptFiles() + 1);
        return TreeTarget.LEFT_OUT;
      }
      try {
        if (!volume.lacksDataOf(file)) {
          return target.add(entry);
        }
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.REPOSITORY_DAMAGED) {
          throw e;
        }
      }
      losses.add(LostData.nameOf(volume.section(), file));
      return TreeTarget.LEFT_OUT;
    }

    @Override
    public void leftOut(TreeEntry entry) {
      warn("devices, FIFOs and sockets are restored only into a volume", entry.path());
    }

    @Override
    public void warn(String warning, String path) {
      if (warned.add(warning)) {
        String shown = TreeEntry.bytes(path.equals(".") ? "/" : path.substring(1)).toStringUtf8();
        repository
            .progress()
            .note("warning: " + warning + "; first at " + LostData.printable(shown));
      }
    }
  }
}
