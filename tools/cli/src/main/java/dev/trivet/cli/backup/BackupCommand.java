package dev.trivet.cli.backup;

import dev.trivet.backup.HistoryReport;
import dev.trivet.backup.LostData;
import dev.trivet.backup.repository.Pruner;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Retention;
import dev.trivet.backup.repository.Sections;
import dev.trivet.backup.repository.Verifier;
import dev.trivet.backup.transfer.ScheduleReport;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.ClaimColumn;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.cli.output.Output;
import dev.trivet.cli.output.Table;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.common.BackupTimes;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.backup.VerifyReport;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "backup",
    description = "Back up the cluster to a directory, S3 or SFTP, and restore it.",
    subcommands = {
      BackupCreateCommand.class,
      BackupRestoreCommand.class,
      BackupDefinitionsCommand.class,
      BackupExpectCommand.class,
      BackupChangeKeyCommand.class
    })
public final class BackupCommand {
  private static final String STILL_LISTED =
      "the cluster's history may list pruned backups until the next backup: ";

  @Command(
      name = "ls",
      description = "List the backups, oldest first, or the volumes and buckets of one.",
      footer = {
        "-o value prints the IDs or names.",
        "Example: trivet backup ls --repo /mnt/backups"
      })
  void list(
      @Mixin Output output,
      @Mixin RepositoryOptions repo,
      @Parameters(
              arity = "0..1",
              paramLabel = "ID",
              description = "The backup to look into: its ID, which may be shortened, or 'latest'.")
          @Nullable String id) {
    BackupListing listing =
        repo.use(
            output, repository -> id == null ? repository.backups() : contents(repository, id));
    if (id == null) {
      output.show(
          () -> listing,
          () -> listing.getBackupsList().stream().map(BackupSummary::getId).toList(),
          () -> printBackups(listing, output));
      listing
          .getDamagedIdsList()
          .forEach(damaged -> output.hint("backup " + damaged + " is damaged"));
      listing.getBackupsList().stream()
          .filter(each -> BackupTimes.isInFuture(each.getTakenMillis(), System.currentTimeMillis()))
          .forEach(
              each -> output.hint("warning: backup " + each.getId() + " is dated in the future"));
    } else {
      output.show(
          () -> listing,
          () -> listing.getSectionsList().stream().map(Section::getName).toList(),
          () -> printSections(listing, output));
      listing.getLeftOutList().forEach(each -> output.hint(describeLeftOut(each)));
      BackupSummary backup = listing.getBackups(0);
      if (backup.getLostExtents() > 0) {
        LostData.lines(listing.getLostNamesList(), backup.getLostTotal()).forEach(output::hint);
        output.hint(LostData.describe(backup));
      }
    }
  }

