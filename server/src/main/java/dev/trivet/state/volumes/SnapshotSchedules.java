package dev.trivet.state.volumes;

import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.journal.JournalRecord;
import dev.trivet.proto.log.Outcome;
import dev.trivet.proto.log.VolumeRecord;
import dev.trivet.proto.volumes.SnapshotPeriod;
import dev.trivet.proto.volumes.SnapshotSchedule;
import dev.trivet.proto.volumes.SnapshotState;
import dev.trivet.proto.volumes.VolumeSnapshot;
import dev.trivet.state.cluster.FeatureLevel;
import dev.trivet.state.entry.EntryContext;
import dev.trivet.state.journals.Journals;
import dev.trivet.state.leases.DueTable;
import dev.trivet.state.volumes.layers.SnapshotTable;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Takes and deletes snapshots on a schedule, by log time. A schedule runs when it is set and then
 * at each full hour. It takes one snapshot for each hour, day, week (from Monday) and calendar
 * month in UTC that has none yet, so an outage delays snapshots and never deletes any. From feature
 * level 11 on, the schedules that are due together wait for each other, and take their snapshots in
 * one command.
 *
 * <p>Invariant: a volume has one row in the {@link DueTable} if and only if it has a schedule.
 */
public final class SnapshotSchedules {
  /** For each period. */
  public static final int MAX_KEPT = 168;

  private static final long HOUR_MILLIS = 3_600_000;
  private static final long DAY_MILLIS = 24 * HOUR_MILLIS;
  private static final long RETRY_MILLIS = 60_000;

  /** Between two snapshots that are dropped for the {@link SnapshotLimits}. */
  private static final long DROP_MILLIS = 10_000;

  /** What one command reads of the {@link DueTable}. Further schedules run in the next one. */
  private static final int MAX_TOGETHER = 1024;

  /**
   * A journal that has been sealed for this long no longer delays the snapshots of other volumes.
   */
  private static final long BLOCKED_MILLIS = 30_000;

  /** The epoch was on a Thursday. */
  private static final long MONDAY_TO_EPOCH_MILLIS = 3 * DAY_MILLIS;

  private static final OffsetDateTime EPOCH =
      OffsetDateTime.of(1970, 1, 1, 0, 0, 0, 0, ZoneOffset.UTC);
  private static final DateTimeFormatter STAMP =
      DateTimeFormatter.ofPattern("uuuu-MM-dd-HHmm", Locale.ROOT);

  /**
   * One period of a schedule.
   *
   * @param slots numbers the periods: maps a time to the number of the period that contains it
   */
  private record Rule(SnapshotPeriod period, String prefix, LongUnaryOperator slots, int kept) {
    long slotOf(long millis) {
      return slots.applyAsLong(millis);
    }
  }

  private SnapshotSchedules() {}

  /** Runs the schedules that are due, so that their snapshots are of one instant. */
  public static void runAllDue(EntryContext context) {
    List<Long> together = new ArrayList<>();
    for (DueTable.Due due : DueTable.dueBy(context.rows(), context.timeMillis(), MAX_TOGETHER)) {
      if (due.kind() == DueTable.Kind.SNAPSHOT_SCHEDULE) {
        if (hasBlockedJournal(context, due.id())) {
          run(context, List.of(due.id()));
        } else {
          together.add(due.id());
        }
      }
    }
    run(context, together);
  }

  private static boolean hasBlockedJournal(EntryContext context, long volumeId) {
    return Journals.allUnclosed(context.rows(), volumeId).stream()
        .anyMatch(journal ->
            journal.getState() == JournalRecord.State.SEALED
                && context.timeMillis() - journal.getUpdatedMillis() >= BLOCKED_MILLIS);
  }

