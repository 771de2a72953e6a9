package dev.trivet.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.common.hash.Hashing;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which backups a prune keeps. None is removed on the strength of a backup that the
 * repository's listing shows to be damaged, or that lacks data which it may have itself.
 */
final class RetentionPlan {
  private final Repository repository;
  private final Set<String> all = new TreeSet<>();
  private final List<BackupSummary> candidates;

  /** What each flawed backup lacks, by id. Equal values stand for the same data. */
  private final Map<String, Object> flaws = new HashMap<>();

  /**
   * Lists the backups.
   *
   * @param unwanted backups to remove in any case
   */
  RetentionPlan(Repository repository, Set<String> unwanted) {
    this.repository = repository;
    BackupListing listing = repository.backups();
    all.addAll(listing.getDamagedIdsList());
    listing.getBackupsList().forEach(backup -> all.add(backup.getId()));
    for (String id : unwanted) {
      if (!all.contains(id)) {
        throw repository.notFound(id);
      }
    }
    for (String id : listing.getDamagedIdsList()) {
      if (!unwanted.contains(id)) {
        throw unreadable(id, "its summary is damaged");
      }
    }
    this.candidates =
        listing.getBackupsList().stream()
            .filter(backup -> !unwanted.contains(backup.getId()))
            .toList();
  }

  /** Adds the files of the kept backups to {@code used}, and returns the report's lists of ids. */
  PruneReport.Builder select(Retention retention, UsedContent used) {
    candidates.stream()
        .filter(backup -> backup.getLostExtents() > 0)
        .forEach(backup -> flaws.put(backup.getId(), lossOf(backup)));
    Set<String> kept = new HashSet<>();
    Set<String> damaged = new HashSet<>();
    int knownDamaged;
    // Each damaged backup makes the rules keep others, which may be damaged too.
    do {
      knownDamaged = damaged.size();
      Set<String> selected = retention.select(candidates, flawedGroups());
      for (BackupSummary backup : candidates) {
        String id = backup.getId();
        if (selected.contains(id) && kept.add(id) && !addFiles(backup, used)) {
          damaged.add(id);
          flaws.put(id, id);
        }
      }
    } while (damaged.size() > knownDamaged);
    Set<String> regular = retention.select(candidates, List.of());
    return PruneReport.newBuilder()
        .addAllKeptIds(ids(kept::contains))
        .addAllRemovedIds(ids(id -> !kept.contains(id)))
        .addAllDamagedIds(ids(damaged::contains))
        .addAllIncompleteIds(
            candidates.stream()
                .filter(backup -> backup.getLostExtents() > 0 && kept.contains(backup.getId()))
                .map(BackupSummary::getId)
                .toList())
        .addAllSparedIds(ids(id -> kept.contains(id) && !regular.contains(id)));
  }

  /** Whether the listing has shown this backup. */
  boolean isListed(String id) {
    return all.contains(id);
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  private List<String> ids(Predicate<String> isWanted) {
    return all.stream().filter(isWanted).toList();
  }

  private Collection<List<BackupSummary>> flawedGroups() {
    return candidates.stream()
        .filter(backup -> flaws.containsKey(backup.getId()))
        .collect(Collectors.groupingBy(backup -> requireNonNull(flaws.get(backup.getId()))))
        .values();
  }

  /** A digest of the names of the lost files and blobs; the id if the index does not name all. */
  private Object lossOf(BackupSummary backup) {
    try {
      List<String> names =
          repository.openIndex(backup).headers().stream()
              .flatMap(section -> section.getLostNamesList().stream())
              .toList();
      return !names.isEmpty() && names.size() == backup.getLostTotal()
          ? Hashing.sha256().hashString(String.join("\n", names), UTF_8)
          : backup.getId();
    } catch (TrivetException e) {
      Envelope.requireDamage(e);
      return backup.getId();
    }
  }

  private static boolean addFiles(BackupSummary backup, UsedContent used) {
    try {
      return used.add(backup);
    } catch (TrivetException e) {
      Envelope.requireDamage(e);
      throw unreadable(backup.getId(), e.getMessage());
    }
  }

  private static TrivetException unreadable(String id, @Nullable String reason) {
    return ErrorCode.REPOSITORY_DAMAGED.exception(
        "nothing was pruned, because backup %s cannot be read (%s); 'trivet backup prune %s' removes it"
            .formatted(id, reason, id));
  }
}
