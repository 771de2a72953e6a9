package dev.trivet.backup.repository;

import dev.trivet.backup.format.SavedIndex;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.VerifyReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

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
    /**
     * Also deletes the damaged files, so that the next backup stores them again. A pack's intact
     * extents are kept, a file whose mirror is intact is replaced, and all backups get the mirrors
     * that they lack. This waits for a prune.
     */
    DELETE_DAMAGED
  }

  private final Repository repository;
  private final Mode mode;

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
    // A prune could take a salvaged pack for a duplicate, and delete it.
    try (var lock = mode == Mode.DELETE_DAMAGED ? repository.lockShared() : null;
        ContentCheck check = new ContentCheck(repository, /* readsAll= */ mode != Mode.QUICK)) {
      List<VerifyReport.Backup> results = new ArrayList<>();
      for (String id : named.isEmpty() ? present : named) {
        results.add(verify(id, check));
      }
      if (mode != Mode.QUICK) {
        check.checkPackTables();
        check.checkMirrors();
      }
      if (lock != null) {
        check.deleteDamaged(lock);
        repository.repairMirror(lock);
        writeMissingMirrors(present, lock);
      } else if (check.missingMirrors() > 0) {
        repository
            .progress()
            .note(
                "warning: %d files of metadata have no mirror; 'trivet backup verify --delete-damaged' writes them"
                    .formatted(check.missingMirrors()));
      }
      Set<String> remaining = Set.copyOf(repository.backupIds());
      results.removeIf(result -> !remaining.contains(result.getId()));
      return VerifyReport.newBuilder()
          .addAllBackups(results)
          .setFiles(check.files())
          .setBadFiles(check.badFiles())
          .build();
    }
  }

  /** A new backup would mirror only its own files. */
  private void writeMissingMirrors(List<String> ids, RepositoryLock lock) {
    repository.storage().sync();
    try (ContentCheck repaired = new ContentCheck(repository, /* readsAll= */ false)) {
      for (String id : ids) {
        var _ = verify(id, repaired);
      }
      repaired.writeMissingMirrors(lock);
    }
  }

  private VerifyReport.Backup verify(String id, ContentCheck check) {
    VerifyReport.Backup.Builder result = VerifyReport.Backup.newBuilder().setId(id);
    SavedIndex index;
    try {
      BackupSummary backup = repository.summary(id);
      result.setLostTotal(backup.getLostTotal());
      index = repository.openIndex(backup);
      check.expect(backup.getSizeBytes());
      Stream.of(Repository.BACKUPS + "/" + id, StoredFile.of(backup.getIndex()).name())
          .flatMap(name -> Stream.ofNullable(repository.mirror().problemOf(name)))
          .forEach(result::addProblems);
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.REPOSITORY_DAMAGED && e.code() != ErrorCode.BACKUP_NOT_FOUND) {
        throw e;
      }
      return result.addProblems(String.valueOf(e.getMessage())).build();
    }
    for (SavedSection section : index.sections()) {
      ContentCheck.Problems bad = check.check(section);
      if (bad.count() > 0) {
        String more = bad.count() == 1 ? "" : " (and " + (bad.count() - 1) + " more)";
        result.addProblems(Sections.describe(section.section()) + ": " + bad.first() + more);
      }
    }
    return result.build();
  }
}
