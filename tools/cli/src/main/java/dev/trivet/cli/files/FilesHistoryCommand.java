package dev.trivet.cli.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import dev.trivet.backup.BackupFiles;
import dev.trivet.backup.repository.Repository;
import dev.trivet.cli.backup.RepositoryOptions;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.FileAddress;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.cli.FileVersion;
import dev.trivet.proto.files.Attributes;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.tree.FileSession;
import dev.trivet.tree.SessionTree;
import dev.trivet.tree.TreeEntry;
import dev.trivet.tree.TreeFile;
import dev.trivet.tree.TreeWalk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
    name = "history",
    description =
        "List the versions of a file or directory in a volume, its snapshots and its backups.",
    footer = {
      "The file may be deleted. Backups are searched if --repo is given.",
      "'trivet swarm restore' and 'volume files cp' get a version back from its address. -o value prints the addresses.",
      "Example: trivet volume files history data:/config/app.yml"
    })
final class FilesHistoryCommand extends ClientAction {
  /** These say that a snapshot or backup lacks the file, or has been deleted meanwhile. */
  private static final Set<ErrorCode> ABSENT =
      Set.of(
          ErrorCode.NO_ENTRY,
          ErrorCode.NOT_A_DIRECTORY,
          ErrorCode.VOLUME_NOT_FOUND,
          ErrorCode.SNAPSHOT_NOT_FOUND);

  @Mixin private final RepositoryOptions backups = new RepositoryOptions();

  @Parameters(paramLabel = "VOLUME:PATH", description = "The file or directory.")
  private String argument = "";

  /** Each with the address that was found first: the volume, a snapshot, and then a backup. */
  private final Map<HashCode, FileVersion.Builder> versions = new LinkedHashMap<>();

  /** The first failure that has kept a place from being searched. */
  private @Nullable TrivetException failure;

  /** Why the cluster has no version; null if it has the volume. */
  private @Nullable TrivetException missingVolume;

  @Override
  protected void run() throws IOException {
    FileAddress address = FileAddress.parse(argument);
    if (address.volume().contains("@")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "name the volume without a snapshot, got '" + address.volume() + "'");
    }
    OpenVolumes.use(
        connection,
        backups,
        volumes -> {
          searchCluster(volumes, address);
          try {
            searchBackups(volumes, address);
          } catch (TrivetException e) {
            failed(e);
          }
        });
    print();
    if (failure != null) {
      throw failure.code().exception("the history is incomplete: " + failure.getMessage(), failure);
    }

