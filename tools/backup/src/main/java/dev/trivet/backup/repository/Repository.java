package dev.trivet.backup.repository;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import dev.trivet.backup.format.BackupOrder;
import dev.trivet.backup.format.SavedIndex;
import dev.trivet.backup.storage.Storage;
import dev.trivet.common.BackupTimes;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.parallel.Workers;
import dev.trivet.proto.backup.BackupListing;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.RepositoryConfig;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * An open repository. Whatever it returns has passed its checksum; a file that is missing or fails
 * it gives a {@link TrivetException} with {@code REPOSITORY_DAMAGED}. Thread-safe.
 */
public final class Repository {
  static final String BACKUPS = "backups";

  private static final String ID = "[0-9]{8}T[0-9]{6}Z-[0-9a-f]{8}";

  /**
   * How a command uses a repository.
   *
   * @param passphrase null without encryption
   * @param lockWait how long to wait for a conflicting command
   */
  public record Options(
      @Nullable String passphrase, RateLimit limit, Duration lockWait, Progress progress) {}

  private final Storage storage;
  private final Envelope envelope;
  private final Options options;

  private final Mirror mirror = new Mirror(this);

  /** The frame of the file "config". Its format is only ever raised. */
  private volatile byte[] config;

  private Repository(Storage storage, Envelope envelope, Options options, byte[] config) {
    this.config = config;
    this.storage = storage;
    this.envelope = envelope;
    this.options = options;
  }

  /**
   * Opens an existing repository, and writes nothing.
   *
   * @throws TrivetException BACKUP_NOT_FOUND, REPOSITORY_KEY
   */
  public static Repository open(Storage storage, Options options) {
    return open(storage, options, null);
  }

  /** A key takes long to derive, so the one that has just created the repository is used again. */
  private static Repository open(Storage storage, Options options, @Nullable RepositoryKey known) {
    byte[] file = ConfigFile.read(storage, options.progress());
    if (file == null) {
      throw ErrorCode.BACKUP_NOT_FOUND.exception("no backup repository at " + storage.location());
    }
    RepositoryConfig config = configOf(file);
    RepositoryKey key =
        known != null && known.config().equals(config)
            ? known
            : RepositoryKey.of(config, options.passphrase());
    return new Repository(storage, new Envelope(key), options, file);
  }

  /** Whether the storage has a repository, or the remains of one. */
  public static boolean existsIn(Storage storage) {
    return ConfigFile.isOfRepository(storage);
  }

  /** Whether the storage has a repository that needs no key. */
  public static boolean isPlainIn(Storage storage, Progress progress) {
    byte[] file = ConfigFile.read(storage, progress);
    return file != null && configOf(file).getSalt().isEmpty();
  }

  private static RepositoryConfig configOf(byte[] file) {
    return parse(
        RepositoryConfig.parser(), ConfigFile.NAME, Envelope.PLAIN.open(ConfigFile.NAME, file));
  }

  /** Opens a repository, and creates it first if there is none. */
  public static Repository openOrCreate(Storage storage, Options options) {
    RepositoryKey key = null;
    if (!ConfigFile.isOfRepository(storage)) {
      String passphrase = options.passphrase();
      key = passphrase == null ? null : RepositoryKey.withNewSalt(passphrase);
      RepositoryConfig config = key == null ? RepositoryConfig.getDefaultInstance() : key.config();
      // Two first backups must not choose different salts.
      try (var _ = RepositoryLock.exclusive(storage, options.lockWait(), options.progress())) {
        if (!ConfigFile.isOfRepository(storage)) {
          storage.put(
              ConfigFile.NAME,
              Envelope.PLAIN.seal(Envelope.FORMAT_3, ConfigFile.NAME, config.toByteArray()));
          storage.sync();
        }
      }
    }
    return open(storage, options, key);
  }

  /**
   * Makes the repository open with this passphrase and no other. Only the file "config" changes, so
   * running commands go on, and whoever has kept the former file and its passphrase can still
   * decrypt everything.
   *
   * @param meanwhile runs while both passphrases work, and they both do if it fails
   * @throws TrivetException REPOSITORY_KEY if the repository is not encrypted
   */
  public void changeKey(String next, Runnable meanwhile) {
    RepositoryKey key = envelope.key();
    String present = options.passphrase();
    if (key == null || present == null) {
      throw ErrorCode.REPOSITORY_KEY.exception(
          "the repository is not encrypted, and only a new one can get a key");
    }
    writeConfig(key.configFor(List.of(next, present)));
    meanwhile.run();
    writeConfig(key.configFor(List.of(next)));
  }

  private void writeConfig(RepositoryConfig changed) {
    byte[] file = Envelope.PLAIN.seal(Envelope.FORMAT_4, ConfigFile.NAME, changed.toByteArray());
    // The mirror first, so that it never has a key that the original has given up.
    for (String name : List.of(Mirror.of(ConfigFile.NAME), ConfigFile.NAME)) {
      storage.put(name, file);
      storage.sync(name);
    }
    config = file;
  }

