package dev.trivet.backup.repository;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupSummary;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The file "config", without whose salt nothing can be decrypted. A repository of an earlier
 * version has no {@link Mirror} of it, so it is also rebuilt where that is possible.
 */
final class ConfigFile {
  static final String NAME = "config";

  /** A real one has less than 250 bytes. */
  private static final int MAX_BYTES = 256;

  private ConfigFile() {}

  /**
   * An intact frame. Null only if the storage has none of a repository's other files either.
   *
   * @throws TrivetException REPOSITORY_DAMAGED
   */
  static byte @Nullable [] read(Storage storage, Progress progress) {
    byte[] file = storage.get(NAME);
    Set<String> found = file == null ? directoriesWithFiles(storage) : Set.of();
    // Another command may have created the repository meanwhile.
    file = found.isEmpty() ? file : storage.get(NAME);
    if (file == null && found.isEmpty()) {
      return null;
    }
    TrivetException problem =
        file == null
            ? ErrorCode.REPOSITORY_DAMAGED.exception(
                "%s has files in %s but no file 'config': it is incomplete, or not a repository"
                    .formatted(storage.location(), String.join(" and ", found)))
            : problemOf(file);
    if (problem == null) {
      return file;
    }
    byte[] other = storage.get(Mirror.of(NAME));
    other = isIntact(other) ? other : withOneBitChanged(file);
    other = other == null ? ofUnencrypted(storage) : other;
    if (other == null) {
      throw problem;
    }
    progress.note(
        "warning: the repository's file config is %s; it was recovered, and the next backup replaces it"
            .formatted(file == null ? "missing" : "damaged"));
    return other;
  }

  /** Whether the storage has a repository, or the remains of one. */
  static boolean isOfRepository(Storage storage) {
    return storage.get(NAME) != null || !directoriesWithFiles(storage).isEmpty();
  }

  private static Set<String> directoriesWithFiles(Storage storage) {
    Set<String> found = new TreeSet<>();
    for (String directory :
        List.of(Repository.BACKUPS, StoredFile.METADATA, StoredFile.DATA, PackFile.DIRECTORY)) {
      storage.list(directory, _ -> found.add(directory));
    }
    return found;
  }

  /** In so few bytes, the checksum identifies a flipped bit. */
  private static byte @Nullable [] withOneBitChanged(byte @Nullable [] file) {
    if (file == null || file.length > MAX_BYTES) {
      return null;
    }
    for (int bit = 0; bit < file.length * Byte.SIZE; bit++) {
      byte[] changed = file.clone();
      changed[bit / Byte.SIZE] ^= (byte) (1 << (bit % Byte.SIZE));
      if (isIntact(changed)) {
        return changed;
      }
    }
    return null;
  }

  /** Without encryption the file has only the format, which the summaries have too. */
  private static byte @Nullable [] ofUnencrypted(Storage storage) {
    byte format = 0;
    for (String id : Repository.idsIn(storage, Repository.BACKUPS)) {
      String name = Repository.BACKUPS + "/" + id;
      byte[] file = storage.get(name);
      if (file != null && isPlainSummary(name, file)) {
        format = (byte) Math.max(format, Envelope.formatOf(file));
      }
    }
    return format == 0 ? null : Envelope.PLAIN.seal(format, NAME, new byte[0]);
  }

  private static boolean isPlainSummary(String name, byte[] file) {
    try {
      String id = BackupSummary.parseFrom(Envelope.PLAIN.open(name, file)).getId();
      return name.equals(Repository.BACKUPS + "/" + id);
    } catch (InvalidProtocolBufferException _) {
      return false;
    } catch (TrivetException e) {
      Envelope.requireDamage(e);
      return false;
    }
  }

  /**
   * Makes the file and its mirror intact and equal.
   *
   * @param known replaces only a damaged file, because an intact one may have a later format
   */
  static void repair(Storage storage, byte[] known) {
    byte[] stored = storage.get(NAME);
    byte[] file = stored != null && isIntact(stored) ? stored : known;
    for (String name : List.of(NAME, Mirror.of(NAME))) {
      if (!Arrays.equals(file, name.equals(NAME) ? stored : storage.get(name))) {
        storage.put(name, file);
        storage.sync(name);
      }
    }
  }

  private static boolean isIntact(byte @Nullable [] file) {
    return file != null && problemOf(file) == null;
  }

  private static @Nullable TrivetException problemOf(byte[] file) {
    return Envelope.damageOf(() -> Envelope.PLAIN.open(NAME, file));
  }
}