  /** Runs schedules that are due. If one must wait for a mount or a journal, all do. */
  public static void run(EntryContext context, List<Long> volumeIds) {
    List<VolumeRecord> volumes = new ArrayList<>();
    for (long id : volumeIds) {
      VolumeRecord volume = VolumeQueries.volume(context.rows(), id);
      // The same command may just have destroyed the volume.
      if (volume != null && volume.hasSnapshotSchedule() && !postpone(context, volume)) {
        volumes.add(volume);
      }
    }
    long now = context.timeMillis();
    boolean awaitsFlush = false;
    for (VolumeRecord volume : volumes) {
      awaitsFlush |=
          !volume.getSnapshots().getHasRequestedFlush() && MountFlushes.request(context, volume);
    }
    if (awaitsFlush) {
      volumes.forEach(volume ->
          runAt(context, withRequestedFlush(volume, true), now + MountFlushes.WAIT_MILLIS));
    } else if (volumes.stream()
        .anyMatch(volume -> !Journals.allUnclosed(context.rows(), volume.getId()).isEmpty())) {
      for (VolumeRecord volume : volumes) {
        Journals.pause(context, volume.getId());
        runAt(context, volume, now + Journals.PAUSE_MILLIS / 4);
      }
    } else {
      volumes.forEach(volume -> takeSnapshots(context, volume));
    }
  }

  /** Returns true if the volume is being rolled back, or this run only drops snapshots. */
  private static boolean postpone(EntryContext context, VolumeRecord volume) {
    long now = context.timeMillis();
    if (volume.getSnapshots().getRollbackGeneration() != 0) {
      runAt(context, volume, now + RETRY_MILLIS);
      return true;
    }
    long droppingUntil = volume.getSnapshots().getDroppingUntilMillis();
    if (now < droppingUntil) {
      boolean isUnfinished = SnapshotLimits.dropEarly(context, volume.getId());
      long next = isUnfinished ? Math.min(now + DROP_MILLIS, droppingUntil) : droppingUntil;
      runAt(context, Snapshots.volume(context.rows(), volume.getId()), next);
      return true;
    }
    return false;
  }

  private static void takeSnapshots(EntryContext context, VolumeRecord volume) {
    runAt(
        context,
        withRequestedFlush(volume, false),
        (context.timeMillis() / HOUR_MILLIS + 1) * HOUR_MILLIS);
    boolean isInTrash = volume.getRemovedMillis() != 0;
    if (!isInTrash) {
      List<VolumeSnapshot> existing = SnapshotTable.named(context.rows(), volume.getId());
      for (Rule rule : rulesOf(volume.getSnapshotSchedule())) {
        if (rule.kept() > 0) {
          apply(context, volume.getId(), rule, existing);
        }
      }
      maybeBeginDropping(context, volume);
    }
  }

  /** After a run that has taken a snapshot, the schedule drops old ones until there is room. */
  private static void maybeBeginDropping(EntryContext context, VolumeRecord before) {
    VolumeRecord.Builder volume = Snapshots.volume(context.rows(), before.getId()).toBuilder();
    SnapshotState.Builder state = volume.getSnapshotsBuilder();
    if (state.getGeneration() != before.getSnapshots().getGeneration()
        && SnapshotLimits.isExceededBySchedule(context.rows(), before.getId())) {
      state.setDroppingUntilMillis(state.getNextScheduledMillis());
      runAt(context, volume.build(), context.timeMillis() + DROP_MILLIS);
    }
  }

  private static VolumeRecord withRequestedFlush(VolumeRecord volume, boolean isRequested) {
    VolumeRecord.Builder changed = volume.toBuilder();
    changed.getSnapshotsBuilder().setHasRequestedFlush(isRequested);
    return changed.build();
  }

  /** Null if the schedule is valid. */
  static @Nullable Outcome reject(SnapshotSchedule schedule) {
    for (Rule rule : rulesOf(schedule)) {
      if (Integer.compareUnsigned(rule.kept(), MAX_KEPT) > 0) {
        return EntryContext.reject(
            ErrorCode.INVALID_ARGUMENT,
            "a schedule keeps at most "
                + MAX_KEPT
                + " snapshots of each period, got "
                + Integer.toUnsignedString(rule.kept()));
      }
    }
    return null;
  }

