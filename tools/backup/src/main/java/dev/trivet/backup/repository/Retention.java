package dev.trivet.backup.repository;

import dev.trivet.backup.format.BackupOrder;
import dev.trivet.proto.backup.BackupSummary;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.YearMonth;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which backups a prune keeps: the last few, and the newest one of each of the last hours, days,
 * weeks and months (UTC) that have any. The rules apply to each cluster's backups separately, so a
 * new, empty cluster cannot push out the backups of the one that it replaces. A damaged or
 * incomplete backup never pushes out one that may have what it lacks, and the last backup with
 * stacks stays while all later ones lack them.
 */
public record Retention(int last, int hourly, int daily, int weekly, int monthly) {
  public static final Retention ALL = new Retention(0, 0, 0, 0, 0);

  /** Whether no rule is set, so that every backup is kept. */
  public boolean keepsAll() {
    return equals(ALL);
  }

  /**
   * The ids to keep. The rules apply to the backups without a flaw, and again to those together
   * with each group.
   *
   * @param flawed groups of those backups that lack the same data
   */
  Set<String> select(List<BackupSummary> backups, Collection<List<BackupSummary>> flawed) {
    Set<BackupSummary> sound = new HashSet<>(backups);
    flawed.forEach(group -> group.forEach(sound::remove));
    Set<String> kept = new HashSet<>();
    keep(sound.stream().sorted(BackupOrder.OLDEST_FIRST).toList(), kept);
    for (List<BackupSummary> group : flawed) {
      keep(
          Stream.concat(sound.stream(), group.stream()).sorted(BackupOrder.OLDEST_FIRST).toList(),
          kept);
    }
    return kept;
  }

  private void keep(List<BackupSummary> backups, Set<String> kept) {
    for (List<BackupSummary> ofCluster :
        backups.reversed().stream()
            .collect(Collectors.groupingBy(BackupSummary::getClusterId))
            .values()) {
      keep(ofCluster, keepsAll() ? backups.size() : last, BackupSummary::getId, kept);
      keep(ofCluster, hourly, backup -> time(backup).truncatedTo(ChronoUnit.HOURS), kept);
      keep(ofCluster, daily, backup -> time(backup).toLocalDate(), kept);
      keep(ofCluster, weekly, backup -> time(backup).toLocalDate().with(DayOfWeek.MONDAY), kept);
      keep(ofCluster, monthly, backup -> YearMonth.from(time(backup)), kept);
      ofCluster.stream()
          .filter(backup -> !backup.getLacksStacks())
          .findFirst()
          .filter(backup -> backup.getServices() > 0)
          .ifPresent(backup -> kept.add(backup.getId()));
    }
  }

  private static void keep(
      List<BackupSummary> newestFirst,
      int periods,
      Function<BackupSummary, Object> periodOf,
      Set<String> kept) {
    Set<Object> seen = new HashSet<>();
    for (BackupSummary backup : newestFirst) {
      if (seen.size() < periods && seen.add(periodOf.apply(backup))) {
        kept.add(backup.getId());
      }
    }
  }

  private static OffsetDateTime time(BackupSummary backup) {
    return Instant.ofEpochMilli(backup.getTakenMillis()).atOffset(ZoneOffset.UTC);
  }
}
