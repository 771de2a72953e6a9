package dev.trivet.state.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.common.ScheduleNames;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupResult;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.backup.RunRecord;
import dev.trivet.proto.backup.RunUpdate;
import dev.trivet.proto.log.Done;
import dev.trivet.proto.log.Outcome;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.store.Cursor;
import dev.trivet.store.Rows;
import dev.trivet.store.Table;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The backups in progress, and the result of the last one.
 *
 * <p>Invariant: an extent that loses its last reference during a run stays in the table of garbage
 * until the run ends. A backup reads its rows after its run began, so all extents that they refer
 * to stay readable.
 */
public final class BackupRuns {
  /** How long a run lasts without a renewal. Part of the log's format. */
  public static final long TTL_MILLIS = 5 * 60_000L;

  private static final int MAX_RUNS = 64;
  private static final int MAX_RESULT_BYTES = 4096;
  private static final byte RUN = 'r';
  private static final byte[] STATUS = {'s'};
  private static final char FURTHER = 'n';

  private record Run(long id, RunRecord record) {}

  private BackupRuns() {}

  /** Has no results if no backup has ended yet. */
  public static BackupStatus status(Rows rows) {
    return results(rows, "").toBuilder()
        .setRunning(runs(rows).size())
        .addAllFurther(further(rows))
        .build();
  }

  /** The results of the further schedules, by name. */
  static List<BackupStatus> further(Rows rows) {
    List<BackupStatus> all = new ArrayList<>();
    try (Cursor cursor = rows.scan(Table.BACKUP, new byte[] {FURTHER}, new byte[] {FURTHER + 1})) {
      while (cursor.next()) {
        all.add(parse(BackupStatus.parser(), cursor.value()));
      }
    }
    return all;
  }

  /** The log time from which on garbage must be kept; {@link Long#MAX_VALUE} without a run. */
  public static long heldSinceMillis(Rows rows) {
    return runs(rows).stream()
        .mapToLong(run -> run.record().getBeganMillis())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  public static Outcome update(EntryContext context, RunUpdate update) {
    if (!update.getScheduleName().isEmpty() && !ScheduleNames.isFurther(update.getScheduleName())) {
      return EntryContext.reject(ErrorCode.INVALID_ARGUMENT, "invalid name of a schedule");
    }
    if (update.hasHistory()) {
      return BackupHistory.update(context, update.getHistory());
    }
    if (update.hasSchedule() || update.hasVerification()) {
      return BackupSchedules.update(context, update);
    }
    if (update.getResult().getSerializedSize() > MAX_RESULT_BYTES) {
      return EntryContext.reject(
          ErrorCode.INVALID_ARGUMENT, "a backup's result has at most 4,096 bytes");
    }
    byte[] row = context.rows().get(Table.BACKUP, key(update.getRun()));
    RunRecord run = row == null ? null : parse(RunRecord.parser(), row);
    switch (update.getStep()) {
      // A run that has expired begins again: its backup fails only if an extent is gone.
      case RENEW -> {
        if (run == null && runs(context.rows()).size() >= MAX_RUNS) {
          return EntryContext.reject(
              ErrorCode.TOO_MANY_REQUESTS, MAX_RUNS + " backups are running, which is the most");
        }
        RunRecord.Builder renewed =
            run == null
                ? RunRecord.newBuilder()
                    .setBeganMillis(context.timeMillis())
                    .setScheduleName(update.getScheduleName())
                : run.toBuilder();
        renewed.setExpiresMillis(context.timeMillis() + TTL_MILLIS);
        context.rows().put(Table.BACKUP, key(update.getRun()), renewed.build().toByteArray());
      }
      case END -> {
        if (run != null) {
          end(context, new Run(update.getRun(), run), update.getResult());
        }
      }
      case STEP_UNSPECIFIED, UNRECOGNIZED -> {
        return EntryContext.reject(ErrorCode.INVALID_ARGUMENT, "unknown step of a backup run");
      }
    }
    return Outcome.newBuilder().setDone(Done.getDefaultInstance()).build();
  }

  /** Whether {@link #expire} has work at this log time. */
  public static boolean anyDueBy(Rows rows, long millis) {
    return runs(rows).stream().anyMatch(run -> run.record().getExpiresMillis() <= millis);
  }

  /** Ends the runs that were not renewed, as failures. */
  public static void expire(EntryContext context) {
    for (Run run : runs(context.rows())) {
      if (run.record().getExpiresMillis() <= context.timeMillis()) {
        String error = "the backup stopped without reporting a result";
        end(context, run, BackupResult.newBuilder().setError(error).build());
      }
    }
  }

  private static void end(EntryContext context, Run run, BackupResult reported) {
    context.rows().delete(Table.BACKUP, key(run.id()));
    BackupResult result =
        reported.toBuilder()
            .setBeganMillis(run.record().getBeganMillis())
            .setEndedMillis(context.timeMillis())
            .build();
    // A killed run expires after its successor has ended, and must not hide that one's result.
    BackupStatus.Builder status =
        results(context.rows(), run.record().getScheduleName()).toBuilder();
    if (result.getBeganMillis() >= status.getLast().getBeganMillis()) {
      status.setLast(result);
    }
    if (result.getError().isEmpty()
        && result.getBeganMillis() >= status.getLastSuccess().getBeganMillis()) {
      status.setLastSuccess(result);
    }
    store(context, status.build());
  }

  /** Empty but for its name if nothing is stored for this schedule. */
  static BackupStatus results(Rows rows, String scheduleName) {
    byte[] row = rows.get(Table.BACKUP, statusKey(scheduleName));
    return row == null
        ? BackupStatus.newBuilder().setScheduleName(scheduleName).build()
        : parse(BackupStatus.parser(), row);
  }

  /** A further schedule has results only while it exists, so a late report cannot revive it. */
  static void store(EntryContext context, BackupStatus status) {
    byte[] key = statusKey(status.getScheduleName());
    if (status.getScheduleName().isEmpty() || status.hasSchedule()) {
      context.rows().put(Table.BACKUP, key, status.toByteArray());
    } else {
      context.rows().delete(Table.BACKUP, key);
    }
  }

  private static byte[] statusKey(String scheduleName) {
    return scheduleName.isEmpty() ? STATUS : (FURTHER + scheduleName).getBytes(UTF_8);
  }

  private static List<Run> runs(Rows rows) {
    List<Run> runs = new ArrayList<>();
    try (Cursor cursor = rows.scan(Table.BACKUP, new byte[] {RUN}, new byte[] {RUN + 1})) {
      while (cursor.next()) {
        long id = ByteBuffer.wrap(cursor.key()).getLong(1);
        runs.add(new Run(id, parse(RunRecord.parser(), cursor.value())));
      }
    }
    return runs;
  }

  private static byte[] key(long run) {
    return ByteBuffer.allocate(9).put(RUN).putLong(run).array();
  }

  static <T> T parse(Parser<T> parser, byte[] row) {
    try {
      return parser.parseFrom(row);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a row of a backup or restore cannot be read", e);
    }
  }
}
