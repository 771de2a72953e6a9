package dev.trivet.backup.repository;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupIndex;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.backup.VerifyReport;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the files of backups exist and are intact. A file that several share is read once.
 */
public final class Verifier {
  /** How much is checked. */
  public enum Mode {
    /** That every file exists and has its size. */
    QUICK,
    /** Also every file's checksum. */
    FULL,
    /** Also deletes the damaged files, so that the next backup stores them again. */
    DELETE_DAMAGED
  }

  private final Repository repository;
  private final Mode mode;
  private final Set<String> checked = new HashSet<>();

  /** By the name of the file. */
  private final Map<String, String> problems = new ConcurrentHashMap<>();

  public Verifier(Repository repository, Mode mode) {
    this.repository = repository;
    this.mode = mode;
  }

  /**
   * Verifies backups. Those that a prune removes meanwhile are left out of the report.
   *
   * @param named the backups to verify; empty for all
   */
  public VerifyReport verify(List<String> named) {
    List<String> present = repository.backupIds();
    for (String id : named) {
      if (!present.contains(id)) {
        throw repository.notFound(id);
      }
    }
    Map<String, Long> stored = repository.files();
    List<VerifyReport.Backup> results = new ArrayList<>();
    for (String id : named.isEmpty() ? present : named) {
      results.add(verify(id, stored));
    }
    Set<String> remaining = Set.copyOf(repository.backupIds());
    results.removeIf(result -> !remaining.contains(result.getId()));
    return VerifyReport.newBuilder()
        .addAllBackups(results)
        .setFiles(checked.size())
        .setBadFiles(problems.size())
        .build();
  }

  private VerifyReport.Backup verify(String id, Map<String, Long> stored) {
    VerifyReport.Backup.Builder result = VerifyReport.Backup.newBuilder().setId(id);
    BackupIndex index;
    try {
      BackupSummary backup = repository.summary(id);
      result.setLostTotal(backup.getLostTotal());
      index = repository.index(backup);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.REPOSITORY_DAMAGED && e.code() != ErrorCode.BACKUP_NOT_FOUND) {
        throw e;
      }
      return result.addProblems(String.valueOf(e.getMessage())).build();
    }
    List<StoredFile> unchecked =
        index.getSectionsList().stream()
            .flatMap(section -> StoredFile.allOf(section).stream())
            .filter(file -> checked.add(file.name()))
            .toList();
    repository.progress().expect(unchecked.stream().mapToLong(StoredFile::sizeBytes).sum());
    Workers.forEach(unchecked, file -> check(file, stored.get(file.name())));
    for (SectionIndex section : index.getSectionsList()) {
      List<String> bad =
          StoredFile.allOf(section).stream()
              .map(file -> problems.get(file.name()))
              .filter(Objects::nonNull)
              .toList();
      if (!bad.isEmpty()) {
        String more = bad.size() == 1 ? "" : " (and " + (bad.size() - 1) + " more)";
        result.addProblems(Sections.describe(section.getSection()) + ": " + bad.getFirst() + more);
      }
    }
    return result.build();
  }

  private void check(StoredFile file, @Nullable Long storedBytes) {
    try {
      if (mode != Mode.QUICK) {
        var _ = repository.read(file);
      } else if (storedBytes == null || storedBytes != file.sizeBytes()) {
        throw Envelope.damaged(
            file.name(), storedBytes == null ? "is missing" : "has the wrong size");
      }
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.REPOSITORY_DAMAGED) {
        throw e;
      }
      problems.put(file.name(), String.valueOf(e.getMessage()));
      if (mode == Mode.DELETE_DAMAGED && storedBytes != null) {
        repository.storage().delete(file.name());
      }
    }
    repository.progress().advance(file.sizeBytes());
  }
}
