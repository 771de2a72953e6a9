package dev.trivet.backup;

import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.storage.Storage;
import dev.trivet.backup.transfer.BackupCalls;
import dev.trivet.backup.transfer.RepositorySite;
import dev.trivet.backup.transfer.ScheduleReport;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.HistoryUpdate;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tells a cluster which of its backups a repository holds, for the console's history and the
 * verdict. It sends names, sizes and the repository's location, but no key and no credentials.
 */
public final class HistoryReport {
  private static final int CHOICE_LEVEL = 10;

  /** Even with the longest names, these fit into the 32 KiB of a record. */
  private static final int MAX_SECTIONS = 100;

  private final TrivetClient client;
  private final Repository repository;
  private final Storage storage;

  public HistoryReport(TrivetClient client, Repository repository) {
    this.client = client;
    this.repository = repository;
    this.storage = repository.storage();
  }

  /**
   * Adds a new backup, and removes those that were pruned without a report to the cluster. A
   * failure is only a note, because the backup exists.
   */
  void added(BackupSummary backup, BackupTransfer.Choices choices) {
    try {
      ClusterStatusResponse status = client.cluster().status();
      BackupRecord.Builder record = recordOf(backup).setIsEncrypted(repository.isEncrypted());

      record.setSite(
          choices.isOffsite()
              ? BackupRecord.Site.ELSEWHERE
              : RepositorySite.of(storage, status.getMembersList()));
      record.setScheduleName(ScheduleReport.scheduleOf(status, storage).getScheduleName());
      record.setLacksStacks(backup.getLacksStacks());
      record.setIsPlainByChoice(choices.mayBePlain() && status.getFeatureLevel() >= CHOICE_LEVEL);
      send(status, record.build(), Set.of());
    } catch (TrivetException e) {
      repository
          .progress()
          .note("the backup was not added to the cluster's history: " + e.getMessage());
    }
  }

  /** Removes these backups, and any other that is recorded at this location and is gone. */
  public void pruned(List<String> ids) {
    send(client.cluster().status(), null, Set.copyOf(ids));
  }

  private void send(
      ClusterStatusResponse status, @Nullable BackupRecord added, Set<String> pruned) {
    BackupCalls calls = new BackupCalls(client);
    // The history first: a backup is recorded after it is stored, so a new one cannot seem gone.
    List<BackupRecord> history = calls.history();
    Set<String> stored = Set.copyOf(repository.backupIds());
    HistoryUpdate.Builder update = HistoryUpdate.newBuilder();
    for (BackupRecord record : history) {
      boolean isHere =
          record.getLocation().equals(storage.location())
              && record.getEndpoint().equals(storage.server());
      if (pruned.contains(record.getId()) || (isHere && !stored.contains(record.getId()))) {
        update.addRemovedIds(record.getId());
      }
    }
    // A backup from before the upgrade has no record.
    String lastSuccess = status.getBackup().getLastSuccess().getBackupId();
    if (pruned.contains(lastSuccess)) {
      update.addRemovedIds(lastSuccess);
    }
    if (added != null) {
      update.setAdded(added);
    }
    if (update.hasAdded() || update.getRemovedIdsCount() > 0) {
      calls.updateRun(RunUpdate.newBuilder().setHistory(update).build());
    }
  }

  private BackupRecord.Builder recordOf(BackupSummary backup) {
    List<Section> largest =
        repository.openIndex(backup).headers().stream()
            .map(SectionIndex::getSection)
            .filter(section -> section.getKind() != Section.Kind.CLUSTER)
            .sorted(Comparator.comparingLong(Section::getSizeBytes).reversed())
            .limit(MAX_SECTIONS)
            .sorted(Comparator.comparing(Section::getKind).thenComparing(Section::getName))
            .toList();
    return BackupRecord.newBuilder()
        .setId(backup.getId())
        .setTakenMillis(backup.getTakenMillis())
        .setLocation(storage.location())
        .setEndpoint(storage.server())
        .setSizeBytes(backup.getSizeBytes())
        .setSentBytes(backup.getSentBytes())
        .setIsIncomplete(backup.getLostExtents() > 0)
        .setKeys(backup.getKeys())
        .setUsers(backup.getUsers())
        .setVolumes(backup.getVolumes())
        .setBuckets(backup.getBuckets())
        .addAllSections(largest);
  }
}
