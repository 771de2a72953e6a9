package dev.trivet.cli.files;

import static java.util.Objects.requireNonNull;

import com.google.common.io.Closer;
import dev.trivet.backup.BackupFiles;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.RepositoryLock;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.backup.ServiceBackups;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.options.FileAddress;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.Errno;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.posix.ErrnoException;
import dev.trivet.installer.restore.Times;
import dev.trivet.localio.FileErrors;
import dev.trivet.nio.TrivetFileSystems;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.VolumeSnapshot;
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
import java.time.Clock;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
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

  private final Supplier<TrivetClient> cluster;
  private final boolean hasEndpoints;
  private final RepositoryOptions backups;
  private final Map<String, FileSystem> byName = new HashMap<>();
  private final Map<String, FileSession> sessions = new HashMap<>();
  private final Map<String, BackupFiles.Tree> savedVolumes = new HashMap<>();

  /** What each {@code VOLUME@TIME} stands for. */
  private final Map<String, String> chosen = new HashMap<>();

  private final Closer closer = Closer.create();

  private @Nullable Repository repository;
  private @Nullable BackupFiles backupFiles;

  private OpenVolumes(
      Supplier<TrivetClient> cluster, boolean hasEndpoints, RepositoryOptions backups) {
    this.cluster = cluster;
    this.hasEndpoints = hasEndpoints;
    this.backups = backups;
  }

  /** Runs a command's work, and gives the errors of volumes their codes. */
  static void use(Connection connection, RepositoryOptions backups, Work work) throws IOException {
    use(new OpenVolumes(connection::client, connection.hasEndpoints(), backups), work);
  }

  /** The same without a repository, for a command that has its client. */
  static void use(TrivetClient client, Work work) throws IOException {
    use(new OpenVolumes(() -> client, true, new RepositoryOptions()), work);
  }

  private static void use(OpenVolumes volumes, Work work) throws IOException {
    try (volumes) {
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
    return cluster.get();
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
  TreeFile root(String given, boolean wantsContent) {
    String source = chosen.computeIfAbsent(given, this::choose);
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

  /** For a time, the newest snapshot or backup up to it; any other source stays as it is. */
  private String choose(String source) {
    FileAddress address = new FileAddress(source, "/");
    String time = address.state();
    if (!Times.isTime(time)) {
      return source;
    }
    Clock clock = Times.localClock();
    Optional<VolumeSnapshot> snapshot = Optional.empty();
    String clusterId = "";
    try {
      clusterId = backups.isGiven() ? client().cluster().status().getClusterId() : "";
      snapshot = Times.choose(client().volumes().snapshots().list(address.name()), time, clock);
    } catch (TrivetException e) {
      if (!backups.isGiven()
          || !(e.code() == ErrorCode.VOLUME_NOT_FOUND
              || (e.code() == ErrorCode.UNREACHABLE && !hasEndpoints))) {
        throw e;
      }
    }
    if (snapshot.filter(each -> each.getName().equals(time)).isPresent()) {
      return source;
    }
    Instant limit = Times.limitOf(time, clock).orElseThrow();
    Instant taken =
        snapshot.map(each -> Instant.ofEpochMilli(each.getCreatedMillis())).orElse(Instant.MIN);
    Repository saved = repository();
    ServiceBackups search = saved == null ? null : new ServiceBackups(saved, clusterId);
    if (search != null && search.hasAny(taken, limit, _ -> List.of(address.name()))) {
      BackupSummary backup = search.withVolume(time, address.name());
      backups.note(
          "using the backup %s of %s"
              .formatted(backup.getId(), Output.time(backup.getTakenMillis())));
      return address.name() + "@" + backup.getId();
    }
    String name =
        snapshot
            .orElseThrow(() ->
                new CommandFailure(
                    ErrorCode.SNAPSHOT_NOT_FOUND.exception(
                        "%s has no %s%s"
                            .formatted(
                                address.name(),
                                saved == null ? "snapshot" : "snapshot or backup",
                                Times.describe(limit))),
                    saved == null
                        ? "to search the backups too, " + RepositoryOptions.HOW_TO_GIVE
                        : "'trivet volume files history' lists what there is"))
            .getName();
    backups.note("using the snapshot %s of %s".formatted(name, Output.time(taken.toEpochMilli())));
    return address.name() + "@" + name;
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
            "stop what uses the volume; on a swarm, 'trivet swarm restore VOLUME@NAME:PATH' does that and puts a file back")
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
