package dev.trivet.cli.backup;

import dev.trivet.backup.BackupTransfer;
import dev.trivet.backup.repository.Pruner;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Retention;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.localio.ContainerFiles;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import java.nio.file.Path;
import java.util.Set;

/** The steps of a backup to one repository. */
record BackupJob(
    RepositoryOptions repo,
    Retention retention,
    BackupTransfer.Choices choices,
    DefinitionsOption definitions,
    Connection connection,
    Output output) {

  /** The caller closes it. */
  Storage storage() {
    Storage storage = repo.storage();
    if (storage instanceof DirectoryStorage) {
      ContainerFiles.requirePersistent(Path.of(storage.location()));
    }
    return storage;
  }

  BackupSummary backUp(Storage storage) {
    BackupSummary backup;
    try (ProgressBar progress = new ProgressBar(output);
        TrivetClient client = connection.connect()) {
      backup =
          BackupTransfer.run(
              client,
              storage,
              repo.options(progress),
              choices,
              repository -> definitions.read(client, connection.endpoints(), repository));
    }
    output.result(backup, backup.getId(), describe(backup, storage));
    if (storage.isTemporary()) {
      output.hint(
          "warning: %s is in memory or in a container's own file system, and goes with it; put the repository on a disk or in S3"
              .formatted(storage.location()));
    }
    return backup;
  }

  PruneReport prune(Storage storage) {
    PruneReport pruned = PruneReport.getDefaultInstance();
    if (!retention.keepsAll()) {
      try (ProgressBar progress = new ProgressBar(output)) {
        Repository repository = Repository.open(storage, repo.options(progress));
        pruned = new Pruner(repository).prune(retention, Set.of());
        BackupCommand.reportPruned(pruned, repository, connection);
      }
      output.hint(BackupCommand.describe(pruned, false));
      PruneFindings.print(pruned, output);
    }
    return pruned;
  }

  private static String describe(BackupSummary backup, Storage storage) {
    return "backup %s%s: %d keys, %d users, %d volumes, %d buckets; %s, sent %s to %s"
        .formatted(
            backup.getId(),
            backup.getLostExtents() == 0 ? "" : " INCOMPLETE",
            backup.getKeys(),
            backup.getUsers(),
            backup.getVolumes(),
            backup.getBuckets(),
            ByteSize.format(backup.getSizeBytes()),
            ByteSize.format(backup.getSentBytes()),
            storage.location());
  }
}
