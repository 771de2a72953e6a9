package dev.trivet.cli.backup;

import dev.trivet.backup.PathRestore;
import dev.trivet.backup.RestoreTransfer.Target;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Sections;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Finds the backup that a command's arguments mean. */
final class BackupFinder {
  private static final String LATEST = "latest";
  private static final int LISTED_MATCHES = 3;

  private final Repository repository;

  BackupFinder(Repository repository) {
    this.repository = repository;
  }

  /**
   * The full ID for "latest", or for the beginning of an ID or of its part after the hyphen. Text
   * that matches no backup is returned as it is.
   */
  String idOf(String argument) {
    String text = argument.strip();
    if (text.equalsIgnoreCase(LATEST)) {
      BackupSummary newest = newest(_ -> true);
      return newest == null ? text : newest.getId();
    }
    List<String> matches =
        repository.backupIds().stream()
            .filter(id -> hasAt(id, 0, text) || hasAt(id, id.indexOf('-') + 1, text))
            .toList();
    if (matches.size() > 1) {
      List<String> some = matches.reversed().stream().limit(LISTED_MATCHES).toList();
      throw new CommandFailure(
          ErrorCode.INVALID_ARGUMENT.exception(
              "'%s' matches %d backups, such as %s"
                  .formatted(text, matches.size(), String.join(", ", some))),
          "give more of the ID; 'trivet backup ls' lists them");
    }
    return matches.isEmpty() ? text : matches.getFirst();
  }

  private static boolean hasAt(String id, int offset, String text) {
    return !text.isEmpty() && id.regionMatches(true, offset, text, 0, text.length());
  }

  /**
   * The backup to restore from: the named one, or else the newest that suits the target.
   *
   * @param cluster the ID of the cluster to restore into
   */
  BackupSummary toRestore(String argument, Target target, String cluster) {
    BackupSummary named = isNamed(argument) ? repository.summary(idOf(argument)) : null;
    if (target.equals(Target.EVERYTHING)) {
      return named != null ? named : newestOfAnother(cluster);
    }
    if (named != null && holds(named, target)) {
      return named;
    }
    String wanted =
        Sections.describe(
            Section.newBuilder().setKind(target.kind()).setName(target.sourceName()).build());
    BackupSummary last = newest(backup -> holds(backup, target));
    if (last == null) {
      throw new CommandFailure(
          missing(target, "the repository has no " + wanted + " in any backup"),
          "check the name; 'trivet backup ls ID' lists the volumes and buckets of a backup");
    }
    if (named != null) {
      throw new CommandFailure(
          missing(target, "backup " + named.getId() + " has no " + wanted),
          "restore it from backup " + last.getId() + ", the last one that has it");
    }
    if (!last.equals(repository.backups().getBackupsList().getLast())) {
      repository.progress().note("later backups do not have " + wanted + "; using " + last.getId());
    }
    return last;
  }

  /** The named backup, or else the newest that has all paths. */
  BackupSummary withPaths(String argument, Target volume, PathRestore paths) {
    BackupSummary first = toRestore(argument, volume, "");
    TrivetException problem = paths.problemWith(first);
    if (problem == null) {
      return first;
    }
    BackupSummary last = newest(backup -> paths.problemWith(backup) == null);
    if (last == null) {
      throw new CommandFailure(
          problem,
          "no backup has all the paths intact; give each from the volume's root, without its mount"
              + " point, or restore them one by one");
    }
    if (isNamed(argument)) {
      throw new CommandFailure(
          problem, "restore it from backup " + last.getId() + ", the last one that has it");
    }
    repository.progress().note(problem.getMessage() + "; using " + last.getId());
    return last;
  }

  /**
   * The named backup, or else the newest that has something.
   *
   * @param what completes "no backup has ..."
   */
  BackupSummary with(String argument, String what, Predicate<BackupSummary> has) {
    BackupSummary named = isNamed(argument) ? repository.summary(idOf(argument)) : null;
    if (named != null && has.test(named)) {
      return named;
    }
    BackupSummary last = newest(has);
    if (last == null) {
      throw new CommandFailure(
          ErrorCode.BACKUP_NOT_FOUND.exception("no backup has " + what),
          "'trivet backup ls ID' and 'trivet backup definitions ID' show what a backup has");
    }
    if (named != null) {
      throw new CommandFailure(
          ErrorCode.BACKUP_NOT_FOUND.exception("backup " + named.getId() + " lacks " + what),
          "use backup " + last.getId() + ", the last suitable one");
    }
    if (!last.equals(repository.backups().getBackupsList().getLast())) {
      repository.progress().note("later backups lack " + what + "; using " + last.getId());
    }
    return last;
  }

  /** The ID of the same cluster's last earlier backup that lacks nothing; null if there is none. */
  @Nullable String lastComplete(BackupSummary incomplete) {
    return repository.backups().getBackupsList().reversed().stream()
        .filter(each -> each.getLostExtents() == 0)
        .filter(each -> each.getClusterId().equals(incomplete.getClusterId()))
        .filter(each -> each.getTakenMillis() < incomplete.getTakenMillis())
        .map(BackupSummary::getId)
        .findFirst()
        .orElse(null);
  }

  private static boolean isNamed(String argument) {
    return !argument.isBlank() && !argument.strip().equalsIgnoreCase(LATEST);
  }

  /** A schedule may have backed up the new, empty cluster already. */
  private BackupSummary newestOfAnother(String cluster) {
    BackupSummary newest = newest(backup -> !backup.getClusterId().equals(cluster));
    if (newest == null) {
      throw ErrorCode.RESTORE_REFUSED.exception(
          "all backups are of this cluster: restore everything into a new one, or give --volume or --bucket");
    }
    return newest;
  }

  /** Null if there are backups, but none is suitable. Never passes over a damaged one. */
  private @Nullable BackupSummary newest(Predicate<BackupSummary> isSuitable) {
    BackupListing listing = repository.backups();
    BackupSummary newest =
        listing.getBackupsList().reversed().stream().filter(isSuitable).findFirst().orElse(null);
    String newestId = newest == null ? "" : newest.getId();
    for (String damaged : listing.getDamagedIdsList()) {
      // An ID begins with its time.
      if (damaged.substring(0, damaged.indexOf('-')).concat("~").compareTo(newestId) > 0) {
        throw ErrorCode.REPOSITORY_DAMAGED.exception(
            "backup " + damaged + " may be the newest and is damaged: name the backup by its ID");
      }
    }
    if (listing.getBackupsCount() == 0) {
      throw ErrorCode.BACKUP_NOT_FOUND.exception("the repository has no backup");
    }
    return newest;
  }

  private boolean holds(BackupSummary backup, Target target) {
    return repository.openIndex(backup).headers().stream()
        .map(SectionIndex::getSection)
        .anyMatch(
            each -> each.getKind() == target.kind() && each.getName().equals(target.sourceName()));
  }

  private static TrivetException missing(Target target, String message) {
    boolean isVolume = target.kind() == Section.Kind.VOLUME;
    return (isVolume ? ErrorCode.VOLUME_NOT_FOUND : ErrorCode.BUCKET_NOT_FOUND).exception(message);
  }
}
