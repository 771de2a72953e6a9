package dev.trivet.cli.backup;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import dev.trivet.backup.PathRestore;
import dev.trivet.backup.RestoreTransfer.Target;
import dev.trivet.backup.format.BackupOrder;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Sections;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the backup that a command's arguments mean. Without an ID, that is one of the command's own
 * cluster. Another cluster's is taken only if no other fits, and with a note.
 */
final class BackupFinder {
  private static final String LATEST = "latest";
  private static final int LISTED_MATCHES = 3;

  /** How many earlier backups are searched for the content of an empty volume or bucket. */
  private static final int SEARCHED_FOR_CONTENT = 50;

  private final Repository repository;
  private final String cluster;
  private final Supplier<BackupListing> listing;

  /** For a command without a cluster. */
  BackupFinder(Repository repository) {
    this(repository, "");
  }

  /**
   * @param cluster the ID of the command's cluster; empty if it is not known
   */
  BackupFinder(Repository repository, String cluster) {
    this.repository = repository;
    this.cluster = cluster;
    this.listing = Suppliers.memoize(repository::backups);
  }

  /** For a command that works without a cluster. It asks one only to choose among several. */
  static BackupFinder ofOptionalCluster(
      Repository repository, Connection connection, String argument) {
    BackupFinder finder = new BackupFinder(repository);
    if (isNamed(argument) || !connection.hasEndpoints() || finder.clusters().size() < 2) {
      return finder;
    }
    try (TrivetClient client = connection.connect()) {
      return new BackupFinder(repository, client.cluster().status().getClusterId());
    } catch (TrivetException _) {
      return finder;
    }
  }

