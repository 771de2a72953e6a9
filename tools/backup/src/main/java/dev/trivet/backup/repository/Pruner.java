package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.DiskMap;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.PruneReport;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Removes backups, and then every file that no remaining backup refers to. That needs a complete
 * list of the backups, so it deletes nothing if the list is empty, or a later one has more.
 */
public final class Pruner {
  /**
   * What a killed writer leaves. Any other unknown file is not the repository's, and is left alone.
   */
  private static final Pattern LEFTOVER =
      Pattern.compile(
          "(mirror/)?((meta/[0-9a-f]{2}/[0-9a-f]{64}|data/[0-9a-f]{2}/[0-9a-f]{32}\\.[0-9]+)(-[0-9]+)?"
              + "|(packs|index|recipes)/[0-9a-f]{2}/[0-9a-f]{32}|backups/[-0-9a-fTZ]{25})\\.[0-9]+\\.tmp");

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
   * Waits for running backups, then prunes. The report names the remaining backups that are damaged
   * or incomplete, and those that stay because of them. While one of them lacks a file, no file is
   * deleted but the summaries of the unwanted backups.
   *
   * @param unwanted backups to remove whatever the retention says; they may be damaged
   * @throws dev.trivet.errors.TrivetException REPOSITORY_DAMAGED, before anything is removed, if it
   *     is unknown which backups exist, or which files a remaining one needs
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
    RetentionPlan kept = new RetentionPlan(repository, unwanted);
    try (DiskMap unused = new DiskMap();
        Catalog catalog = Catalog.load(repository, file -> addIfLeftover(file, unused));
        UsedContent used = new UsedContent(repository, catalog);
        PackPruner packs = new PackPruner(repository, catalog.packs(), used)) {
      AtomicLong lastBackupMillis = new AtomicLong();
      Set<String> unlisted = new TreeSet<>();
      storage.list(
          Repository.BACKUPS,
          file -> {
            addIfLeftover(file, unused);
            lastBackupMillis.accumulateAndGet(file.modifiedMillis(), Math::max);
            unlisted.add(idOf(file));
          });
      storage.list(
          Mirror.of(Repository.BACKUPS),
          file -> {
            addIfLeftover(file, unused);
            // The mirrors of the summaries that this prune removes go together with those.
            if (Repository.isId(idOf(file)) && !kept.isListed(idOf(file))) {
              unlisted.add(idOf(file));
              unused.put(ByteString.copyFromUtf8(file.name()), DiskMap.bytes(file.sizeBytes()));
            }
          });
      unlisted.removeIf(kept::isListed);
      requireNoBackupAmong(unlisted);
      if (kept.isEmpty() && (catalog.hasFiles() || !unlisted.isEmpty())) {
        throw ErrorCode.REPOSITORY_DAMAGED.exception(
            "nothing was pruned, because %s has data but lists no backup; if its first backup was interrupted, make another"
                .formatted(storage.location()));
      }
      PruneReport.Builder report = kept.select(retention, used);
      if (report.getDamagedIdsCount() > 0) {
        return keepFiles(report, unwanted, lock);
      }
      addUnusedMirrors(catalog, used, unused);
      catalog.forEachUnpacked((name, copy) -> {
        if (!used.contains(name, copy)) {
          unused.put(ByteString.copyFromUtf8(copy.fileName(name)), DiskMap.bytes(copy.length()));
        }
      });
      PruneReport ofFiles = totalOf(unused);
      PruneReport ofPacks = packs.plan(lastBackupMillis.get());
      if (lock != null) {
        repository.progress().expect(ofFiles.getRemovedBytes() + ofPacks.getRemovedBytes());
        deleteSummaries(report.getRemovedIdsList(), lock);
        delete(unused, lock);
        ofPacks = packs.run(lock);
        PackPruner.unlessUnusable(
            repository,
            "some unused recipes stay",
            () -> catalog.recipes().retain(used::containsKey, lock));
        // The next backup must not rely on a file that is still listed.
        storage.sync();
      }
      return report
          .setRemovedFiles(ofFiles.getRemovedFiles() + ofPacks.getRemovedFiles())
          .setRemovedBytes(ofFiles.getRemovedBytes() + ofPacks.getRemovedBytes())
          .build();
    }
  }

  /**
   * What a backup lacks may be a file that has yet to be copied, and that names files which look
   * unused. So only the summaries go that the caller has named.
   */
  private PruneReport keepFiles(
      PruneReport.Builder plan, Set<String> unwanted, @Nullable RepositoryLock lock) {
    Set<String> spared = new TreeSet<>(plan.getRemovedIdsList());
    spared.removeAll(unwanted);
    Set<String> kept = new TreeSet<>(spared);
    kept.addAll(plan.getKeptIdsList());
    spared.addAll(plan.getSparedIdsList());
    plan.clearKeptIds().addAllKeptIds(kept).clearSparedIds().addAllSparedIds(spared);
    plan.clearRemovedIds().addAllRemovedIds(new TreeSet<>(unwanted));
    if (lock != null) {
      deleteSummaries(plan.getRemovedIdsList(), lock);
    }
    return plan.build();
  }

  private static String idOf(Storage.Entry summary) {
    return summary.name().substring(summary.name().lastIndexOf('/') + 1);
  }

  /** The other names are leftovers, such as the mirror of a backup that version 0.5 has pruned. */
  private void requireNoBackupAmong(Set<String> unlisted) {
    BackupListing found = repository.backups(List.copyOf(unlisted));
    if (found.getBackupsCount() + found.getDamagedIdsCount() > 0) {
      throw ErrorCode.REPOSITORY_UNUSABLE.exception(
          "nothing was pruned, because two listings of the backups in %s differ; try again"
              .formatted(storage.location()));
    }
  }

  private static void addUnusedMirrors(Catalog catalog, UsedContent used, DiskMap unused) {
    for (DiskMap.Entry mirror : catalog.mirrors()) {
      if (!used.containsKey(mirror.key())) {
        unused.put(
            ByteString.copyFromUtf8(Mirror.of(StoredFile.nameOf(mirror.key()))), mirror.value());
      }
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

  private void deleteSummaries(List<String> backupIds, RepositoryLock lock) {
    lock.requireStored();
    for (String id : backupIds) {
      lock.requireHeld();
      storage.delete(Mirror.of(Repository.BACKUPS + "/" + id));
      storage.delete(Repository.BACKUPS + "/" + id);
    }
    // After a power loss, no backup may come back without its files, and no copy may be gone whose
    // duplicate was deleted.
    storage.sync();
  }

  private void delete(DiskMap files, RepositoryLock lock) {
    Workers.forEach(
        files,
        file -> {
          lock.requireHeld();
          storage.delete(file.key().toStringUtf8());
          repository.progress().advance(DiskMap.number(file.value()));
        });
  }
}
