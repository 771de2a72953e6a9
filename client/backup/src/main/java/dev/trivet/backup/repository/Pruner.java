package dev.trivet.backup.repository;

import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import dev.trivet.proto.backup.SectionIndex;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Removes backups, and then every file that no remaining backup refers to. */
public final class Pruner {
  /** Any other file is not the repository's, and is left alone. */
  private static final Pattern OWN_FILE =
      Pattern.compile(
          "(meta/[0-9a-f]{2}/[0-9a-f]{64}|data/[0-9a-f]{2}/[0-9a-f]{32}\\.[0-9]+)(\\.[0-9]+\\.tmp)?"
              + "|backups/[-0-9a-fTZ]{25}\\.[0-9]+\\.tmp");

  private final Repository repository;
  private final Storage storage;

  public Pruner(Repository repository) {
    this.repository = repository;
    this.storage = repository.storage();
  }

  /** What {@link #prune} would remove. Takes no lock and changes nothing. */
  public PruneReport preview(Retention retention, Set<String> unwanted) {
    return plan(retention, unwanted, new ArrayList<>());
  }

  /**
   * Waits for running backups, then prunes.
   *
   * @param unwanted backups to remove whatever the retention says; they may be damaged
   * @throws dev.trivet.errors.TrivetException REPOSITORY_DAMAGED, before anything is removed, if it
   *     is unknown which files a remaining backup needs
   */
  public PruneReport prune(Retention retention, Set<String> unwanted) {
    try (RepositoryLock lock = repository.lockExclusive()) {
      List<Storage.Entry> unused = new ArrayList<>();
      PruneReport report = plan(retention, unwanted, unused);
      lock.requireStored();
      for (String id : report.getRemovedIdsList()) {
        lock.requireHeld();
        storage.delete(Repository.BACKUPS + "/" + id);
      }
      // No backup may come back after a power loss without its files.
      storage.sync();
      repository.progress().expect(report.getRemovedBytes());
      Workers.forEach(
          unused,
          file -> {
            lock.requireHeld();
            storage.delete(file.name());
            repository.progress().advance(file.sizeBytes());
          });
      if (!unused.isEmpty() && storage.keepsDeletedFiles()) {
        repository
            .progress()
            .note(
                "the bucket keeps removed files as old versions: their space is freed only by a"
                    + " lifecycle rule, after any Object Lock retention has ended");
      }
      return report;
    }
  }

  private PruneReport plan(Retention retention, Set<String> unwanted, List<Storage.Entry> unused) {
    BackupListing listing = repository.backups();
    Set<String> all = new TreeSet<>(listing.getDamagedIdsList());
    listing.getBackupsList().forEach(backup -> all.add(backup.getId()));
    for (String id : unwanted) {
      if (!all.contains(id)) {
        throw repository.notFound(id);
      }
    }
    for (String id : listing.getDamagedIdsList()) {
      if (!unwanted.contains(id)) {
        throw unreadable(id, "its summary is damaged");
      }
    }
    List<BackupSummary> candidates =
        listing.getBackupsList().stream()
            .filter(backup -> !unwanted.contains(backup.getId()))
            .toList();
    Set<String> kept = retention.select(candidates);
    Set<String> used = new HashSet<>();
    candidates.stream()
        .filter(backup -> kept.contains(backup.getId()))
        .forEach(backup -> addFiles(backup, used));
    for (String directory : List.of(Repository.BACKUPS, StoredFile.METADATA, StoredFile.DATA)) {
      storage.list(
          directory,
          file -> {
            if (!used.contains(file.name()) && OWN_FILE.matcher(file.name()).matches()) {
              unused.add(file);
            }
          });
    }
    return PruneReport.newBuilder()
        .addAllKeptIds(all.stream().filter(kept::contains).toList())
        .addAllRemovedIds(all.stream().filter(id -> !kept.contains(id)).toList())
        .setRemovedFiles(unused.size())
        .setRemovedBytes(unused.stream().mapToLong(Storage.Entry::sizeBytes).sum())
        .build();
  }

  private void addFiles(BackupSummary backup, Set<String> used) {
    used.add(StoredFile.of(backup.getIndex()).name());
    try {
      for (SectionIndex section : repository.index(backup).getSectionsList()) {
        StoredFile.allOf(section).forEach(file -> used.add(file.name()));
      }
    } catch (TrivetException e) {
      throw e.code() == ErrorCode.REPOSITORY_DAMAGED
          ? unreadable(backup.getId(), e.getMessage())
          : e;
    }
  }

  private static TrivetException unreadable(String id, @Nullable String reason) {
    return ErrorCode.REPOSITORY_DAMAGED.exception(
        "nothing was pruned, because backup %s cannot be read (%s); 'trivet backup prune %s' removes it"
            .formatted(id, reason, id));
  }
}
