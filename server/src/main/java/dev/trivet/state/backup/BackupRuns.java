package dev.trivet.state.backup;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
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
import org.jspecify.annotations.Nullable;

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
  static final byte[] STATUS = {'s'};

  private record Run(long id, RunRecord record) {}

  private BackupRuns() {}

  /** Has no results if no backup has ended yet. */
  public static BackupStatus status(Rows rows) {
    return results(rows).toBuilder().setRunning(runs(rows).size()).build();
  }

  /** The log time from which on garbage must be kept; {@link Long#MAX_VALUE} without a run. */
  public static long heldSinceMillis(Rows rows) {
    return runs(rows).stream()
        .mapToLong(run -> run.record().getBeganMillis())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  public static Outcome update(EntryContext context, RunUpdate update) {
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
        renew(context, update.getRun(), run == null ? context.timeMillis() : run.getBeganMillis());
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

  private static void renew(EntryContext context, long id, long beganMillis) {
    RunRecord run =
        RunRecord.newBuilder()
            .setBeganMillis(beganMillis)
            .setExpiresMillis(context.timeMillis() + TTL_MILLIS)
            .build();
    context.rows().put(Table.BACKUP, key(id), run.toByteArray());
  }

  private static void end(EntryContext context, Run run, BackupResult reported) {
    context.rows().delete(Table.BACKUP, key(run.id()));
    BackupResult result =
        reported.toBuilder()
            .setBeganMillis(run.record().getBeganMillis())
            .setEndedMillis(context.timeMillis())
            .build();
    // A killed run expires after its successor has ended, and must not hide that one's result.
    BackupStatus.Builder status = results(context.rows()).toBuilder();
    if (result.getBeganMillis() >= status.getLast().getBeganMillis()) {
      status.setLast(result);
    }
    if (result.getError().isEmpty()
        && result.getBeganMillis() >= status.getLastSuccess().getBeganMillis()) {
      status.setLastSuccess(result);
    }
    context.rows().put(Table.BACKUP, STATUS, status.build().toByteArray());
  }

  /** Replaces the last successful backup after it was pruned; null if no other is known. */
  static void replaceLastSuccess(EntryContext context, @Nullable BackupResult successor) {
    BackupStatus.Builder status = results(context.rows()).toBuilder().clearLastSuccess();
    if (successor != null) {
      status.setLastSuccess(successor);
    }
    context.rows().put(Table.BACKUP, STATUS, status.build().toByteArray());
  }

  static BackupStatus results(Rows rows) {
    byte[] row = rows.get(Table.BACKUP, STATUS);
    return row == null ? BackupStatus.getDefaultInstance() : parse(BackupStatus.parser(), row);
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