  @Command(
      name = "verify",
      description = "Read every file of the backups and check it. Needs no cluster.",
      footer = {
        "Exits with 7 if a backup is damaged. -o value prints the IDs of the others.",
        "If --endpoints is set, the cluster's verdict learns of damage, and of a full check that passes.",
        "Example: trivet backup verify --repo /mnt/backups"
      })
  void verify(
      @Mixin Output output,
      @Mixin RepositoryOptions repo,
      @Mixin Connection connection,
      @Option(
              names = "--quick",
              description = "Check only that the files exist and have their sizes.")
          boolean isQuick,
      @Option(
              names = "--delete-damaged",
              description = "Delete damaged files, so that the next backup stores them again.")
          boolean deletesDamaged,
      @Parameters(
              arity = "0..*",
              paramLabel = "ID",
              description = "The backups: IDs, which may be shortened, or 'latest'. Default: all.")
          @Nullable List<String> ids) {
    if (isQuick && deletesDamaged) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--delete-damaged needs a full check: omit --quick");
    }
    Verifier.Mode mode =
        isQuick
            ? Verifier.Mode.QUICK
            : deletesDamaged ? Verifier.Mode.DELETE_DAMAGED : Verifier.Mode.FULL;
    VerifyReport report =
        repo.use(
            output,
            repository -> {
              VerifyReport result =
                  new Verifier(repository, mode)
                      .verify(
                          stripped(ids).stream()
                              .map(new BackupFinder(repository)::idOf)
                              .distinct()
                              .toList());
              String error = ScheduleReport.errorOf(result);
              if (connection.hasEndpoints()
                  && (!error.isEmpty() || (!isQuick && stripped(ids).isEmpty()))) {
                reportVerified(error, repository, connection);
              }
              return result;
            });
    if (report.getBackupsCount() == 0) {
      throw ErrorCode.BACKUP_NOT_FOUND.exception("the repository has no backup");
    }
    List<String> intact =
        report.getBackupsList().stream()
            .filter(backup -> backup.getProblemsCount() == 0)
            .map(VerifyReport.Backup::getId)
            .toList();
    output.show(() -> report, () -> intact, () -> print(report, output));
    if (intact.size() < report.getBackupsCount()) {
      throw new CommandFailure(
          ErrorCode.CHECK_FAILED.exception(
              "%d of %d backups are damaged"
                  .formatted(report.getBackupsCount() - intact.size(), report.getBackupsCount())),
          (deletesDamaged ? "" : "run 'trivet backup verify --delete-damaged', then ")
              + "make a new backup; 'trivet backup prune ID' removes one that stays damaged");
    }
  }

  @Command(
      name = "prune",
      description =
          "Remove old backups, and the files that no other backup needs. Needs no cluster.",
      footer = {
        "The --keep options apply to each cluster's backups separately. Without them, only the named",
        "backups and the leftovers of interrupted ones are removed. -o value prints the removed IDs. If",
        "--endpoints is set, the cluster drops them from its history at once; otherwise it does with the",
        "next backup to this repository. No backup is removed in favor of an incomplete one, and no data",
        "while a remaining one lacks a file; the exit code is then 7.",
        "Example: trivet backup prune --repo /mnt/backups --keep-daily 7 --keep-weekly 4"
      })
  void prune(
      @Mixin Output output,
      @Mixin RepositoryOptions repo,
      @Mixin RetentionOptions keep,
      @Mixin Connection connection,
      @Option(names = "--dry-run", description = "Only print what would be removed.")
          boolean isDryRun,
      @Parameters(
              arity = "0..*",
              paramLabel = "ID",
              description = "Backups to remove in any case, by their full IDs.")
          @Nullable List<String> ids) {
    Retention retention = keep.retention();
    Set<String> unwanted = Set.copyOf(stripped(ids));
    PruneReport report =
        repo.use(
            output,
            repository -> {
              if (isDryRun) {
                return new Pruner(repository).preview(retention, unwanted);
              }
              PruneReport pruned = new Pruner(repository).prune(retention, unwanted);
              if (connection.hasEndpoints()) {
                reportPruned(pruned, repository, connection);
              } else if (pruned.getRemovedIdsCount() > 0) {
                repository.progress().note(STILL_LISTED + "--endpoints is not set");
              }
              return pruned;
            });
    output.show(
        () -> report,
        report::getRemovedIdsList,
        () -> {
          report.getRemovedIdsList().forEach(output::line);
          output.line(describe(report, isDryRun));
        });
    PruneFindings.print(report, output);
    PruneFindings.requireNone(report, retention);
  }

  private static void reportVerified(String error, Repository repository, Connection connection) {
    try {
      new ScheduleReport(connection.client()).verified(repository.storage(), error);
    } catch (TrivetException e) {
      repository.progress().note("the result was not recorded in the cluster: " + e.getMessage());
    }
  }

  /** The prune has succeeded even if this report fails. */
  static void reportPruned(PruneReport report, Repository repository, Connection connection) {
    try (TrivetClient client = connection.connect()) {
      new HistoryReport(client, repository).pruned(report.getRemovedIdsList());
    } catch (TrivetException e) {
      repository.progress().note(STILL_LISTED + e.getMessage());
    }
  }

  static String describe(PruneReport report, boolean isDryRun) {
    return "%s %d backups and %d files (%s); %d backups remain"
        .formatted(
            isDryRun ? "would remove" : "removed",
            report.getRemovedIdsCount(),
            report.getRemovedFiles(),
            ByteSize.format(report.getRemovedBytes()),
            report.getKeptIdsCount());
  }

  static String describeLeftOut(Section section) {
    return "the backup leaves out " + Sections.describe(section) + ", which has backup=false";
  }

  private static List<String> stripped(@Nullable List<String> ids) {
    return ids == null ? List.of() : ids.stream().map(String::strip).distinct().toList();
  }

  private static BackupListing contents(Repository repository, String id) {
    BackupSummary backup = repository.summary(new BackupFinder(repository).idOf(id));
    BackupListing.Builder listing =
        BackupListing.newBuilder()
            .addBackups(backup)
            .addAllLeftOut(repository.openIndex(backup).leftOut());
    for (SectionIndex each : repository.openIndex(backup).headers()) {
      if (each.getSection().getKind() != Section.Kind.CLUSTER) {
        listing.addSections(each.getSection()).addAllLostNames(each.getLostNamesList());
      }
    }
    return listing.build();
  }

  private static void printBackups(BackupListing listing, Output output) {
    Table table =
        new Table(
            "ID",
            "CLUSTER",
            "REVISION",
            "KEYS",
            "VOLUMES",
            "BUCKETS",
            "LEFT-OUT",
            "SIZE",
            "SENT",
            "STATE");
    for (BackupSummary backup : listing.getBackupsList()) {
      table.row(
          backup.getId(),
          backup.getClusterId(),
          backup.getRevision(),
          backup.getKeys(),
          backup.getVolumes(),
          backup.getBuckets(),
          backup.getLeftOut(),
          ByteSize.format(backup.getSizeBytes()),
          ByteSize.format(backup.getSentBytes()),
          backup.getLostExtents() > 0
              ? "INCOMPLETE"
              : backup.getLacksStacks() ? "NO-STACKS" : "complete");
    }
    table.print(output);
  }

  private static void printSections(BackupListing listing, Output output) {
    Table table = new Table("KIND", "NAME", "SIZE");
    for (Section section : listing.getSectionsList()) {
      table.row(
          section.getKind().name().toLowerCase(Locale.ROOT),
          section.getName(),
          ByteSize.format(section.getSizeBytes()));
    }
    ClaimColumn.addTo(table, listing.getSectionsList().stream().map(Section::getClaim).toList());
    table.print(output);
  }

  private static void print(VerifyReport report, Output output) {
    for (VerifyReport.Backup backup : report.getBackupsList()) {
      output.line(
          backup.getId()
              + (backup.getProblemsCount() > 0
                  ? " DAMAGED"
                  : backup.getLostTotal() > 0 ? " INCOMPLETE" : " intact"));
      if (backup.getLostTotal() > 0) {
        output.line(
            "  lacks the data of "
                + LostData.count(backup.getLostTotal())
                + ", which the cluster had lost");
      }
      backup.getProblemsList().forEach(problem -> output.line("  " + problem));
    }
  }
}