  /** Only the file "config" changes. Earlier backups stay, and new ones share their files. */
  private void raiseFormat() {
    if (format() >= Envelope.FORMAT_3) {
      return;
    }
    String name = ConfigFile.NAME;
    byte[] raised = Envelope.PLAIN.seal(Envelope.FORMAT_3, name, Envelope.PLAIN.open(name, config));
    storage.put(name, raised);
    storage.sync(name);
    config = raised;
    progress().note("the repository now has format 3, which versions up to 0.4 cannot open");
  }

  /** Or a later one. */
  boolean hasFormat2() {
    return format() >= Envelope.FORMAT_2;
  }

  private byte format() {
    return Envelope.formatOf(config);
  }

  Mirror mirror() {
    return mirror;
  }

  /**
   * Writes the mirrors that the config, summaries, roots and recipes lack, and replaces from their
   * mirrors those that are missing or were found damaged.
   */
  public void repairMirror(RepositoryLock lock) {
    ConfigFile.repair(storage, config);
    mirror.repair(lock);
  }

  Envelope envelope() {
    return envelope;
  }

  /** Lists the repository's content for reading. The caller closes the result. */
  public ContentReader reader() {
    return new ContentReader(this, Catalog.load(this));
  }

  /**
   * Raises the repository to the newest format, and lists its content for a backup. The caller
   * closes the result.
   */
  public ContentWriter writer(RepositoryLock lock) {
    raiseFormat();
    return new ContentWriter(this, lock);
  }

  /** Begins with the date, which need not agree with the order of {@link #backups()}. */
  public static String backupId(long takenMillis, int random) {
    return BackupTimes.IN_ID.format(Instant.ofEpochMilli(takenMillis))
        + "-"
        + HexFormat.of().toHexDigits(random);
  }

  public boolean isEncrypted() {
    return options.passphrase() != null;
  }

  public Progress progress() {
    return options.progress();
  }

  /** Keeps prunes out until it is closed. */
  public RepositoryLock lockShared() {
    return RepositoryLock.shared(storage, options.lockWait(), options.progress());
  }

  /**
   * As {@link #lockShared}, for a command that only reads. Null if the storage cannot be written,
   * or a prune does not end in time: {@link #requirePresent} then tells a prune from damage.
   */
  public @Nullable RepositoryLock lockForReading() {
    try {
      return RepositoryLock.forReading(storage, options.lockWait(), options.progress());
    } catch (TrivetException e) {
      if (e.code() != ErrorCode.REPOSITORY_UNUSABLE && e.code() != ErrorCode.REPOSITORY_LOCKED) {
        throw e;
      }
      return null;
    }
  }

  /**
   * Called after a file of a backup was found missing, before that counts as damage. A prune
   * deletes a backup's summary before its files.
   *
   * @throws TrivetException BACKUP_NOT_FOUND after a prune, REPOSITORY_UNUSABLE if the storage is
   *     gone
   */
  public void requirePresent(BackupSummary backup) {
    String name = BACKUPS + "/" + backup.getId();
    if (exists(name) || (exists(Mirror.of(name)) && isUnpruned(backup))) {
      return;
    }
    throw existsIn(storage)
        ? ErrorCode.BACKUP_NOT_FOUND.exception(
            "backup " + backup.getId() + " was pruned while it was read")
        : ErrorCode.REPOSITORY_UNUSABLE.exception(
            "the repository at " + storage.location() + " vanished while it was read");
  }

  RepositoryLock lockExclusive() {
    return RepositoryLock.exclusive(storage, options.lockWait(), options.progress());
  }

  public Storage storage() {
    return storage;
  }

  /** The ids of all backups, sorted. */
  public List<String> backupIds() {
    Set<String> ids = idsIn(storage, BACKUPS);
    for (String id : idsIn(storage, Mirror.of(BACKUPS))) {
      if (!ids.contains(id)) {
        String name = BACKUPS + "/" + id;
        BackupSummary mirrored = mirror.readOrNull(Mirror.of(name), file -> summaryIn(name, file));
        if (mirrored != null && isUnpruned(mirrored)) {
          ids.add(id);
        }
      }
    }
    return List.copyOf(ids);
  }

  /** Whether a text has the form of a backup's ID. */
  public static boolean isId(String text) {
    return text.matches(ID);
  }

  /** The ids of the summaries in a directory, sorted. */
  static Set<String> idsIn(Storage storage, String directory) {
    Set<String> ids = new TreeSet<>();
    storage.list(
        directory,
        entry -> {
          if (entry.name().matches(directory + "/" + ID)) {
            ids.add(entry.name().substring(directory.length() + 1));
          }
        });
    return ids;
  }

  /** A prune of version 0.5 leaves the mirror of a summary, but deletes the backup's root. */
  private boolean isUnpruned(BackupSummary backup) {
    return exists(StoredFile.of(backup.getIndex()).name());
  }

  /** All backups, oldest first. */
  public BackupListing backups() {
    return backups(backupIds());
  }