    if (versions.isEmpty() && missingVolume != null) {
      throw new CommandFailure(
          ErrorCode.VOLUME_NOT_FOUND.exception(
              "no version of " + argument + " is in a backup, and the cluster has no such volume",
              missingVolume),
          "if 'trivet volume ls --trash' lists the volume, undelete it first");
    }
    if (versions.isEmpty()) {
      throw new CommandFailure(
          ErrorCode.NO_ENTRY.exception("no version of " + argument + " was found"),
          "a path starts at the volume's root, not at a container's; 'trivet volume files ls -r' finds files by a pattern");
    }
  }

  private void searchCluster(OpenVolumes volumes, FileAddress address) throws IOException {
    try {
      var _ = volumes.client().cluster().requireSupported();
      List<VolumeSnapshot> snapshots =
          new ArrayList<>(volumes.client().volumes().snapshots().list(address.volume()));
      snapshots.sort(Comparator.comparingLong(VolumeSnapshot::getGeneration).reversed());
      search(volumes, address.volume(), address.path(), 0);
      for (VolumeSnapshot each : snapshots) {
        String source = address.volume() + "@" + each.getName();
        search(volumes, source, address.path(), each.getCreatedMillis());
      }
    } catch (TrivetException e) {
      if (!backups.isGiven()) {
        throw e;
      }
      if (e.code() == ErrorCode.UNREACHABLE && !connection.hasEndpoints()) {
        output.hint("no cluster was found, so only the backups are searched");
      } else if (e.code() == ErrorCode.VOLUME_NOT_FOUND) {
        missingVolume = e;
      } else {
        failed(e);
      }
    }
  }

  private void search(OpenVolumes volumes, String source, String path, long millis)
      throws IOException {
    try (FileSession session = volumes.openSnapshot(source, /* flushes= */ false)) {
      add(SessionTree.root(session, /* wantsContent= */ false), source, path, millis, "");
    } catch (TrivetException e) {
      if (!ABSENT.contains(e.code())) {
        throw e;
      }
    }
  }

  private void searchBackups(OpenVolumes volumes, FileAddress address) throws IOException {
    Repository repository = volumes.repository();
    if (repository == null) {
      output.hint("backups are not searched; " + RepositoryOptions.HOW_TO_GIVE);
      return;
    }
    BackupListing listing = repository.backups();
    for (String id : listing.getDamagedIdsList()) {
      failed(ErrorCode.REPOSITORY_DAMAGED.exception("backup " + id + " is damaged"));
    }
    for (BackupSummary backup : listing.getBackupsList().reversed()) {
      try (BackupFiles.Tree tree = volumes.openBackup(backup, address.volume())) {
        String source = address.volume() + "@" + backup.getId();
        TreeFile root = tree.root(/* wantsContent= */ false);
        add(root, source, address.path(), backup.getTakenMillis(), backup.getClusterId());
      } catch (TrivetException e) {
        failed(e);
      }
    }
  }

  private void failed(TrivetException error) {
    if (ABSENT.contains(error.code())) {
      return;
    }
    if (failure == null) {
      failure = error;
    } else {
      output.hint("warning: " + error.getMessage());
    }
  }

  private void add(TreeFile root, String source, String path, long millis, String cluster)
      throws IOException {
    FoundFile found = FoundFile.at(root, path, /* follows= */ true);
    // This fails if a backup lacks the data, so that its address is not offered.
    var _ = cluster.isEmpty() || found.isDirectory() ? List.of() : found.file().data();
    Content content = contentOf(found.file());
    Attributes file =
        found.file().attributes().toBuilder().setSizeBytes(content.sizeBytes()).build();
    FileVersion.Builder version =
        versions.computeIfAbsent(
            content.digest(),
            _ ->
                FileVersion.newBuilder()
                    .setAddress(source + ":" + FileNames.printable(found.path()))
                    .setFile(FilesLsCommand.describe(found.path(), file))
                    .setLastSeenMillis(millis)
                    .setClusterId(cluster));
    if (version.getLastSeenMillis() != 0) {
      version.setLastSeenMillis(Math.max(millis, version.getLastSeenMillis()));
    }
  }

  /** A directory has another version when anything below it has, and the size of all its files. */
  private record Content(HashCode digest, long sizeBytes) {}

  private static Content contentOf(TreeFile top) throws IOException {
    HashCode digest = HashCode.fromBytes(new byte[32]);
    long sizeBytes = 0;
    try (TreeWalk walk = new TreeWalk(top)) {
      for (TreeEntry entry = walk.next(); entry != null; entry = walk.next()) {
        Attributes file = entry.attributes();
        // A temporary file changes the times of its directory.
        Object version =
            entry.isDirectory()
                ? List.of(file.getMode(), file.getUid(), file.getGid())
                : FileIdentity.of(file);
        digest =
            Hashing.combineUnordered(
                List.of(digest, Hashing.sha256().hashString(version + entry.path(), UTF_8)));
        sizeBytes += entry.isDirectory() ? 0 : file.getSizeBytes();
      }
    }
    return new Content(digest, sizeBytes);
  }

  /** The newest first. */
  private void print() {
    List<FileVersion> sorted =
        versions.values().stream()
            .map(FileVersion.Builder::build)
            .sorted(
                Comparator.comparing((FileVersion each) -> each.getLastSeenMillis() != 0)
                    .thenComparing(FileVersion::getLastSeenMillis, Comparator.reverseOrder()))
            .toList();
    Table table = new Table("LAST SEEN", "MODIFIED", "SIZE", "CLUSTER", "ADDRESS");
    for (FileVersion each : sorted) {
      output.show(
          () -> each,
          () -> List.of(each.getAddress()),
          () ->
              table.row(
                  each.getLastSeenMillis() == 0 ? "now" : Output.time(each.getLastSeenMillis()),
                  Output.time(each.getFile().getModifiedMillis()),
                  ByteSize.format(each.getFile().getSizeBytes()),
                  each.getClusterId().isEmpty() ? "-" : each.getClusterId(),
                  each.getAddress()));
    }
    if (!sorted.isEmpty() && !output.isJson() && !output.isValue()) {
      table.print(output);
    }
  }
}