  /** Replaces a stored volume's schedule with a valid one; the outcome is the volume. */
  static Outcome set(EntryContext context, long volumeId, SnapshotSchedule schedule) {
    VolumeRecord volume = Snapshots.volume(context.rows(), volumeId);
    if (rulesOf(schedule).stream().allMatch(rule -> rule.kept() == 0)) {
      stop(context, volume);
    } else {
      VolumeRecord.Builder changed = volume.toBuilder().setSnapshotSchedule(schedule);
      if (!schedule.equals(volume.getSnapshotSchedule())
          && FeatureLevel.in(context.rows()) >= FeatureLevel.VERSION_0_8) {
        changed.getSnapshotsBuilder().setIsScheduleLimited(true).clearDroppingUntilMillis();
      }
      runAt(context, changed.build(), context.timeMillis());
    }
    return Outcome.newBuilder().setVolume(Snapshots.volume(context.rows(), volumeId)).build();
  }

  /** Removes the volume's schedule, if it has one. Its snapshots stay. */
  static void stop(EntryContext context, VolumeRecord volume) {
    if (volume.hasSnapshotSchedule()) {
      long dueMillis = volume.getSnapshots().getNextScheduledMillis();
      DueTable.remove(context, DueTable.Kind.SNAPSHOT_SCHEDULE, volume.getId(), dueMillis);
      var _ = VolumeCommands.write(context, volume.toBuilder().clearSnapshotSchedule().build());
      Snapshots.change(
          context,
          volume.getId(),
          state -> state.clearNextScheduledMillis().clearHasRequestedFlush());
    }
  }

  private static void runAt(EntryContext context, VolumeRecord volume, long millis) {
    long dueMillis = volume.getSnapshots().getNextScheduledMillis();
    DueTable.set(context, DueTable.Kind.SNAPSHOT_SCHEDULE, volume.getId(), dueMillis, millis);
    VolumeRecord.Builder changed = volume.toBuilder();
    changed.getSnapshotsBuilder().setNextScheduledMillis(millis);
    var _ = VolumeCommands.write(context, changed.build());
  }

  private static void apply(
      EntryContext context, long volumeId, Rule rule, List<VolumeSnapshot> existing) {
    List<VolumeSnapshot> own = new ArrayList<>(existing);
    own.removeIf(each -> each.getPeriod() != rule.period());
    long now = context.timeMillis();
    String name = rule.prefix() + STAMP.format(EPOCH.plusSeconds(now / 1000));
    boolean isDue =
        own.isEmpty() || rule.slotOf(own.getLast().getCreatedMillis()) < rule.slotOf(now);
    if (isDue && existing.stream().noneMatch(each -> each.getName().equals(name))) {
      own.add(Snapshots.take(context, volumeId, name, rule.period()));
    }
    own.subList(0, Math.max(0, own.size() - rule.kept()))
        .forEach(old -> Snapshots.delete(context, old));
  }

  private static List<Rule> rulesOf(SnapshotSchedule schedule) {
    return List.of(
        new Rule(
            SnapshotPeriod.SNAPSHOT_PERIOD_MONTHLY,
            "monthly-",
            SnapshotSchedules::monthOf,
            schedule.getMonthly()),
        new Rule(
            SnapshotPeriod.SNAPSHOT_PERIOD_WEEKLY,
            "weekly-",
            every(7 * DAY_MILLIS),
            schedule.getWeekly()),
        new Rule(
            SnapshotPeriod.SNAPSHOT_PERIOD_DAILY, "daily-", every(DAY_MILLIS), schedule.getDaily()),
        new Rule(
            SnapshotPeriod.SNAPSHOT_PERIOD_HOURLY,
            "hourly-",
            every(HOUR_MILLIS),
            schedule.getHourly()));
  }

  private static LongUnaryOperator every(long periodMillis) {
    return millis -> (millis + MONDAY_TO_EPOCH_MILLIS) / periodMillis;
  }

  private static long monthOf(long millis) {
    return EPOCH.plusSeconds(millis / 1000).getLong(ChronoField.PROLEPTIC_MONTH);
  }
}
