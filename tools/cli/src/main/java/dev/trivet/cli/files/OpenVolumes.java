package dev.trivet.cli.files;

import static java.util.Objects.requireNonNull;

import com.google.common.io.Closer;
import dev.trivet.backup.BackupFiles;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.RepositoryLock;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.localio.FileErrors;
import dev.trivet.nio.TrivetFileSystems;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.tree.FileSession;
import dev.trivet.tree.SessionTree;
import dev.trivet.tree.TargetVolume;
import dev.trivet.tree.TreeFile;
import dev.trivet.tree.VolumeWriter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.FileSystem;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The volumes, snapshots and backups of one command. It connects to the cluster and opens the
 * repository only when they are needed. Closing it makes its changes durable.
 */
final class OpenVolumes implements Closeable {
  interface Work {
    void run(OpenVolumes volumes) throws IOException;
  }

  private static final String HOLDER = "trivet volume files";
  private static final String COPY_HOLDER = HOLDER + " cp";

  private final Connection connection;
  private final RepositoryOptions backups;
  private final Map<String, FileSystem> byName = new HashMap<>();
  private final Map<String, FileSession> sessions = new HashMap<>();
  private final Map<String, BackupFiles.Tree> savedVolumes = new HashMap<>();
  private final Closer closer = Closer.create();

  private @Nullable Repository repository;
  private @Nullable BackupFiles backupFiles;

  private OpenVolumes(Connection connection, RepositoryOptions backups) {
    this.connection = connection;
    this.backups = backups;
  }

  /** Runs a command's work, and gives the errors of volumes their codes. */
  static void use(Connection connection, RepositoryOptions backups, Work work) throws IOException {
    try (OpenVolumes volumes = new OpenVolumes(connection, backups)) {
      try {
        work.run(volumes);
      } catch (DirectoryIteratorException e) {
        throw requireNonNull(e.getCause());
      }
    } catch (IOException e) {
      ErrorCode code = codeOf(e);
      if (code == null) {
        throw e;
      }
      throw code.exception(
          e instanceof NoSuchFileException
              ? String.valueOf(e.getMessage())
              : FileErrors.describe(e),
          e);
    }
  }

  /** Null if the error is that of a local file, or has no better code. */
  private static @Nullable ErrorCode codeOf(IOException error) {
    return switch (error.getCause()) {
      case TrivetException cause -> cause.code();
      case ErrnoException cause when cause.errno() == Errno.EDQUOT -> ErrorCode.QUOTA_EXCEEDED;
      case ErrnoException cause when cause.errno() == Errno.ENOSPC -> ErrorCode.NO_SPACE;
      case null, default -> null;
    };
  }

  TrivetClient client() {
    return connection.client();
  }

  /** Null if the command has none. */
  @Nullable Repository repository() {
    if (repository == null && backups.isGiven()) {
      Storage storage = backups.storage();
      closer.register(storage::close);
      repository = Repository.open(storage, backups.options(backups::note));
      RepositoryLock lock = repository.lockForReading();
      if (lock != null) {
        closer.register(lock::close);
      }
    }
    return repository;
  }

  /** The caller closes it. */
  BackupFiles.Tree openBackup(BackupSummary backup, String volume) {
    if (backupFiles == null) {
      backupFiles = new BackupFiles(requireNonNull(repository()));
      closer.register(backupFiles::close);
    }
    return backupFiles.open(backup, volume);
  }

  /**
   * The caller closes it. For a volume it is a temporary snapshot, which its mounts may flush for.
   */
  FileSession openSnapshot(String source, boolean flushes) {
    return FileSession.openForReading(client(), source, HOLDER, flushes);
  }