  /** Those of these backups that still exist, oldest first. */
  public BackupListing backups(List<String> ids) {
    Queue<BackupSummary> intact = new ConcurrentLinkedQueue<>();
    Set<String> damaged = new ConcurrentSkipListSet<>();
    Workers.forEach(
        ids,
        id -> {
          try {
            intact.add(summary(id));
          } catch (TrivetException e) {
            if (e.code() == ErrorCode.REPOSITORY_DAMAGED) {
              damaged.add(id);
            } else if (e.code() != ErrorCode.BACKUP_NOT_FOUND) {
              throw e;
            }
          }
        });
    return BackupListing.newBuilder()
        .addAllBackups(intact.stream().sorted(BackupOrder.OLDEST_FIRST).toList())
        .addAllDamagedIds(damaged)
        .build();
  }

  /** Throws BACKUP_NOT_FOUND if there is no such backup. */
  public BackupSummary summary(String id) {
    String name = BACKUPS + "/" + id;
    BackupSummary backup =
        id.matches(ID) ? mirror.read(name, file -> summaryIn(name, file), this::isUnpruned) : null;
    if (backup == null) {
      throw notFound(id);
    }
    return backup;
  }

  private BackupSummary summaryIn(String name, byte[] file) {
    return parse(BackupSummary.parser(), name, envelope.open(name, file));
  }

  TrivetException notFound(String id) {
    return ErrorCode.BACKUP_NOT_FOUND.exception("no backup '" + id + "' in " + storage.location());
  }

  /** Reads the root of a backup's index, which is never compressed and so needs no listing. */
  public SavedIndex openIndex(BackupSummary backup) {
    StoredFile file = StoredFile.of(backup.getIndex());
    byte[] payload = mirror.read(file.name(), frame -> payloadOf(file, frame), _ -> true);
    if (payload == null) {
      requirePresent(backup);
      throw Envelope.damaged(file.name(), "is missing");
    }
    try {
      return SavedIndex.parse(payload);
    } catch (IOException _) {
      throw Envelope.damaged(file.name(), "cannot be parsed");
    }
  }

  /** What a metadata file with this payload is called. */
  public MetadataFile describe(byte[] payload) {
    return MetadataFile.newBuilder()
        .setHash(envelope.hash(payload))
        .setSizeBytes(payload.length)
        .build();
  }

  /** Opens a frame, and checks that it has the expected content. */
  byte[] payloadOf(StoredFile file, byte[] frame) {
    return verified(file, envelope.open(file.name(), frame));
  }

  /** Returns the payload if it has the file's size, and a metadata file's hash. */
  byte[] verified(StoredFile file, byte[] payload) {
    if (payload.length != file.sizeBytes()) {
      throw Envelope.damaged(file.name(), "has the wrong size");
    }
    if (file.isMetadata() && !StoredFile.of(describe(payload)).equals(file)) {
      throw Envelope.damaged(file.name(), "does not match its hash");
    }
    return payload;
  }

  boolean exists(String name) {
    return storage.get(name, 0, 1) != null;
  }

  /** As in {@link Storage}, within the bandwidth limit. */
  byte @Nullable [] get(String name) {
    return throttled(storage.get(name));
  }

  byte @Nullable [] get(String name, int offset, int length) {
    return throttled(storage.get(name, offset, length));
  }

  private byte @Nullable [] throttled(byte @Nullable [] received) {
    options.limit().await(received == null ? 0 : received.length);
    return received;
  }

  void put(String name, byte[] file) {
    options.limit().await(file.length);
    storage.put(name, file);
  }

  /** Stores a file uncompressed under its own name, and returns its stored size. */
  public long write(StoredFile file, byte[] payload) {
    if (payload.length > Storage.MAX_FILE_BYTES - envelope.overheadBytes()) {
      throw ErrorCode.REPOSITORY_UNUSABLE.exception(
          "the backup's index has %d bytes, and the limit is %d"
              .formatted(payload.length, Storage.MAX_FILE_BYTES));
    }
    byte[] sealed = envelope.seal(file.name(), payload);
    put(file.name(), sealed);
    return sealed.length;
  }

  /** Makes a backup exist, once all its files are written. */
  public void commit(BackupSummary backup, RepositoryLock lock) {
    String name = BACKUPS + "/" + backup.getId();
    storage.sync();
    lock.requireStored();
    // The format stops an older prune that read "config" before an upgrade and then waited.
    storage.put(name, envelope.seal(format(), name, backup.toByteArray()));
    try {
      lock.requireStored();
    } catch (TrivetException lost) {
      // A prune may have listed the backups before this one appeared.
      storage.delete(name);
      throw lost;
    }
    storage.sync();
  }

  static <T> T parse(Parser<T> parser, String name, byte[] payload) {
    try {
      return parser.parseFrom(payload);
    } catch (InvalidProtocolBufferException _) {
      throw Envelope.damaged(name, "cannot be parsed");
    }
  }
}
