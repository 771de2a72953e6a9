package dev.trivet.backup;

import com.google.protobuf.ByteString;
import dev.trivet.archive.FileSession;
import dev.trivet.backup.TargetDirectory.Kind;
import dev.trivet.backup.format.ContentReader;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.transfer.ChunkReader;
import dev.trivet.backup.transfer.Spool;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.proto.backup.Section;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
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
  private final ChunkReader chunks = new ChunkReader(chunk -> salvage().rows(chunk));
  private final Spool parts = new Spool();

  /** Null until it is needed, so that its listing is later than the choice of a backup. */
  private @Nullable ContentReader reader;

  private @Nullable Salvage salvage;

  /**
   * @param paths from the volume's root, with or without a leading slash or "VOLUME:/"
   * @throws TrivetException INVALID_ARGUMENT for a path that is empty or has ".."
   */
  public PathRestore(Repository repository, String volume, List<String> paths, Existing existing) {
    this.repository = repository;
    this.volumeName = volume;
    paths.forEach(path -> this.paths.add(namesOf(path, volume)));
    this.existing = existing;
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

  private Salvage salvage() {
    if (salvage == null) {
      reader = repository.reader();
      salvage = new Salvage(reader);
    }
    return salvage;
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
    try (SavedVolume volume = volumeOf(backup)) {
      AtomicBoolean hasFiles = new AtomicBoolean();
      volume.walk(
          select(backup, volume),
          hasFiles,
          (found, file) -> {
            found.compareAndSet(false, !file.isDirectory());
            return found.get() ? null : found;
          });
      return hasFiles.get() || volume.mayLackNames();
    }
  }

  private SavedVolume volumeOf(BackupSummary backup) {
    for (SavedSection each : repository.openIndex(backup).sections()) {
      Section section = each.section();
      if (section.getKind() == Section.Kind.VOLUME && section.getName().equals(volumeName)) {
        return new SavedVolume(section, salvage().parts(each, parts), chunks);
      }
    }
    throw ErrorCode.VOLUME_NOT_FOUND.exception(
        "backup " + backup.getId() + " has no volume " + volumeName);
  }

  /** The directories of which only some names are wanted, by inode. */
  private Map<Long, Set<ByteString>> select(BackupSummary backup, SavedVolume volume) {
    String source = "volume " + volumeName + " in backup " + backup.getId();
    if (volume.isBeingRolledBack()) {
      throw ErrorCode.RESTORE_REFUSED.exception(
          source + " was being rolled back, so it can be restored only as a whole");
    }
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
    try (SavedVolume volume = volumeOf(backup);
        DiskMap linked = new DiskMap()) {
      Copy copy = new Copy(backup, volume);
      boolean isNew = FileSession.createVolumeIfAbsent(client, name);
      try (FileSession session = FileSession.open(client, name, "trivet backup restore")) {
        // Another client may have used a new volume before this session began.
        boolean isFresh =
            isNew && session.list(FileSession.ROOT, ByteString.EMPTY).getEntriesCount() == 0;
        return copy.into(new VolumeTarget(session, copy.contents, linked).root(isFresh));
      }
    }
  }

  /** Creates the directory if it does not exist. Needs no cluster. */
  public RestoreReport intoDirectory(BackupSummary backup, Path directory) {
    try (SavedVolume volume = volumeOf(backup);
        DiskMap linked = new DiskMap()) {
      Copy copy = new Copy(backup, volume);
      return copy.into(
          new LocalTarget(copy.contents, linked, repository.progress()::note).root(directory));
    }
  }

  static ByteString temporaryName() {
    return ByteString.copyFromUtf8(
        ".trivet-restore-%016x".formatted(ThreadLocalRandom.current().nextLong()));
  }

  @Override
  public void close() {
    chunks.close();
    parts.close();
    if (reader != null) {
      reader.close();
    }
  }

  /** The restore from one backup. */
  private final class Copy implements SavedVolume.Visitor<TargetDirectory> {
    final FileContents contents;
    private final SavedVolume volume;
    private final Map<Long, Set<ByteString>> only;
    private final RestoreReport.Builder report = RestoreReport.newBuilder();
    private final Losses losses = new Losses(report);

    /** Whether all names of some directory are wanted. */
    private boolean hasWholeDirectory;

    Copy(BackupSummary backup, SavedVolume volume) {
      this.volume = volume;
      only = select(backup, volume);
      contents = new FileContents(repository, salvage(), volume);
      report.setBackupId(backup.getId());
    }

    RestoreReport into(TargetDirectory root) {
      volume.walk(
          only,
          root,
          (parent, file) ->
              check(parent, file) == Kind.DIRECTORY ? parent.open(file.name()) : null);
      try {
        volume.walk(only, root, this);
      } catch (TrivetException e) {
        throw e.code().exception(e.getMessage() + "; some files may have been restored", e);
      }
      if (volume.mayLackNames() && hasWholeDirectory) {
        losses.add("perhaps some files of volume " + volumeName + ", and their names");
      }
      losses.blame(salvage());
      return Losses.requireAnything(report.build());
    }

    /** What is in the file's place. Throws if it is in the way. */
    private Kind check(TargetDirectory parent, SavedFile file) {
      if (file.isStandIn() && !file.isDirectory()) {
        return Kind.ABSENT;
      }
      Kind kind = parent.kindOf(file.name());
      if (kind == Kind.OTHER && file.isDirectory()) {
        throw ErrorCode.NOT_A_DIRECTORY.exception(
            file.path()
                + " is a directory in the backup, but a file or symbolic link in the target");
      }
      if (kind == Kind.DIRECTORY && !file.isDirectory()) {
        throw ErrorCode.IS_A_DIRECTORY.exception(
            file.path() + " is a directory in the target, but not in the backup");
      }
      if (kind == Kind.OTHER && existing == Existing.FAIL) {
        throw ErrorCode.ENTRY_EXISTS.exception(file.path() + " exists in the target");
      }
      return kind;
    }

    @Override
    public @Nullable TargetDirectory visit(TargetDirectory parent, SavedFile file) {
      Kind kind = check(parent, file);
      if (file.isDirectory()) {
        return kind == Kind.ABSENT ? parent.create(file) : parent.open(file.name());
      }
      if (kind == Kind.OTHER && existing == Existing.KEEP) {
        report.setKeptFiles(report.getKeptFiles() + 1);
      } else if (volume.lacksDataOf(file)) {
        losses.add(LostData.nameOf(volume.section(), file));
      } else {
        put(parent, file, kind == Kind.OTHER);
      }
      return null;
    }

    private void put(TargetDirectory parent, SavedFile file, boolean replaces) {
      try {
        if (parent.put(file, replaces)) {
          report.setRestoredFiles(report.getRestoredFiles() + 1);
        }
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.REPOSITORY_DAMAGED) {
          throw e;
        }
        losses.add(LostData.nameOf(volume.section(), file));
      }
    }

    @Override
    public void leave(TargetDirectory target, SavedFile directory) {
      hasWholeDirectory |= !only.containsKey(directory.inode());
      if (volume.lacksAttributesOf(directory)) {
        losses.add("the attributes of directory " + volumeName + ":" + directory.path());
      }
      target.finish(directory);
    }
  }
}
