package dev.trivet.cli.backup;

import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import dev.trivet.backup.PathRestore;
import dev.trivet.backup.RestoreTransfer.Target;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Sections;
import dev.trivet.cli.backup.BackupChoice.Fit;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.client.ByteSize;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.restore.Times;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the backup that a command's arguments mean. It reads the repository for {@link
 * BackupChoice}, and warns of what earlier backups have that the chosen one lacks.
 */
final class BackupFinder {

  private static final int LISTED_MATCHES = 3;

  /** How many earlier backups are searched for the sake of a warning. */
  private static final int SEARCHED_FOR_WARNINGS = 50;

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
    if (isNamed(argument)
        || !connection.hasEndpoints()
        || BackupChoice.clustersOf(finder.listing.get()).size() < 2) {
      return finder;
    }
    try (TrivetClient client = connection.connect()) {
      return new BackupFinder(repository, client.cluster().status().getClusterId());
    } catch (TrivetException _) {
      return finder;
    }
  }

  /**
   * The full ID for "latest", a time, or for the beginning of an ID or of its part after the
   * hyphen. Text that matches no backup is returned as it is.
   */
  String idOf(String argument) {
    String text = argument.strip();
    if (Times.isTime(text)) {
      return noted(BackupChoice.latest(listingFor(text), System.currentTimeMillis())).getId();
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
    if (target.equals(Target.EVERYTHING)) {
      return isNamed(argument)
          ? named(argument)
          : noted(
              BackupChoice.newestOfAnother(
                  listingFor(argument), cluster, System.currentTimeMillis()));
    }
    return holding(argument, target, _ -> Fit.ALL);
  }

  /** The same for a bucket or the keys that go to a directory, so any cluster's backup suits. */
  BackupSummary toExport(String argument, Target target) {
    return target.equals(Target.EVERYTHING)
        ? with(argument, "keys", _ -> true)
        : toRestore(argument, target);
  }

  /** The named backup, or else the newest that has all paths. */
  BackupSummary withPaths(String argument, Target volume, PathRestore paths) {
    return holding(
        argument,
        volume,
        backup -> {
          TrivetException problem = paths.problemWith(backup);
          if (problem != null) {
            return new Fit.LacksPath(problem);
          }
          return paths.hasFilesIn(backup) ? Fit.ALL : new Fit.EmptyDirectories();
        });
  }

  /**
   * The named backup, or else the newest that has something.
   *
   * @param what completes "backup ID has no ..."
   */
  BackupSummary with(String argument, String what, Predicate<BackupSummary> has) {
    return choose(
        argument,
        what,
        ErrorCode.BACKUP_NOT_FOUND,
        backup -> has.test(backup) ? Fit.ALL : Fit.NOTHING);
  }

  private BackupSummary holding(
      String argument, Target target, Function<BackupSummary, Fit> content) {
    boolean isVolume = target.kind() == Section.Kind.VOLUME;
    BackupSummary chosen =
        choose(
            argument,
            Sections.describe(
                Section.newBuilder().setKind(target.kind()).setName(target.sourceName()).build()),
            isVolume ? ErrorCode.VOLUME_NOT_FOUND : ErrorCode.BUCKET_NOT_FOUND,
            backup ->
                sectionsOf(backup).anyMatch(target::includes)
                    ? content.apply(backup)
                    : Fit.NOTHING);
    if (isVolume) {
      warnOfNamesakes(argument, chosen, List.of(target.sourceName()));
    }
    return chosen;
  }

  private BackupSummary choose(
      String argument, String what, ErrorCode missing, Function<BackupSummary, Fit> fit) {
    BackupSummary named = isNamed(argument) ? named(argument) : null;
    // This spares reading the other summaries.
    if (named != null && fit.apply(named) instanceof Fit.All) {
      return named;
    }
    Function<BackupSummary, Fit> despiteDamage =
        backup -> {
          try {
            return fit.apply(backup);
          } catch (TrivetException e) {
            return switch (e.code()) {
              case REPOSITORY_DAMAGED -> new Fit.Damaged(e);
              case BACKUP_NOT_FOUND -> Fit.NOTHING;
              default -> throw e;
            };
          }
        };
    return noted(
        BackupChoice.choose(
            listingFor(argument),
            cluster,
            System.currentTimeMillis(),
            named,
            new BackupChoice.Wish(what, missing, despiteDamage)));
  }

  private BackupSummary noted(BackupChoice.Choice choice) {
    choice.notes().forEach(this::note);
    return choice.backup();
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
    for (BackupSummary earlier : searchedBefore(backup)) {
      for (Section each : readableSectionsOf(earlier)) {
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
      if (empty.isEmpty()) {
        return;
      }
    }
  }

  /**
   * Names the last backup of each earlier volume that has had one of these names, unless the user
   * has chosen the backup.
   */
  void warnOfNamesakes(String argument, BackupSummary backup, Collection<String> names) {
    if (isNamed(argument)) {
      return;
    }
    Map<String, Set<Long>> known = new HashMap<>();
    sectionsOf(backup)
        .filter(each -> each.getKind() == Section.Kind.VOLUME && names.contains(each.getName()))
        .forEach(
            volume -> known.put(volume.getName(), new HashSet<>(Set.of(volume.getVolumeId()))));
    for (BackupSummary earlier : searchedBefore(backup)) {
      for (Section each : readableSectionsOf(earlier)) {
        Set<Long> ids = each.getKind() == Section.Kind.VOLUME ? known.get(each.getName()) : null;
        if (ids != null && ids.add(each.getVolumeId())) {
          note(
              "warning: the name %s has belonged to several volumes; using the one in backup %s, while backup %s is the last of another, with %s"
                  .formatted(
                      each.getName(),
                      backup.getId(),
                      earlier.getId(),
                      ByteSize.format(each.getSizeBytes())));
        }
      }
    }
  }

  private List<BackupSummary> searchedBefore(BackupSummary backup) {
    return earlierThan(backup).limit(SEARCHED_FOR_WARNINGS).toList();
  }

  /** The same cluster's backups before this one, newest first. */
  Stream<BackupSummary> earlierThan(BackupSummary backup) {
    return BackupChoice.earlierThan(listing.get(), backup);
  }

  private static boolean isNamed(String argument) {
    return !argument.isBlank() && !Times.isTime(argument);
  }

  /** The backups that an argument chooses among: for a time, those up to it. */
  private BackupListing listingFor(String argument) {
    Instant limit = Times.limitOf(argument, Times.localClock()).orElse(Instant.MAX);
    if (limit.equals(Instant.MAX)) {
      return listing.get();
    }
    BackupListing earlier = BackupChoice.upTo(listing.get(), limit);
    if (earlier.getBackupsCount() == 0) {
      throw ErrorCode.BACKUP_NOT_FOUND.exception(
          "the repository has no backup" + Times.describe(limit));
    }
    return earlier;
  }

  /**
   * Whether a backup between two times fits. Those of another cluster count if this one has none up
   * to the second.
   */
  boolean hasAny(Instant after, Instant limit, Predicate<BackupSummary> fits) {
    List<BackupSummary> earlier = BackupChoice.upTo(listing.get(), limit).getBackupsList();
    boolean hasOwn = earlier.stream().anyMatch(each -> each.getClusterId().equals(cluster));
    return earlier.reversed().stream()
        .filter(each ->
            (!hasOwn || each.getClusterId().equals(cluster))
                && Instant.ofEpochMilli(each.getTakenMillis()).isAfter(after))
        .limit(BackupChoice.MAX_SEARCHED)
        .anyMatch(fits);
  }

  private BackupSummary named(String argument) {
    return repository.summary(idOf(argument));
  }

  /** Damage or a prune in a backup that is read only for a warning must not fail the command. */
  private List<Section> readableSectionsOf(BackupSummary backup) {
    try {
      return sectionsOf(backup).toList();
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.REPOSITORY_DAMAGED && e.code() != ErrorCode.BACKUP_NOT_FOUND) {
        throw e;
      }
      return List.of();
    }
  }

  private void note(String text) {
    repository.progress().note(text);
  }

  private Stream<Section> sectionsOf(BackupSummary backup) {
    return repository.openIndex(backup).headers().stream().map(SectionIndex::getSection);
  }
}
