package dev.trivet.state.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupRecord;
import dev.trivet.proto.backup.BackupResult;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.backup.HistoryUpdate;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The newest backups that exist, as the commands that made and pruned them have reported. Nodes
 * never open a repository, so they know nothing else about it. Needs feature level 3.
 */
public final class BackupHistory {
  // The limits are part of the log's format.
  private static final int MAX_RECORDS = 100;
  private static final int MAX_RECORD_BYTES = 32 << 10;
  private static final int MAX_REMOVED = 128;
  private static final Pattern ID = Pattern.compile("[0-9]{8}T[0-9]{6}Z-[0-9a-f]{8}");

  private static final char PREFIX = 'h';

  private BackupHistory() {}

  /** Newest first. */
  public static List<BackupRecord> all(Rows rows) {
    List<BackupRecord> records = new ArrayList<>();
    try (Cursor cursor = rows.scan(Table.BACKUP, new byte[] {PREFIX}, new byte[] {PREFIX + 1})) {
      while (cursor.next()) {
        records.add(BackupRuns.parse(BackupRecord.parser(), cursor.value()));
      }
    }
    Comparator<BackupRecord> order = Comparator.comparingLong(BackupRecord::getTakenMillis);
    if (FeatureLevel.in(rows) >= FeatureLevel.VERSION_0_6) {
      // Unlike a node's clock, the log's time never goes back.
      order = Comparator.comparingLong(BackupRecord::getRecordedMillis).thenComparing(order);
    }
    records.sort(order.reversed());
    return records;
  }

  /** Null if that backup is not recorded. */
  public static @Nullable BackupRecord find(Rows rows, String id) {
    byte[] row = rows.get(Table.BACKUP, key(id));
    return row == null ? null : BackupRuns.parse(BackupRecord.parser(), row);
  }

  static Outcome update(EntryContext context, HistoryUpdate update) {
    BackupRecord added = update.getAdded();
    if (update.getRemovedIdsCount() > MAX_REMOVED || added.getSerializedSize() > MAX_RECORD_BYTES) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT,
          "an update of the backup history removes at most 128 backups and adds at most 32 KiB");
    }
    if (update.hasAdded() && !ID.matcher(added.getId()).matches()) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT, "a backup's id has the form 20260302T091407Z-0123abcd");
    }
    for (String id : update.getRemovedIdsList()) {
      if (ID.matcher(id).matches()) {
        context.rows().delete(Table.BACKUP, key(id));
      }
    }
    if (update.hasAdded()) {
      BackupRecord record = added.toBuilder().setRecordedMillis(context.timeMillis()).build();
      context.rows().put(Table.BACKUP, key(record.getId()), record.toByteArray());
    }
    List<BackupRecord> records = all(context.rows());
    for (int i = MAX_RECORDS; i < records.size(); i++) {
      context.rows().delete(Table.BACKUP, key(records.get(i).getId()));
    }
    replacePruned(context, BackupRuns.results(context.rows(), ""), update, records);
    BackupRuns.further(context.rows())
        .forEach(status -> replacePruned(context, status, update, records));
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }

  /** If a schedule's last successful backup was pruned, the one before it takes its place. */
  private static void replacePruned(
      EntryContext context, BackupStatus status, HistoryUpdate update, List<BackupRecord> records) {
    if (update.getRemovedIdsList().contains(status.getLastSuccess().getBackupId())) {
      BackupStatus.Builder changed = status.toBuilder().clearLastSuccess();
      records.stream()
          .filter(record -> !record.getIsIncomplete())
          .filter(record -> record.getScheduleName().equals(status.getScheduleName()))
          .findFirst()
          .map(BackupHistory::resultOf)
          .ifPresent(changed::setLastSuccess);
      BackupRuns.store(context, changed.build());
    }
  }

  private static BackupResult resultOf(BackupRecord record) {
    return BackupResult.newBuilder()
        .setBackupId(record.getId())
        .setBeganMillis(Math.min(record.getTakenMillis(), record.getRecordedMillis()))
        .setEndedMillis(record.getRecordedMillis())
        .setSizeBytes(record.getSizeBytes())
        .setSentBytes(record.getSentBytes())
        .build();
  }

  private static byte[] key(String id) {
    return (PREFIX + id).getBytes(UTF_8);
  }
}
