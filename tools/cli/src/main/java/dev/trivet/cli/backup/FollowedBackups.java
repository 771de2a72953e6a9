package dev.trivet.cli.backup;

import dev.trivet.backup.format.BackupOrder;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import java.util.List;

/**
 * The backup that a standby should hold: the newest complete one of its source.
 *
 * @param problem why a newer one cannot be used; empty if there is none
 */
public record FollowedBackups(BackupSummary newest, String problem) {
  /**
   * Finds what a standby should follow.
   *
   * @param source a cluster's id; empty for the repository's only cluster
   */
  public static FollowedBackups find(BackupListing listing, String source) {
    List<String> clusters =
        listing.getBackupsList().stream().map(BackupSummary::getClusterId).distinct().toList();
    if (source.isEmpty() && clusters.size() > 1) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the repository has backups of the clusters %s; choose one with --source-cluster"
              .formatted(String.join(", ", clusters)));
    }
    List<BackupSummary> own =
        listing.getBackupsList().stream()
            .filter(each -> source.isEmpty() || each.getClusterId().equals(source))
            .toList();
    BackupSummary newest =
        own.reversed().stream()
            .filter(each -> each.getLostExtents() == 0)
            .findFirst()
            .orElseThrow(() ->
                ErrorCode.BACKUP_NOT_FOUND.exception(
                    "the repository has no complete backup"
                        + (source.isEmpty() ? "" : " of cluster " + source)));
    if (!newest.equals(own.getLast())) {
      return new FollowedBackups(
          newest, "the newer backup " + own.getLast().getId() + " is incomplete");
    }
    return new FollowedBackups(
        newest,
        listing.getDamagedIdsList().stream()
            .filter(id -> BackupOrder.mayFollow(id, newest, System.currentTimeMillis()))
            .map(id -> "the newer backup " + id + " is damaged")
            .findFirst()
            .orElse(""));
  }
}
