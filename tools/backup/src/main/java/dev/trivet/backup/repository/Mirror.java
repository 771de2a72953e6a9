package dev.trivet.backup.repository;

import com.google.protobuf.ByteString;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.localio.DiskMap;
import dev.trivet.parallel.Workers;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The directory with a second copy of every file that describes data, so that the loss of one file
 * costs only the data in it. A mirror has the name of its file below that directory, and its frame
 * has the file's own name. Versions up to 0.5 ignore the directory, so any mirror may be absent, or
 * left over from a pruned backup. Thread-safe.
 */
final class Mirror {
  private static final String PREFIX = "mirror/";

  /** Further damaged files get no warning, and are repaired by a later command. */
  private static final int MAX_PROBLEMS = 100;

  private final Repository repository;

  /** Why a file was read from its mirror, by the file's name. */
  private final Map<String, String> problems = new ConcurrentHashMap<>();

  Mirror(Repository repository) {
    this.repository = repository;
  }

  /** The name of the mirror of a file or directory. */
  static String of(String name) {
    return PREFIX + name;
  }

  /** The inverse of {@link #of}, which leaves other names as they are. */
  static String originalOf(String name) {
    return name.startsWith(PREFIX) ? name.substring(PREFIX.length()) : name;
  }

  /**
   * Opens a file, or else its mirror. Null if the file is missing and no mirror can replace it.
   *
   * @param open throws REPOSITORY_DAMAGED, which this method passes on if no mirror helps
   * @param isCurrent whether the mirror of a missing file is more than a leftover
   */
  <T> @Nullable T read(String name, Function<byte[], T> open, Predicate<T> isCurrent) {
    byte[] file = repository.get(name);
    if (file == null) {
      T mirrored = readOrNull(of(name), open);
      if (mirrored == null || !isCurrent.test(mirrored)) {
        return null;
      }
      noteUse(name, Envelope.damaged(name, "is missing"));
      return mirrored;
    }
    try {
      return open.apply(file);
    } catch (TrivetException e) {
      Envelope.requireDamage(e);
      T mirrored = readOrNull(of(name), open);
      if (mirrored == null) {
        throw e;
      }
      noteUse(name, e);
      return mirrored;
    }
  }

  /** Null if the file is missing or damaged. */
  <T> @Nullable T readOrNull(String name, Function<byte[], T> open) {
    byte[] file = repository.get(name);
    try {
      return file == null ? null : open.apply(file);
    } catch (TrivetException e) {
      Envelope.requireDamage(e);
      return null;
    }
  }

  /** Warns once that a mirror has stood in for a file. */
  void noteUse(String name, TrivetException damage) {
    String problem = String.valueOf(damage.getMessage());
    if (problems.size() < MAX_PROBLEMS && problems.putIfAbsent(name, problem) == null) {
      repository.progress().note("warning: " + problem + "; its mirror is used instead");
    }
  }

  /** Why the file was read from its mirror; null if it was not. */
  @Nullable String problemOf(String name) {
    return problems.get(name);
  }

  /**
   * Gives summaries, roots of indexes and recipes both of their copies, as far as one is known to
   * be missing or damaged. {@link ContentWriter} does that for parts and chunks. Needs a lock.
   */
  void repair(RepositoryLock lock) {
    Workers.forEach(repository.backupIds(), id -> repairBackup(id, lock));
    try (DiskMap counts = new DiskMap()) {
      for (String directory : List.of(Recipes.DIRECTORY, of(Recipes.DIRECTORY))) {
        repository.storage().list(directory, file -> count(file, counts));
      }
      Workers.forEach(
          counts,
          file -> {
            String name = file.key().toStringUtf8();
            if (DiskMap.number(file.value()) == 1 || problems.containsKey(name)) {
              repair(name, lock);
            }
          });
    }
  }

  private static void count(Storage.Entry file, DiskMap counts) {
    if (Recipes.idOf(file.name()) != null) {
      var _ =
          counts.update(
              ByteString.copyFromUtf8(originalOf(file.name())),
              known -> DiskMap.bytes(known == null ? 1 : 2));
    }
  }

  private void repairBackup(String id, RepositoryLock lock) {
    String root;
    try {
      root = StoredFile.of(repository.summary(id).getIndex()).name();
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.BACKUP_NOT_FOUND) {
        Envelope.requireDamage(e);
      }
      return;
    }
    if (problems.containsKey(root) || !repository.exists(root) || !repository.exists(of(root))) {
      repair(root, lock);
    }
    repair(Repository.BACKUPS + "/" + id, lock);
  }

  private void repair(String name, RepositoryLock lock) {
    Function<byte[], byte[]> check =
        frame -> {
          var _ = repository.envelope().open(name, frame);
          return frame;
        };
    byte[] original = readOrNull(name, check);
    byte[] mirrored = readOrNull(of(name), check);
    byte[] intact = original == null ? mirrored : original;
    if (intact != null && (original == null || mirrored == null)) {
      String target = original == null ? name : of(name);
      lock.requireHeld();
      repository.put(target, intact);
      repository.storage().sync(target);
    }
  }
}
