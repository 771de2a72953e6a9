package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.internal.DiskMap;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Removes backups, and then every file that no remaining backup refers to. */
public final class Pruner {
  /**
   * What a killed writer leaves. Any other unknown file is not the repository's, and is left alone.
   */
  private static final Pattern LEFTOVER =
      Pattern.compile(
          "((meta/[0-9a-f]{2}/[0-9a-f]{64}|data/[0-9a-f]{2}/[0-9a-f]{32}\\.[0-9]+)(-[0-9]+)?"
              + "|(packs|index)/[0-9a-f]{2}/[0-9a-f]{32}|backups/[-0-9a-fTZ]{25})\\.[0-9]+\\.tmp");

  private final Repository repository;
  private final Storage storage;

  public Pruner(Repository repository) {
    this.repository = repository;
    this.storage = repository.storage();
  }

  /** What {@link #prune} would remove. Takes no lock and changes nothing. */
  public PruneReport preview(Retention retention, Set<String> unwanted) {
    return run(retention, unwanted, null);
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
      PruneReport report = run(retention, unwanted, lock);
      if (report.getRemovedFiles() > 0 && storage.keepsDeletedFiles()) {
        repository
            .progress()
            .note(
                "the bucket keeps removed files as old versions: their space is freed only by a"
                    + " lifecycle rule, after any Object Lock retention has ended");
      }
      return report;
    }
  }

  /** Changes nothing without a lock. */
  private PruneReport run(
      Retention retention, Set<String> unwanted, @Nullable RepositoryLock lock) {
    BackupListing listing = repository.backups();
    PruneReport.Builder report = select(listing, retention, unwanted);
    Set<String> kept = Set.copyOf(report.getKeptIdsList());
    try (DiskMap unused = new DiskMap();
        Catalog catalog = Catalog.load(repository, file -> addIfLeftover(file, unused));
        UsedContent used = new UsedContent(repository, catalog);
        PackPruner packs = new PackPruner(repository, catalog.packs(), used)) {
      storage.list(Repository.BACKUPS, file -> addIfLeftover(file, unused));
      listing.getBackupsList().stream()
          .filter(backup -> kept.contains(backup.getId()))
          .forEach(backup -> addFiles(backup, used));
      catalog.forEachUnpacked(
          (name, copy) -> {
            if (!used.contains(name, copy)) {
              unused.put(
                  ByteString.copyFromUtf8(copy.fileName(name)), DiskMap.bytes(copy.length()));
            }
          });
      PruneReport ofFiles = totalOf(unused);
      PruneReport ofPacks = packs.plan();
      if (lock != null) {
        repository.progress().expect(ofFiles.getRemovedBytes() + ofPacks.getRemovedBytes());
        delete(report.getRemovedIdsList(), unused, lock);
        ofPacks = packs.run(lock);
      }
      return report
          .setRemovedFiles(ofFiles.getRemovedFiles() + ofPacks.getRemovedFiles())
          .setRemovedBytes(ofFiles.getRemovedBytes() + ofPacks.getRemovedBytes())
          .build();
    }
  }

  private static void addIfLeftover(Storage.Entry file, DiskMap unused) {
    if (LEFTOVER.matcher(file.name()).matches()) {
      unused.put(ByteString.copyFromUtf8(file.name()), DiskMap.bytes(file.sizeBytes()));
    }
  }

  /** Counts files, and adds up the sizes that are their values. */
  static PruneReport totalOf(Iterable<DiskMap.Entry> files) {
    LongSummaryStatistics sizes = new LongSummaryStatistics();
    files.forEach(file -> sizes.accept(DiskMap.number(file.value())));
    return PruneReport.newBuilder()
        .setRemovedFiles(sizes.getCount())
        .setRemovedBytes(sizes.getSum())
        .build();
  }

  private void delete(List<String> backupIds, DiskMap files, RepositoryLock lock) {
    lock.requireStored();
    for (String id : backupIds) {
      lock.requireHeld();
      storage.delete(Repository.BACKUPS + "/" + id);
    }
    // After a power loss, no backup may come back without its files, and no copy may be gone whose
    // duplicate was deleted.
    storage.sync();
    Workers.drain(
        files,
        file -> {
          lock.requireHeld();
          storage.delete(file.key().toStringUtf8());
          repository.progress().advance(DiskMap.number(file.value()));
        });
  }

  private PruneReport.Builder select(
      BackupListing listing, Retention retention, Set<String> unwanted) {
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
    return PruneReport.newBuilder()
        .addAllKeptIds(all.stream().filter(kept::contains).toList())
        .addAllRemovedIds(all.stream().filter(id -> !kept.contains(id)).toList());
  }

  private static void addFiles(BackupSummary backup, UsedContent used) {
    try {
      used.add(backup);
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