  /**
   * The full ID for "latest", or for the beginning of an ID or of its part after the hyphen. Text
   * that matches no backup is returned as it is.
   */
  String idOf(String argument) {
    String text = argument.strip();
    if (text.equalsIgnoreCase(LATEST)) {
      BackupSummary newest = checked(newestFirst().findFirst().orElse(null));
      if (newest != null && clusters().size() > 1) {
        note(
            "the latest backup is %s, of cluster %s"
                .formatted(newest.getId(), newest.getClusterId()));
      }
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

  /** The backup to restore from: the named one, or else the newest that suits the target. */
  BackupSummary toRestore(String argument, Target target) {
    return withNamesakes(argument, target, holding(argument, target));
  }

  private BackupSummary withNamesakes(String argument, Target target, BackupSummary chosen) {
    if (target.kind() == Section.Kind.VOLUME) {
      warnOfNamesakes(argument, chosen, List.of(target.sourceName()));
    }
    return chosen;
  }

  private BackupSummary holding(String argument, Target target) {
    if (target.equals(Target.EVERYTHING)) {
      return isNamed(argument) ? named(argument) : newestOfAnother();
    }
    String wanted =
        Sections.describe(
            Section.newBuilder().setKind(target.kind()).setName(target.sourceName()).build());
    BackupSummary named = isNamed(argument) ? named(argument) : null;
    if (named != null && holds(named, target)) {
      return named;
    }
    BackupSummary last = substitute(named, backup -> holds(backup, target));
    if (last == null) {
      throw new CommandFailure(
          missing(target, "the repository has no " + wanted + " in any backup"),
          "check the name; 'trivet backup ls ID' lists the volumes and buckets of a backup");
    }
    if (named != null) {
      throw new CommandFailure(
          missing(target, "backup " + named.getId() + " has no " + wanted),
          "restore it from " + describe(last, named) + ", the last one that has it");
    }
    if (!isLastOfItsCluster(last)) {
      note("later backups do not have " + wanted + "; using " + last.getId());
    }
    return last;
  }

  /** The same for a bucket or the keys that go to a directory, so any cluster's backup suits. */
  BackupSummary toExport(String argument, Target target) {
    return target.equals(Target.EVERYTHING)
        ? with(argument, "keys", _ -> true)
        : toRestore(argument, target);
  }

  /**
   * The named backup, or else the newest that has all paths. Directories that have no files count
   * as missing if an earlier backup has files there.
   */
  BackupSummary withPaths(String argument, Target volume, PathRestore paths) {
    return withNamesakes(argument, volume, holdingPaths(argument, volume, paths));
  }

  private BackupSummary holdingPaths(String argument, Target volume, PathRestore paths) {
    BackupSummary first = holding(argument, volume);
    TrivetException problem = paths.problemWith(first);
    if (problem == null && paths.hasFilesIn(first)) {
      return first;
    }
    Predicate<BackupSummary> hasPaths = backup -> paths.problemWith(backup) == null;
    BackupSummary last =
        problem == null ? first : checked(newestOf(first.getClusterId(), hasPaths).orElse(null));
    if (last != null && (problem == null || !paths.hasFilesIn(last))) {
      last =
          earlierThan(last)
              .filter(unlessDamaged(hasPaths.and(paths::hasFilesIn)))
              .findFirst()
              .orElse(last);
    }
    if (problem == null) {
      if (first.equals(last)) {
        return first;
      }
      problem =
          ErrorCode.NO_ENTRY.exception(
              "backup " + first.getId() + " has only empty directories there");
    }
    if (last == null) {
      last =
          newestFirst()
              .filter(backup -> !backup.getClusterId().equals(first.getClusterId()))
              .filter(unlessDamaged(hasPaths))
              .findFirst()
              .orElse(null);
    }
    if (last == null) {
      throw new CommandFailure(
          problem,
          "no backup has all the paths intact; give each from the volume's root, without its mount"
              + " point, or restore them one by one");
    }
    if (isNamed(argument) || !last.getClusterId().equals(first.getClusterId())) {
      throw new CommandFailure(
          problem, "restore it from " + describe(last, first) + ", the last one that has it");
    }
    note(problem.getMessage() + "; using " + last.getId());
    return last;
  }

  /**
   * The named backup, or else the newest that has something.
   *
   * @param what completes "no backup has ..."
   */
  BackupSummary with(String argument, String what, Predicate<BackupSummary> has) {
    BackupSummary named = isNamed(argument) ? named(argument) : null;
    if (named != null && has.test(named)) {
      return named;
    }
    BackupSummary last = substitute(named, has);
    if (last == null) {
      throw new CommandFailure(
          ErrorCode.BACKUP_NOT_FOUND.exception("no backup has " + what),
          "'trivet backup ls ID' and 'trivet backup definitions ID' show what a backup has");
    }
    if (named != null) {
      throw new CommandFailure(
          ErrorCode.BACKUP_NOT_FOUND.exception("backup " + named.getId() + " lacks " + what),
          "use " + describe(last, named) + ", the last suitable one");
    }
    if (!isLastOfItsCluster(last)) {
      note("later backups lack " + what + "; using " + last.getId());
    }
    return last;
  }

  /** The ID of the same cluster's last earlier backup that lacks nothing; null if there is none. */
  @Nullable String lastComplete(BackupSummary incomplete) {
    return earlierThan(incomplete)
        .filter(each -> each.getLostExtents() == 0)
        .map(BackupSummary::getId)
        .findFirst()
        .orElse(null);
  }

  /** Names the volumes and buckets that a restore of everything does not bring back. */
  void noteLeftOut(BackupSummary backup) {
    repository
        .openIndex(backup)
        .leftOut()
        .forEach(each -> note(BackupCommand.describeLeftOut(each)));
  }

  /** Names an earlier backup for each wanted volume or bucket that has been emptied since. */
  void warnOfEmptied(BackupSummary backup, Predicate<Section> isWanted) {
    Set<String> empty =
        sectionsOf(backup)
            .filter(isWanted)
            .filter(each -> each.getKind() != Section.Kind.CLUSTER && each.getSizeBytes() == 0)
            .map(Sections::describe)
            .collect(Collectors.toCollection(HashSet::new));
    if (empty.isEmpty()) {
      return;
    }
    Predicate<BackupSummary> explainsTheRest =
        earlier -> {
          for (Section each : sectionsOf(earlier).toList()) {
            if (each.getSizeBytes() > 0 && empty.remove(Sections.describe(each))) {
              note(
                  "warning: %s has no data in backup %s; backup %s has %s"
                      .formatted(
                          Sections.describe(each),
                          backup.getId(),
                          earlier.getId(),
                          ByteSize.format(each.getSizeBytes())));
            }
          }
          return empty.isEmpty();
        };
    var _ =
        earlierThan(backup).limit(SEARCHED_FOR_CONTENT).anyMatch(unlessDamaged(explainsTheRest));
  }

  /**
   * Names the last backup of each earlier volume that has had one of these names, unless the user
   * has chosen the backup.
   */
  void warnOfNamesakes(String argument, BackupSummary backup, Collection<String> names) {
    Map<String, Set<Long>> known = new HashMap<>();
    volumesOf(backup)
        .filter(volume -> names.contains(volume.getName()))
        .forEach(
            volume -> known.put(volume.getName(), new HashSet<>(Set.of(volume.getVolumeId()))));
    Predicate<BackupSummary> visit =
        earlier -> {
          for (Section volume : volumesOf(earlier).toList()) {
            Set<Long> ids = known.get(volume.getName());
            if (ids != null && ids.add(volume.getVolumeId())) {
              note(
                  "warning: the name %s has belonged to several volumes; using the one in backup %s, while backup %s is the last of another, with %s"
                      .formatted(
                          volume.getName(),
                          backup.getId(),
                          earlier.getId(),
                          ByteSize.format(volume.getSizeBytes())));
            }
          }
          return false;
        };
    if (!isNamed(argument)) {
      var _ = earlierThan(backup).anyMatch(unlessDamaged(visit));
    }
  }

  private Stream<Section> volumesOf(BackupSummary backup) {
    return sectionsOf(backup).filter(each -> each.getKind() == Section.Kind.VOLUME);
  }

  /** The same cluster's backups before this one, newest first. */
  Stream<BackupSummary> earlierThan(BackupSummary backup) {
    return newestFirst()
        .filter(each -> each.getClusterId().equals(backup.getClusterId()))
        .filter(each -> BackupOrder.OLDEST_FIRST.compare(each, backup) < 0);
  }

  private static boolean isNamed(String argument) {
    return !argument.isBlank() && !argument.strip().equalsIgnoreCase(LATEST);
  }

  private BackupSummary named(String argument) {
    return repository.summary(idOf(argument));
  }

  /** A schedule may have backed up the new, empty cluster already. */
  private BackupSummary newestOfAnother() {
    BackupSummary newest = checked(newestOfOnlyOther(_ -> true).orElse(null));
    if (newest == null) {
      throw ErrorCode.RESTORE_REFUSED.exception(
          "all backups are of this cluster: restore everything into a new one, or give --volume or --bucket");
    }
    return newest;
  }

  /** What to suggest in place of a named backup, or to use if none is named; null if none fits. */
  private @Nullable BackupSummary substitute(
      @Nullable BackupSummary named, Predicate<BackupSummary> isSuitable) {
    if (named != null) {
      return newestOf(named.getClusterId(), unlessDamaged(isSuitable))
          .or(() -> newestFirst().filter(unlessDamaged(isSuitable)).findFirst())
          .orElse(null);
    }
    BackupSummary found =
        checked(newestOf(cluster, isSuitable).or(() -> newestOfOnlyOther(isSuitable)).orElse(null));
    if (found != null
        && !found.getClusterId().equals(cluster)
        && (!cluster.isEmpty() || clusters().size() > 1)) {
      note(
          "backup %s is of %s %s"
              .formatted(
                  found.getId(),
                  cluster.isEmpty() ? "cluster" : "another cluster,",
                  found.getClusterId()));
    }
    return found;
  }

  /** Throws if several other clusters have a suitable backup. */
  private Optional<BackupSummary> newestOfOnlyOther(Predicate<BackupSummary> isSuitable) {
    List<BackupSummary> fitting =
        clusters().stream()
            .filter(other -> !other.equals(cluster))
            .flatMap(other -> newestOf(other, isSuitable).stream())
            .toList();
    if (fitting.size() > 1) {
      throw new CommandFailure(
          ErrorCode.INVALID_ARGUMENT.exception(
              fitting.stream()
                  .map(each -> each.getId() + " of cluster " + each.getClusterId())
                  .collect(
                      Collectors.joining(
                          ", ",
                          "backups of several clusters fit; the last of each, newest first: ",
                          ""))),
          "name the backup by its ID; 'trivet backup ls' lists them");
    }
    return fitting.stream().findFirst();
  }

  /** Checks a choice, which is null if none fits. Never passes over a damaged backup silently. */
  private @Nullable BackupSummary checked(@Nullable BackupSummary chosen) {
    long now = System.currentTimeMillis();
    for (String damaged : listing.get().getDamagedIdsList()) {
      if (chosen == null || BackupOrder.mayFollow(damaged, chosen, now)) {
        throw ErrorCode.REPOSITORY_DAMAGED.exception(
            "backup " + damaged + " may be the newest and is damaged: name the backup by its ID");
      }
      note("backup " + damaged + " is damaged, and was not considered");
    }
    if (listing.get().getBackupsCount() == 0) {
      throw ErrorCode.BACKUP_NOT_FOUND.exception("the repository has no backup");
    }
    return chosen;
  }

  private Stream<BackupSummary> newestFirst() {
    return listing.get().getBackupsList().reversed().stream();
  }

  private Optional<BackupSummary> newestOf(String source, Predicate<BackupSummary> isSuitable) {
    return newestFirst()
        .filter(each -> each.getClusterId().equals(source))
        .filter(isSuitable)
        .findFirst();
  }

  private List<String> clusters() {
    return newestFirst().map(BackupSummary::getClusterId).distinct().toList();
  }

  private boolean isLastOfItsCluster(BackupSummary backup) {
    return newestOf(backup.getClusterId(), _ -> true).filter(backup::equals).isPresent();
  }

  /** Damage in a backup that is only a suggestion must not fail the command. */
  private static Predicate<BackupSummary> unlessDamaged(Predicate<BackupSummary> test) {
    return backup -> {
      try {
        return test.test(backup);
      } catch (TrivetException e) {
        if (e.code() != ErrorCode.REPOSITORY_DAMAGED) {
          throw e;
        }
        return false;
      }
    };
  }

  private static String describe(BackupSummary suggested, BackupSummary instead) {
    return "backup "
        + suggested.getId()
        + (suggested.getClusterId().equals(instead.getClusterId())
            ? ""
            : " of another cluster, " + suggested.getClusterId());
  }

  private void note(String text) {
    repository.progress().note(text);
  }

  private Stream<Section> sectionsOf(BackupSummary backup) {
    return repository.openIndex(backup).headers().stream().map(SectionIndex::getSection);
  }

  private boolean holds(BackupSummary backup, Target target) {
    return sectionsOf(backup).anyMatch(target::includes);
  }

  private static TrivetException missing(Target target, String message) {
    boolean isVolume = target.kind() == Section.Kind.VOLUME;
    return (isVolume ? ErrorCode.VOLUME_NOT_FOUND : ErrorCode.BUCKET_NOT_FOUND).exception(message);
  }
}
