package dev.trivet.cli.backup;

import static java.util.Objects.requireNonNull;

import dev.trivet.backup.LocalExport;
import dev.trivet.backup.LostData;
import dev.trivet.backup.PathRestore;
import dev.trivet.backup.RestoreTransfer;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Sections;
import dev.trivet.backup.storage.Storage;
import dev.trivet.cli.options.ClientAction;
import dev.trivet.cli.options.ExcludeOption;
import dev.trivet.cli.options.FileAddress;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.ProgressBar;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.restore.Times;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.RestoreReport;
import dev.trivet.proto.backup.Section;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "restore",
    description =
        "Restore everything into a new cluster; or one volume or bucket, or single files, into any.",
    footer = {
      "Run it again after an interruption. Exits with 7 or 8 if data is lost. -o value prints the ID.",
      "Example: trivet backup restore --repo /mnt/backups --volume db --as db-restored"
    })
final class BackupRestoreCommand extends ClientAction {
  @Mixin private final RepositoryOptions repo = new RepositoryOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "ID",
      description = "An ID or its start, a time, an address, or 'latest' (the default).")
  private String id = "";

  @Option(names = "--volume", paramLabel = "NAME", description = "Restore only this volume.")
  private @Nullable String volume;

  @Option(names = "--bucket", paramLabel = "NAME", description = "Restore only this bucket.")
  private @Nullable String bucket;

  @Option(names = "--as", paramLabel = "NAME", description = "Give the volume or bucket this name.")
  private @Nullable String newName;

  @Option(
      names = "--cancel",
      description = "Give up an interrupted restore instead of continuing it.")
  private boolean isCancel;

  @Mixin private final PathOptions files = new PathOptions();
  @Mixin private final ExcludeOption excludes = new ExcludeOption();
  @Mixin private final RevisionBump bump = new RevisionBump();

  @Override
  protected void run() {
    if (id.contains("@")) {
      takeAddress();
    }
    RestoreTransfer.Target target = target();
    boolean hasPaths = !files.paths().isEmpty();
    files.requireSuitable(target.kind());
    if (!hasPaths && excludes.isGiven()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--exclude needs --path or --to; '--path /' is all files of the volume");
    }
    if (hasPaths && isCancel) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a restore of paths reserves nothing, so there is nothing to --cancel");
    }
    boolean isEverything = target.equals(RestoreTransfer.Target.EVERYTHING) && !hasPaths;
    if (bump.count() != 0 && !isEverything) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--bump-revision is for a restore of everything; a volume or bucket has no keys");
    }
    if (files.directory() != null && newName != null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --as or --to, not both");
    }
    try (Storage storage = repo.storage()) {
      Repository repository;
      RestoreReport report;
      try (ProgressBar progress = new ProgressBar(output)) {
        repository = Repository.open(storage, repo.options(progress));
        try (var _ = repository.lockForReading()) {
          report = hasPaths ? restorePaths(repository, target) : restore(repository, target);
        }
      }
      if (report == null) {
        output.done("the restore is cancelled");
        return;
      }
      output.show(() -> report, () -> List.of(report.getBackupId()), () -> print(report, target));
      if (isEverything) {
        hintAtDefinitions(repository.summary(report.getBackupId()));
      }
      if (report.getUnusableAccessKeys() > 0) {
        output.hint(
            "%d S3 access keys do not work until the nodes have the secret file of the old cluster"
                .formatted(report.getUnusableAccessKeys()));
      }
      RestoreLosses.requireNoDamage(report, output::hint);
      requireComplete(report, repository);
      RestoreLosses.requireNoFailure(report);
    }
  }

  /** The argument VOLUME@ID:PATH stands for the ID with --volume and --path. */
  private void takeAddress() {
    FileAddress address = FileAddress.parse(id);
    if (!Repository.isId(address.state()) && !Times.isTime(address.state())) {
      throw new CommandFailure(
          ErrorCode.INVALID_ARGUMENT.exception(
              address.volume() + " is a snapshot, and this command reads only the repository"),
          "give the same address to 'trivet swarm restore', or to 'trivet volume files cp -r'");
    }
    if (volume != null && !volume.strip().equals(address.name())) {
      throw ErrorCode.INVALID_ARGUMENT.exception("--volume and the address name different volumes");
    }
    if (!id.strip().equals(address.volume())) {
      files.add(address.path());
    }
    volume = address.name();
    id = address.state();
  }

  /** A copy of a cluster must not send the original's heartbeat, or run its services unasked. */
  private void hintAtDefinitions(BackupSummary backup) {
    if (backup.getServices() > 0) {
      output.hint("to create its services: trivet swarm redeploy --backup " + backup.getId());
    }
    if (backup.getWebhooks() > 0) {
      output.hint(
          "to set its webhooks: trivet backup definitions --restore-webhooks " + backup.getId());
    }
  }

  /** Null if the restore was cancelled. */
  private @Nullable RestoreReport restore(Repository repository, RestoreTransfer.Target target) {
    try {
      TrivetClient client = client();
      BackupFinder finder = new BackupFinder(repository, client.cluster().status().getClusterId());
      BackupSummary backup = finder.toRestore(id, target);
      RestoreTransfer transfer = new RestoreTransfer(client, repository, backup, target);
      if (isCancel) {
        transfer.cancel();
        return null;
      }
      if (backup.getLostExtents() > 0 && target.equals(RestoreTransfer.Target.EVERYTHING)) {
        repository.progress().note("warning: " + LostData.describe(backup));
      }
      if (target.equals(RestoreTransfer.Target.EVERYTHING)) {
        finder.noteLeftOut(backup);
      }
      finder.warnOfEmptied(backup, target::includes);
      return transfer.runDespiteDamage(bump.count());
    } catch (TrivetException e) {
      if (target.equals(RestoreTransfer.Target.EVERYTHING)) {
        throw e;
      }
      throw switch (e.code()) {
        case VOLUME_EXISTS ->
            new CommandFailure(
                e, "restore it under a free name with --as NAME, or single files with --path");
        case BUCKET_EXISTS -> new CommandFailure(e, "restore it under a free name with --as NAME");
        case RESTORE_REFUSED ->
            new CommandFailure(e, "wait for that restore, or run it again to finish it");
        default -> e;
      };
    }
  }

  private RestoreReport restorePaths(Repository repository, RestoreTransfer.Target target) {
    try {
      return volume == null ? export(repository, target) : restoreFiles(repository, target);
    } catch (TrivetException e) {
      String elsewhere =
          "restore elsewhere with " + (volume == null ? "" : "--as VOLUME or ") + "--to DIR";
      throw switch (e.code()) {
        case ENTRY_EXISTS ->
            new CommandFailure(e, "add --overwrite or --skip-existing, or " + elsewhere);
        case NOT_A_DIRECTORY, IS_A_DIRECTORY ->
            new CommandFailure(e, "move it away, or " + elsewhere);
        case VOLUME_IN_USE ->
            new CommandFailure(e, "restore through the mount with --to MOUNTPOINT, or unmount it");
        case LOCAL_IO -> new CommandFailure(e, "check that directory's permissions and free space");
        default -> e;
      };
    }
  }

  private RestoreReport restoreFiles(Repository repository, RestoreTransfer.Target target) {
    try (PathRestore restore =
        new PathRestore(repository, target.sourceName(), files.namedPaths(), files.existing())
            .without(excludes.ofTreePaths())) {
      Path directory = files.directory();
      if (directory != null) {
        return restore.intoDirectory(
            BackupFinder.ofOptionalCluster(repository, connection, id)
                .withPaths(id, target, restore),
            directory);
      }
      BackupFinder finder =
          new BackupFinder(repository, client().cluster().status().getClusterId());
      return restore.intoVolume(finder.withPaths(id, target, restore), client(), target.name());
    }
  }

  /** Writes a bucket's blobs, or else the keys. */
  private RestoreReport export(Repository repository, RestoreTransfer.Target target) {
    BackupSummary backup =
        BackupFinder.ofOptionalCluster(repository, connection, id).toExport(id, target);
    try (LocalExport export =
        new LocalExport(repository, backup, requireNonNull(files.directory()), files.existing())
            .without(excludes.ofTreePaths())) {
      return bucket == null ? export.keys() : export.blobs(target.sourceName(), files.paths());
    }
  }

  private void requireComplete(RestoreReport report, Repository repository) {
    if (report.getLostTotal() == 0) {
      return;
    }
    LostData.lines(report.getLostNamesList(), report.getLostTotal()).forEach(output::hint);
    String complete =
        new BackupFinder(repository).lastComplete(repository.summary(report.getBackupId()));
    boolean hasPaths = !files.paths().isEmpty();
    throw new CommandFailure(
        ErrorCode.DATA_LOST.exception(
            "backup %s is incomplete: it lacks the data of %s, which %s; the rest is restored"
                .formatted(
                    report.getBackupId(),
                    LostData.count(report.getLostTotal()),
                    hasPaths ? "the restore left out" : "cannot be read")),
        (complete == null
                ? "no earlier backup is complete: "
                : "backup " + complete + " is the last complete one: ")
            + (hasPaths ? "replace what is lost" : "replace or delete what is lost"));
  }

  private RestoreTransfer.Target target() {
    if (volume != null && bucket != null) {
      throw ErrorCode.INVALID_ARGUMENT.exception("give --volume or --bucket, not both");
    }
    String source = volume != null ? volume : bucket;
    if (source == null) {
      if (newName != null) {
        throw ErrorCode.INVALID_ARGUMENT.exception("--as needs --volume or --bucket");
      }
      return RestoreTransfer.Target.EVERYTHING;
    }
    return new RestoreTransfer.Target(
        volume != null ? Section.Kind.VOLUME : Section.Kind.BUCKET,
        source.strip(),
        (newName == null ? source : newName).strip());
  }

  private void print(RestoreReport report, RestoreTransfer.Target target) {
    if (!files.paths().isEmpty()) {
      Path directory = files.directory();
      output.line(
          "restored %d %s from backup %s to %s%s"
              .formatted(
                  report.getRestoredFiles(),
                  volume != null ? "files" : bucket != null ? "blobs" : "keys",
                  report.getBackupId(),
                  directory == null ? "volume " + target.name() : directory.toAbsolutePath(),
                  report.getKeptFiles() == 0
                      ? ""
                      : "; kept " + report.getKeptFiles() + " that exist"));
      return;
    }
    output.line("restored from backup " + report.getBackupId() + ":");
    report.getSectionsList().forEach(section -> output.line("  " + Sections.describe(section)));
    long bytes = report.getSectionsList().stream().mapToLong(Section::getSizeBytes).sum();
    output.line(ByteSize.format(bytes) + " of files and blobs came back");
  }
}
