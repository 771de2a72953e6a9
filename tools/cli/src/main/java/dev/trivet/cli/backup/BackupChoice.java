package dev.trivet.cli.backup;

import static java.util.Objects.requireNonNull;

import dev.trivet.backup.format.BackupOrder;
import dev.trivet.cli.output.CommandFailure;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which backup a command uses. Without an ID, that is one of the command's own cluster.
 * Another cluster's is taken only if no other fits, and with a note. It does no I/O: the caller
 * tells what a backup has, and is asked about at most {@link #MAX_SEARCHED} backups.
 */
final class BackupChoice {
  static final int MAX_SEARCHED = 500;

  /** What one backup has of what is wanted. */
  sealed interface Fit {
    Fit ALL = new All();
    Fit NOTHING = new Nothing();

    record All() implements Fit {}

    record Nothing() implements Fit {}

    /** It has the volume, and the paths in it are directories without files. */
    record EmptyDirectories() implements Fit {}

    /** It has the volume, but not all paths. */
    record LacksPath(TrivetException problem) implements Fit {}

    /**
     * Its index cannot be read. That fails the command, unless the backup is only an alternative.
     */
    record Damaged(TrivetException problem) implements Fit {}
  }

  /**
   * What a command needs of a backup.
   *
   * @param what completes "backup ID has no ..."
   * @param missing the error if no backup has it
   */
  record Wish(String what, ErrorCode missing, Function<BackupSummary, Fit> fit) {}

  /** A backup, and what the user must be told about the choice. */
  record Choice(BackupSummary backup, List<String> notes) {}

  private final BackupListing listing;
  private final String cluster;
  private final long nowMillis;
  private final Wish wish;
  private final Map<String, Fit> fits = new HashMap<>();
  private final SequencedSet<String> notes = new LinkedHashSet<>();

  private BackupChoice(BackupListing listing, String cluster, long nowMillis, Wish wish) {
    this.listing = listing;
    this.cluster = cluster;
    this.nowMillis = nowMillis;
    this.wish = wish;
  }

  /**
   * The named backup, or else the newest that has what is wanted. Directories that have no files
   * count as missing if an earlier backup has files there.
   *
   * @param cluster the ID of the command's cluster; empty if it is not known
   * @param named null if the user has named none
   * @throws CommandFailure that names a better backup, if the named one or the cluster's own do not
   *     fit
   */
  static Choice choose(
      BackupListing listing,
      String cluster,
      long nowMillis,
      @Nullable BackupSummary named,
      Wish wish) {
    BackupChoice choice = new BackupChoice(listing, cluster, nowMillis, wish);
    BackupSummary first = named == null ? choice.newest() : choice.requireAnythingIn(named);
    BackupSummary chosen = choice.withAllPaths(first, named != null);
    return new Choice(chosen, List.copyOf(choice.notes));
  }

  /** For a restore of everything. A schedule may have backed up the new, empty cluster already. */
  static Choice newestOfAnother(BackupListing listing, String cluster, long nowMillis) {
    BackupChoice choice = ofAny(listing, cluster, nowMillis);
    BackupSummary newest = choice.checked(choice.newestOfOnlyOther(_ -> true).orElse(null));
    if (newest == null) {
      throw ErrorCode.RESTORE_REFUSED.exception(
          "all backups are of this cluster: restore everything into a new one, or give --volume or --bucket");
    }
    return new Choice(newest, List.copyOf(choice.notes));
  }

  /** The newest backup of any cluster. */
  static Choice latest(BackupListing listing, long nowMillis) {
    BackupChoice choice = ofAny(listing, "", nowMillis);
    BackupSummary newest =
        requireNonNull(choice.checked(choice.newestFirst().findFirst().orElse(null)));
    if (clustersOf(listing).size() > 1) {
      choice.notes.add(
          "the latest backup is %s, of cluster %s"
              .formatted(newest.getId(), newest.getClusterId()));
    }
    return new Choice(newest, List.copyOf(choice.notes));
  }

  private static BackupChoice ofAny(BackupListing listing, String cluster, long nowMillis) {
    return new BackupChoice(
        listing, cluster, nowMillis, new Wish("data", ErrorCode.BACKUP_NOT_FOUND, _ -> Fit.ALL));
  }

  /** The backups that are not newer than a time. A damaged one has its time only in its ID. */
  static BackupListing upTo(BackupListing listing, Instant limit) {
    return listing.toBuilder()
        .clearBackups()
        .clearDamagedIds()
        .addAllBackups(
            listing.getBackupsList().stream()
                .filter(each -> !Instant.ofEpochMilli(each.getTakenMillis()).isAfter(limit))
                .toList())
        .addAllDamagedIds(
            listing.getDamagedIdsList().stream()
                .filter(id ->
                    limit.equals(Instant.MAX)
                        || id.split("-", 2)[0].compareTo(
                                limit
                                    .truncatedTo(ChronoUnit.SECONDS)
                                    .toString()
                                    .replaceAll("[-:]", ""))
                            <= 0)
                .toList())
        .build();
  }

  /** That of the newest backup first. */
  static List<String> clustersOf(BackupListing listing) {
    return listing.getBackupsList().reversed().stream()
        .map(BackupSummary::getClusterId)
        .distinct()
        .toList();
  }

  /** The same cluster's backups before one, newest first. */
  static Stream<BackupSummary> earlierThan(BackupListing listing, BackupSummary backup) {
    return listing.getBackupsList().reversed().stream()
        .filter(each -> each.getClusterId().equals(backup.getClusterId()))
        .filter(each -> BackupOrder.OLDEST_FIRST.compare(each, backup) < 0);
  }

  private BackupSummary newest() {
    Predicate<BackupSummary> has = backup -> !(intactFit(backup) instanceof Fit.Nothing);
    BackupSummary found =
        checked(newestOf(cluster, has).or(() -> newestOfOnlyOther(has)).orElse(null));
    if (found == null) {
      throw notFound();
    }
    if (!found.getClusterId().equals(cluster)
        && (!cluster.isEmpty() || clustersOf(listing).size() > 1)) {
      notes.add(
          "backup %s is of %s %s"
              .formatted(
                  found.getId(),
                  cluster.isEmpty() ? "cluster" : "another cluster,",
                  found.getClusterId()));
    }
    if (!newestOf(found.getClusterId(), _ -> true).equals(Optional.of(found))) {
      notes.add("later backups do not have " + wish.what() + "; using " + found.getId());
    }
    return found;
  }

  private BackupSummary requireAnythingIn(BackupSummary named) {
    if (!(intactFit(named) instanceof Fit.Nothing)) {
      return named;
    }
    Predicate<BackupSummary> has =
        backup -> !(fit(backup) instanceof Fit.Nothing || fit(backup) instanceof Fit.Damaged);
    BackupSummary last =
        newestOf(named.getClusterId(), has)
            .or(() -> newestFirst().filter(has).findFirst())
            .orElseThrow(this::notFound);
    throw suggestion(
        wish.missing().exception("backup " + named.getId() + " has no " + wish.what()),
        last,
        named);
  }

  private BackupSummary withAllPaths(BackupSummary first, boolean isNamed) {
    if (fit(first) instanceof Fit.All) {
      return first;
    }
    BackupSummary last =
        fit(first) instanceof Fit.EmptyDirectories
            ? first
            : checked(
                newestOf(first.getClusterId(), backup -> hasPaths(intactFit(backup))).orElse(null));
    if (last != null && fit(last) instanceof Fit.EmptyDirectories) {
      last =
          earlierThan(listing, last)
              .filter(backup -> fit(backup) instanceof Fit.All)
              .findFirst()
              .orElse(last);
    }
    if (first.equals(last)) {
      return first;
    }
    TrivetException problem =
        fit(first) instanceof Fit.LacksPath(TrivetException lack)
            ? lack
            : ErrorCode.NO_ENTRY.exception(
                "backup " + first.getId() + " has only empty directories there");
    if (last == null) {
      last =
          newestFirst()
              .filter(backup ->
                  !backup.getClusterId().equals(first.getClusterId()) && hasPaths(fit(backup)))
              .findFirst()
              .orElseThrow(() ->
                  new CommandFailure(
                      problem,
                      "no backup has all the paths intact; give each from the volume's root, without its mount point, or restore them one by one"
                          + limitOfSearch()));
    }
    if (isNamed || !last.getClusterId().equals(first.getClusterId())) {
      throw suggestion(problem, last, first);
    }
    notes.add(problem.getMessage() + "; using " + last.getId());
    return last;
  }

  private static boolean hasPaths(Fit fit) {
    return fit instanceof Fit.All || fit instanceof Fit.EmptyDirectories;
  }

  /** Each backup is asked about once, and those beyond the limit count as having nothing. */
  private Fit fit(BackupSummary backup) {
    return fits.size() < MAX_SEARCHED
        ? fits.computeIfAbsent(backup.getId(), _ -> wish.fit().apply(backup))
        : fits.getOrDefault(backup.getId(), Fit.NOTHING);
  }

  private Fit intactFit(BackupSummary backup) {
    if (fit(backup) instanceof Fit.Damaged(TrivetException problem)) {
      throw problem;
    }
    return fit(backup);
  }

  /** Throws if several other clusters have a suitable backup. */
  private Optional<BackupSummary> newestOfOnlyOther(Predicate<BackupSummary> isSuitable) {
    List<BackupSummary> fitting =
        clustersOf(listing).stream()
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

  /** Null if none fits. Never passes over a damaged backup silently. */
  private @Nullable BackupSummary checked(@Nullable BackupSummary chosen) {
    for (String damaged : listing.getDamagedIdsList()) {
      if (chosen == null || BackupOrder.mayFollow(damaged, chosen, nowMillis)) {
        throw ErrorCode.REPOSITORY_DAMAGED.exception(
            "backup " + damaged + " may be the newest and is damaged: name the backup by its ID");
      }
      notes.add("backup " + damaged + " is damaged, and was not considered");
    }
    if (listing.getBackupsCount() == 0) {
      throw ErrorCode.BACKUP_NOT_FOUND.exception("the repository has no backup");
    }
    return chosen;
  }

  private Stream<BackupSummary> newestFirst() {
    return listing.getBackupsList().reversed().stream();
  }

  private Optional<BackupSummary> newestOf(String source, Predicate<BackupSummary> isSuitable) {
    return newestFirst()
        .filter(each -> each.getClusterId().equals(source))
        .filter(isSuitable)
        .findFirst();
  }

  private CommandFailure notFound() {
    return new CommandFailure(
        wish.missing()
            .exception(
                "the repository has no "
                    + wish.what()
                    + " in any backup"
                    + (limitOfSearch().isEmpty() ? "" : " that was searched")),
        "check the name; 'trivet backup ls ID' and 'trivet backup definitions ID' show what a backup has"
            + limitOfSearch());
  }

  private String limitOfSearch() {
    return fits.size() < MAX_SEARCHED
        ? ""
        : "; only " + MAX_SEARCHED + " backups were searched, so name an older one by its ID";
  }

  private static CommandFailure suggestion(
      TrivetException problem, BackupSummary better, BackupSummary instead) {
    String origin =
        better.getClusterId().equals(instead.getClusterId())
            ? ""
            : " of another cluster, " + better.getClusterId();
    return new CommandFailure(
        problem,
        "restore it from backup " + better.getId() + origin + ", the last one that has it");
  }
}