  /**
   * The root of a volume, a snapshot or a backup. A snapshot may be named like a backup's ID, and
   * is meant if the repository has no such backup.
   *
   * @param wantsContent whether the files that are listed will be read
   */
  TreeFile root(String source, boolean wantsContent) {
    String id = source.substring(source.indexOf('@') + 1);
    boolean mayBeBackup = source.contains("@") && Repository.isId(id);
    if (!savedVolumes.containsKey(source) && !sessions.containsKey(source)) {
      Repository saved = mayBeBackup ? repository() : null;
      if (saved != null && saved.backupIds().contains(id)) {
        String volume = source.substring(0, source.indexOf('@'));
        savedVolumes.put(source, closer.register(openBackup(saved.summary(id), volume)));
      } else {
        try {
          FileSession session = openSnapshot(source, /* flushes= */ wantsContent);
          closer.register(session::close);
          sessions.put(source, session);
        } catch (TrivetException e) {
          if (!mayBeBackup) {
            throw e;
          }
          throw saved == null
              ? new CommandFailure(e, "to read a backup, " + RepositoryOptions.HOW_TO_GIVE)
              : ErrorCode.BACKUP_NOT_FOUND.exception("the repository has no backup " + id, e);
        }
      }
    }
    BackupFiles.Tree backup = savedVolumes.get(source);
    return backup != null
        ? backup.root(wantsContent)
        : SessionTree.root(requireNonNull(sessions.get(source)), wantsContent);
  }

  /** The file at an address. A link at its end is followed. */
  FoundFile find(FileAddress address, boolean wantsContent) throws IOException {
    return FoundFile.at(root(address.volume(), wantsContent), address.path(), /* follows= */ true);
  }

  /** The target of a copy. A volume that is not shared takes many files with one request. */
  Destination destination(FileAddress address) throws IOException {
    requireVolume(address);
    VolumeRecord record = client().volumes().get(address.volume());
    if (record.getShared() || record.getIsReadOnly()) {
      return Destination.OfPath.at(forWriting(address));
    }
    TargetVolume volume;
    try {
      volume = TargetVolume.open(client(), address.volume(), COPY_HOLDER);
    } catch (TrivetException e) {
      throw explained(e);
    }
    closer.register(volume::close);
    String place =
        FoundFile.placeOf(
            SessionTree.root(volume.session(), /* wantsContent= */ false), address.path());
    return new Destination.OfVolume(closer.register(new VolumeWriter(volume.session())), place);
  }

  /** A path of the {@code java.nio} provider, which can join a shared volume. */
  Path forWriting(FileAddress address) throws IOException {
    requireVolume(address);
    FileSystem files = open(address.volume());
    if (files.isReadOnly()) {
      throw ErrorCode.PERMISSION_DENIED.exception(
          "the volume " + address.volume() + " may only be read");
    }
    return FileNames.resolve(files, address.path());
  }

  private static void requireVolume(FileAddress address) {
    if (address.volume().contains("@")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          address.volume() + " is a snapshot or a backup, which cannot be changed");
    }
  }

  private static RuntimeException explained(TrivetException failure) {
    return failure.code() == ErrorCode.VOLUME_IN_USE
        ? new CommandFailure(
            failure,
            "stop what uses the volume; on a swarm, 'trivet swarm restore SERVICE --backup ID --path PATH' does that and puts a file back")
        : failure;
  }

  private FileSystem open(String name) throws IOException {
    FileSystem files = byName.get(name);
    if (files == null) {
      // Unlike a file system's calls, this fails within --timeout if the endpoints are wrong.
      var _ = client().cluster().requireSupported();
      String holder = HOLDER + ", process " + ProcessHandle.current().pid();
      try {
        files =
            closer.register(
                TrivetFileSystems.open(
                    client(), name, Map.of("holder", holder, "wait", 0, "reopen", false)));
      } catch (IOException e) {
        if (e.getCause() instanceof TrivetException cause) {
          throw explained(cause);
        }
        throw e;
      }
      byName.put(name, files);
    }
    return files;
  }

  @Override
  public void close() throws IOException {
    closer.close();
  }
}
