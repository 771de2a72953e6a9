package dev.trivet.cli.swarm;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.client.internal.input.SecretText;
import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.commands.ScheduledRepository;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.SwarmSchedules;
import dev.trivet.localio.FileErrors;
import dev.trivet.proto.definitions.RecoveryFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/** Reads and writes the file that {@code trivet swarm rebuild} starts from. */
final class RecoveryFiles {
  static final String NAME = "trivet-recovery.json";

  private static final String KEY_NAME = "backup.key";
  private static final int FORMAT = 1;
  private static final long MAX_BYTES = 64L << 20;
  private static final String ABOUT =
      "The keys to the backups of a Trivet cluster. Keep this file secret, and away from its"
          + " servers. To replace them, run: trivet swarm rebuild FILE SERVER SERVER SERVER";

  private RecoveryFiles() {}

  /** Only its owner can read the file. One with other keys may be their only copy, and is kept. */
  static void write(Path path, RecoveryFile.Builder content, Consumer<String> notes) {
    RecoveryFile file = content.setAbout(ABOUT).setFormat(FORMAT).build();
    try {
      if (Files.exists(path) && !isCoveredBy(path, file)) {
        notes.accept("the former recovery file has other keys, and is now " + moveAside(path));
      }
      var _ =
          ClientConfiguration.writePrivate(
              path, JsonFormat.printer().preservingProtoFieldNames().print(file) + "\n");
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot write " + path + ": " + FileErrors.reason(e), e);
    }
  }

  /**
   * A file with the key for a repository whose user names none. It never replaces one, which may be
   * the only copy of a key.
   *
   * @param scheduled the key of the present schedule; empty for none
   */
  static Path keyFileIn(Path directory, String scheduled) {
    Path first = directory.toAbsolutePath().resolve(KEY_NAME);
    Path file = first;
    try {
      for (int number = 1; Files.exists(file); number++) {
        if (scheduled.isEmpty()
            || SecretText.trim(SecretText.decode(TextInput.bytesOf(file))).equals(scheduled)) {
          return file;
        }
        file = Path.of(first + "." + number);
      }
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot read " + file + ": " + FileErrors.reason(e), e);
    }
    return ClientConfiguration.writePrivate(
        file, (scheduled.isEmpty() ? Secrets.randomText() : scheduled) + "\n");
  }

  /** Makes this the key that {@link #keyFileIn} finds first. The former one gets a number. */
  static Path replaceKey(Path directory, String key) {
    Path file = directory.toAbsolutePath().resolve(KEY_NAME);
    try {
      if (Files.exists(file)) {
        var _ = moveAside(file);
      }
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot rename " + file + ": " + FileErrors.reason(e), e);
    }
    return ClientConfiguration.writePrivate(file, key + "\n");
  }

  private static Path moveAside(Path path) throws IOException {
    Path free = path;
    for (int number = 1; Files.exists(free); number++) {
      free = Path.of(path + "." + number);
    }
    return Files.move(path, free);
  }

  private static List<ScheduledRepository> repositoriesOf(RecoveryFile file) {
    return SwarmSchedules.of(file).byName().values().stream().map(ScheduledRepository::of).toList();
  }

  private static boolean isCoveredBy(Path path, RecoveryFile next) {
    try {
      RecoveryFile former = read(path);
      return repositoriesOf(next).containsAll(repositoriesOf(former))
          && former.getClusterSecret().equals(next.getClusterSecret())
          && next.getSwarmSecretsMap()
              .entrySet()
              .containsAll(former.getSwarmSecretsMap().entrySet());
    } catch (TrivetException _) {
      return false;
    }
  }

  /** Throws INVALID_ARGUMENT unless it is a complete recovery file. */
  static RecoveryFile read(Path path) {
    RecoveryFile.Builder file = RecoveryFile.newBuilder();
    try {
      if (Files.size(path) > MAX_BYTES) {
        throw notRecoveryFile(path);
      }
      JsonFormat.parser().ignoringUnknownFields().merge(TextInput.read(path), file);
    } catch (InvalidProtocolBufferException _) {
      // Its message may quote a key.
      throw notRecoveryFile(path);
    } catch (IOException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "cannot read the recovery file " + path + ": " + FileErrors.reason(e), e);
    }
    if (file.getFormat() > FORMAT) {
      throw ErrorCode.INVALID_ARGUMENT.exception(path + " needs a newer version of Trivet");
    }
    if (file.getFormat() != FORMAT
        || file.getBackupCommandCount() == 0
        || file.getClusterSecret().isEmpty()) {
      throw notRecoveryFile(path);
    }
    return file.build();
  }

  private static TrivetException notRecoveryFile(Path path) {
    return ErrorCode.INVALID_ARGUMENT.exception(
        "%s is not a complete recovery file; 'trivet swarm backup' writes one as %s"
            .formatted(path, NAME));
  }
}
