package dev.trivet.backup.format;

import dev.trivet.common.BackupTimes;
import dev.trivet.proto.backup.BackupSummary;
import java.util.Collection;
import java.util.Comparator;

/**
 * The order of a repository's backups, which does not depend on correct clocks.
 *
 * <p>A backup comes after all that the repository had before its rows were read, and backups of one
 * cluster that overlap come in the order of its log. The log alone would not do: its index starts
 * again in a restored cluster, and goes back if all servers return to an image.
 *
 * <p>A backup's place is a logical clock that equals its date unless that would break these rules.
 * So backups of versions that record no place are ordered by their dates among the others.
 */
public final class BackupOrder {
  public static final Comparator<BackupSummary> OLDEST_FIRST =
      Comparator.comparingLong(BackupOrder::placeOf)
          .thenComparingLong(BackupSummary::getLogIndex)
          .thenComparing(BackupSummary::getId);

  private BackupOrder() {}

  private static long placeOf(BackupSummary backup) {
    return backup.getOrderMillis() == 0 ? backup.getTakenMillis() : backup.getOrderMillis();
  }

  /** Whether a backup whose summary cannot be read may be later, as far as its id tells. */
  public static boolean mayFollow(String damagedId, BackupSummary backup, long nowMillis) {
    return BackupTimes.isInFuture(backup.getTakenMillis(), nowMillis)
        || secondOf(damagedId).compareTo(secondOf(backup.getId())) >= 0;
  }

  private static String secondOf(String id) {
    return id.substring(0, id.indexOf('-'));
  }

  /**
   * Gives a new backup its place.
   *
   * @param earlier the backups that existed before its rows were read
   * @param overlapping those that have appeared since
   */
  public static BackupSummary placed(
      BackupSummary backup,
      Collection<BackupSummary> earlier,
      Collection<BackupSummary> overlapping) {
    long lowest = earlier.stream().mapToLong(each -> placeOf(each) + 1).max().orElse(1);
    long highest = Long.MAX_VALUE;
    for (BackupSummary other : overlapping) {
      if (other.getClusterId().equals(backup.getClusterId()) && other.getLogIndex() != 0) {
        if (other.getLogIndex() < backup.getLogIndex()) {
          lowest = Math.max(lowest, placeOf(other));
        } else if (backup.getLogIndex() != 0) {
          highest = Math.min(highest, placeOf(other));
        }
      }
    }
    long place = Math.max(lowest, Math.min(highest, backup.getTakenMillis()));
    return backup.toBuilder().setOrderMillis(place == backup.getTakenMillis() ? 0 : place).build();
  }
}
