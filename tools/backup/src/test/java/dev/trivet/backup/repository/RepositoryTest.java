package dev.trivet.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.storage.Storage;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupIndex;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.PruneReport;
import dev.trivet.proto.backup.RepositoryConfig;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.backup.VerifyReport;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.assertj.core.api.Assertions;
import org.assertj.core.api.ThrowableAssert;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
final class RepositoryTest {
  private static final String KEY = "a passphrase for this test";
  private static final Retention LAST_ONE = new Retention(1, 0, 0, 0, 0);

  @TempDir private Path directory;
  private final List<String> notes = new CopyOnWriteArrayList<>();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyFlippedByteTruncationAndOtherNameIsNoticed(boolean isEncrypted) {
    Envelope envelope = isEncrypted ? new Envelope(RepositoryKey.withNewSalt(KEY)) : Envelope.PLAIN;
    byte[] payload = "the payload".getBytes(UTF_8);
    byte[] file = envelope.seal("name", payload);

    assertThat(envelope.open("name", file)).isEqualTo(payload);
    assertThat(new String(file, UTF_8).contains("payload")).isEqualTo(!isEncrypted);
    assertFails(() -> envelope.open("other", file), ErrorCode.REPOSITORY_DAMAGED);
    for (int i = 0; i < file.length; i++) {
      byte[] flipped = file.clone();
      flipped[i] ^= 0x10;
      byte[] cut = Arrays.copyOf(file, i);
      assertFails(() -> envelope.open("name", flipped), ErrorCode.REPOSITORY_DAMAGED);
      assertFails(() -> envelope.open("name", cut), ErrorCode.REPOSITORY_DAMAGED);
    }
  }

  @Test
  void aCorrectedChecksumDoesNotHideAChangeOfAnEncryptedFile() {
    Envelope envelope = new Envelope(RepositoryKey.withNewSalt(KEY));
    byte[] file = envelope.seal("name", new byte[10_000]);

    assertThat(envelope.open("name", withChecksum("name", file))).hasSize(10_000);
    assertFails(
        () -> envelope.open("other", withChecksum("other", file)), ErrorCode.REPOSITORY_DAMAGED);
    file[5000] ^= 1;
    assertFails(
        () -> envelope.open("name", withChecksum("name", file)), ErrorCode.REPOSITORY_DAMAGED);
  }

  /** The bytes were computed from docs/reference/backup-format.md, without this code. */
  @Test
  void filesOfFormatOneStayReadable() {
    RepositoryConfig config =
        RepositoryConfig.newBuilder()
            .setSalt(ByteString.copyFromUtf8("salt"))
            .setIterations(1000)
            .setKeyCheck(
                ByteString.fromHex(
                    "7785fdbb3ed54cf4a1859669c9b44be2a73c328f3db0d09a2188908646fd0d03"))
            .build();
    Envelope envelope = new Envelope(RepositoryKey.of(config, KEY));

    byte[] payload =
        envelope.open(
            "name",
            HexFormat.of()
                .parseHex(
                    "545256424b555001000102030405060708090a0bdbc532e39804057597b654b0eed9109afdbfd9dc57cfbe265e"));

    assertThat(payload).asString(UTF_8).isEqualTo("hello");
    assertThat(envelope.hash(payload))
        .isEqualTo(
            ByteString.fromHex("701d1d044c5b1bf1112c8a978c8dd52336569b80189cab831142c2aaa5835483"));
  }

  @Test
  void aNewerFormatAndAKeyForAPlainRepositoryAreRejected() {
    var _ = repository(storage());
    assertFails(
        () -> Repository.open(storage(), options(KEY, Duration.ZERO)), ErrorCode.REPOSITORY_KEY);

    byte[] config = requireNonNull(storage().get("config"));
    config[7] = 5;
    storage().put("config", withChecksum("config", config));

    assertThatThrownBy(() -> repository(storage())).hasMessageContaining("has format 5");
  }

  @Test
  void aChangedKeyReadsTheOldFilesAndAnInterruptionLeavesBothKeysWorking() {
    String next = "the key that follows";
    Repository first = Repository.openOrCreate(storage(), options(KEY, Duration.ZERO));
    byte[] file = first.envelope().seal("name", new byte[] {7});

    assertThatThrownBy(() ->
            first.changeKey(
                next,
                () -> {
                  throw new IllegalStateException("interrupted");
                }))
        .hasMessage("interrupted");
    assertThat(
            Repository.open(storage(), options(next, Duration.ZERO)).envelope().open("name", file))
        .containsExactly(7);
    Repository.open(storage(), options(KEY, Duration.ZERO)).changeKey(next, () -> {});
    // A backup that began before the change must not bring the old key back, nor may the mirror.
    try (RepositoryLock lock = first.lockShared()) {
      first.repairMirror(lock);
    }
    storage().delete("config");
    storage().put("backups/20270101T000000Z-00000000", file);

    assertFails(
        () -> Repository.open(storage(), options(KEY, Duration.ZERO)), ErrorCode.REPOSITORY_KEY);
    Envelope changed = Repository.open(storage(), options(next, Duration.ZERO)).envelope();
    assertThat(changed.open("name", file)).containsExactly(7);
    assertThat(changed.hash(file)).isEqualTo(first.envelope().hash(file));
  }

  /** The check values are those of a key of two lines: with LF, and with CRLF. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "9653deba006fabbc20d2a9542be8cdddff30c802c0b319fe263af267ac4e3de9",
        "0d9a95bcbfca75595352f17c98ba38e6524b44dab9ccfc92fcdfc8ac21e9953a"
      })
  void aKeyOpensItsRepositoryWithEitherLineEnd(String check) {
    RepositoryConfig config =
        RepositoryConfig.newBuilder()
            .setSalt(ByteString.copyFromUtf8("salt"))
            .setIterations(1000)
            .setKeyCheck(ByteString.fromHex(check))
            .build();

    Envelope unix = new Envelope(RepositoryKey.of(config, KEY + "\n" + KEY));
    Envelope windows = new Envelope(RepositoryKey.of(config, KEY + "\r\n" + KEY));

    assertThat(windows.open("name", unix.seal("name", new byte[3]))).hasSize(3);
    assertFails(() -> RepositoryKey.of(config, KEY + KEY), ErrorCode.REPOSITORY_KEY);
  }

  @Test
  void aPruneLocksAndFreesAStorageThatHasNoFreeByte() {
    Repository repository = repository(storage());
    String first = backUp(repository, 1, 1);
    String second = backUp(repository, 2, 2);
    Repository full = repository(HookedStorage.full(storage()));

    try (var _ = full.lockExclusive()) {
      assertFails(repository::lockShared, ErrorCode.REPOSITORY_LOCKED);
    }
    assertThat(new Pruner(full).prune(LAST_ONE, Set.of()).getRemovedIdsList())
        .containsExactly(first);
    assertThat(intact(repository)).containsExactly(second);
  }

  @Test
  void aPruneThatStopsAtAnyChangeLeavesOnlyIntactBackups() {
    for (int stop = 0; stop < 12; stop++) {
      Storage storage = new DirectoryStorage(directory.resolve("repo" + stop));
      Repository repository = repository(storage);
      var _ = backUp(repository, 1, 1, 2);
      var _ = backUp(repository, 2, 2, 3);
      String last = backUp(repository, 3, 3, 4);
      storage.put("data/notes.txt", new byte[1]);
      AtomicInteger left = new AtomicInteger(stop);
      Storage failing =
          new HookedStorage(
              storage,
              name -> {
                if (!name.startsWith("locks/") && left.getAndDecrement() <= 0) {
                  throw ErrorCode.REPOSITORY_UNUSABLE.exception();
                }
              });

      Throwable stopped =
          Assertions.catchThrowable(
              () -> new Pruner(repository(failing)).prune(LAST_ONE, Set.of()));

      assertThat(stopped != null)
          .as("two summaries with their mirrors, two indexes and two extents go")
          .isEqualTo(stop < 8);
      assertThat(intact(repository)).isEqualTo(repository.backupIds()).contains(last);
      var _ = new Pruner(repository).prune(LAST_ONE, Set.of());
      assertThat(intact(repository)).containsExactly(last);
      assertThat(files(repository)).hasSize(4).contains("data/notes.txt");
    }
  }

  @Test
  void aPruneWaitsForABackupThatReusesTheFilesOfAnOldOne() throws Exception {
    Repository repository = repository(storage());
    String old = backUp(repository, 1, 1);
    Repository patient = Repository.open(storage(), options(null, Duration.ofMinutes(2)));
    CompletableFuture<PruneReport> prune;
    String running;

    try (RepositoryLock lock = repository.lockShared()) {
      BackupSummary backup = writeFiles(repository, 2, 1, 2);
      prune = CompletableFuture.supplyAsync(() -> new Pruner(patient).prune(LAST_ONE, Set.of()));
      await().atMost(Duration.ofMinutes(1)).until(() -> !notes.isEmpty());
      repository.commit(backup, lock);
      running = backup.getId();
    }

    assertThat(prune.get().getRemovedIdsList()).containsExactly(old);
    assertThat(intact(repository)).containsExactly(running);
  }

  @Test
  void backupsShareTheLockAndAPruneExcludesAll() {
    Repository repository = repository(storage());

    try (var _ = repository.lockShared();
        var _ = repository.lockShared()) {
      assertFails(repository::lockExclusive, ErrorCode.REPOSITORY_LOCKED);
    }
    try (var _ = repository.lockExclusive()) {
      assertFails(repository::lockShared, ErrorCode.REPOSITORY_LOCKED);
      assertFails(repository::lockExclusive, ErrorCode.REPOSITORY_LOCKED);
    }
    assertThat(directory.resolve("locks")).isEmptyDirectory();
  }

  @Test
  void aBackupWhoseLockExpiredIsNotCommitted() {
    Repository repository = repository(storage());
    String earlier = backUp(repository, 0, 9);
    Repository pausing =
        repository(
            new HookedStorage(
                storage(),
                name -> {
                  if (name.startsWith("backups/") && storage().get(name) == null) {
                    ageLocks();
                    assertThat(
                            new Pruner(repository).prune(Retention.ALL, Set.of()).getRemovedFiles())
                        .isEqualTo(2);
                  }
                }));

    assertFails(() -> backUp(pausing, 1, 1), ErrorCode.REPOSITORY_LOCKED);

    assertThat(repository.backupIds()).containsExactly(earlier);
  }

  /** The first two listings are those of the summaries and of their mirrors. */
  @ParameterizedTest
  @CsvSource({"2, 1", "2, 2", "1000, 2"})
  void aPruneDeletesNothingIfAListingHidesBackups(int wrongListings, int hiddenBackups) {
    Repository repository = repository(storage());
    List<String> ids = List.of(backUp(repository, 1, 1), backUp(repository, 2, 2));
    AtomicInteger left = new AtomicInteger(wrongListings);
    Storage hiding =
        new HookedStorage(storage(), _ -> {}) {
          @Override
          public void list(String directory, Consumer<Entry> visitor) {
            boolean isWrong = directory.endsWith("backups") && left.getAndDecrement() > 0;
            super.list(
                directory,
                file -> {
                  if (!isWrong
                      || ids.stream().limit(hiddenBackups).noneMatch(file.name()::endsWith)) {
                    visitor.accept(file);
                  }
                });
          }
        };

    assertThatThrownBy(() -> new Pruner(repository(hiding)).prune(Retention.ALL, Set.of()))
        .hasMessageContaining("nothing was pruned");

    assertThat(intact(repository)).isEqualTo(ids);
  }

  @Test
  void nothingIsPrunedWhileAKeptBackupCannotBeRead() {
    Repository repository = repository(storage());
    String first = backUp(repository, 1, 1);
    String second = backUp(repository, 2, 2);
    storage().delete(StoredFile.of(repository.summary(second).getIndex()).name());

    assertFails(
        () -> new Pruner(repository).prune(LAST_ONE, Set.of()), ErrorCode.REPOSITORY_DAMAGED);
    assertThat(files(repository)).hasSize(3);

    assertThat(new Pruner(repository).prune(LAST_ONE, Set.of(second)).getKeptIdsList())
        .containsExactly(first);
    assertThat(intact(repository)).containsExactly(first);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void noRuleRemovesABackupInFavorOfDamagedOnes(int rule) {
    int[] counts = new int[5];
    counts[rule] = 1;
    Retention retention = new Retention(counts[0], counts[1], counts[2], counts[3], counts[4]);
    Repository repository = repository(storage());
    String replaced = backUp(repository, 1, 1);
    String intact = backUp(repository, 2, 2);
    String lacking = backUp(repository, 3, 2, 3);
    String truncated = backUp(repository, 4, 2, 4);
    storage().delete(pieceName(3));
    storage().put(pieceName(4), new byte[5]);

    PruneReport preview = new Pruner(repository).preview(retention, Set.of());
    PruneReport report = new Pruner(repository).prune(retention, Set.of());

    assertThat(report).isEqualTo(preview);
    assertThat(report.getRemovedIdsList()).isEmpty();
    assertThat(report.getDamagedIdsList()).containsExactly(lacking, truncated);
    assertThat(report.getSparedIdsList()).containsExactly(replaced, intact, lacking);
    assertThat(intact(repository)).containsExactly(replaced, intact);

    Set<String> files = files(repository);
    report = new Pruner(repository).prune(retention, Set.of(lacking));

    assertThat(report.getRemovedIdsList()).containsExactly(lacking);
    assertThat(repository.backupIds()).containsExactly(replaced, intact, truncated);
    assertThat(files(repository)).isEqualTo(files);

    String later = backUp(repository, 5, 5);
    report = new Pruner(repository).prune(retention, Set.of());

    assertThat(report.getKeptIdsList()).containsExactly(later);
    assertThat(report.getDamagedIdsList()).isEmpty();
  }

  @Test
  void anIncompleteBackupReplacesOnlyOneThatLacksTheSameData() {
    Repository repository = repository(storage());
    String complete = backUp(repository, 1, 1);
    String lacksLess = backUpWithout(repository, 2, "blob b/x");
    String lacksTheSame = backUpWithout(repository, 3, "blob b/x", "blob b/y");
    String newest = backUpWithout(repository, 4, "blob b/x", "blob b/y");

    PruneReport report = new Pruner(repository).prune(LAST_ONE, Set.of());

    assertThat(report.getRemovedIdsList()).containsExactly(lacksTheSame);
    assertThat(report.getIncompleteIdsList()).containsExactly(lacksLess, newest);
    assertThat(report.getSparedIdsList()).containsExactly(complete, lacksLess);
  }

  @Test
  void retentionKeepsTheNewestOfEachPeriodForEachCluster() {
    List<BackupSummary> backups = new ArrayList<>();
    // 2026-03-02 is a Monday.
    for (String time :
        List.of(
            "01-31T10:00",
            "02-27T10:00",
            "03-01T23:00",
            "03-02T01:00",
            "03-03T08:00",
            "03-03T08:30",
            "03-03T09:00",
            "03-09T00:00")) {
      long millis = Instant.parse("2026-" + time + ":00Z").toEpochMilli();
      String cluster = time.startsWith("03-09") ? "new" : "lost";
      backups.add(
          BackupSummary.newBuilder()
              .setId(time)
              .setClusterId(cluster)
              .setTakenMillis(millis)
              .build());
    }

    assertThat(LAST_ONE.select(backups, List.of())).containsOnly("03-09T00:00", "03-03T09:00");
    assertThat(new Retention(0, 2, 0, 0, 0).select(backups, List.of()))
        .containsOnly("03-09T00:00", "03-03T09:00", "03-03T08:30");
    assertThat(new Retention(0, 0, 2, 0, 0).select(backups, List.of()))
        .containsOnly("03-09T00:00", "03-03T09:00", "03-02T01:00");
    assertThat(new Retention(0, 0, 0, 2, 3).select(backups, List.of()))
        .containsOnly("03-09T00:00", "03-03T09:00", "03-01T23:00", "02-27T10:00", "01-31T10:00");
    assertThat(Retention.ALL.select(backups, List.of())).hasSameSizeAs(backups);
  }

  @Test
  void incompleteBackupsNeverPushOutCompleteOnes() {
    List<BackupSummary> backups = new ArrayList<>();
    for (int day = 1; day <= 6; day++) {
      backups.add(
          BackupSummary.newBuilder()
              .setId("day " + day)
              .setTakenMillis(day * 86_400_000L)
              .setLostExtents(day > 3 ? 1 : 0)
              .build());
    }

    assertThat(LAST_ONE.select(backups, List.of(backups.subList(3, 6))))
        .containsOnly("day 6", "day 3");
    assertThat(new Retention(0, 0, 2, 0, 0).select(backups, List.of(backups.subList(3, 6))))
        .containsOnly("day 6", "day 5", "day 3", "day 2");
  }

  @Test
  void transfersShareTheBandwidthAndIdleTimeEarnsNone() {
    RateLimit limit = new RateLimit(1000);
    long now = System.nanoTime();

    assertThat(limit.reserve(500, now)).isEqualTo(500_000_000);
    assertThat(limit.reserve(500, now)).isEqualTo(1_000_000_000);
    assertThat(limit.reserve(100, now + 60_000_000_000L)).isEqualTo(100_000_000);
  }

  @Test
  void aLockFromBeforeTheStoragesClockWasSetBackExpires() {
    String name = "locks/exclusive-0123456789abcdef";
    storage().put(name, new byte[0]);
    long nextMonth = System.currentTimeMillis() + Duration.ofDays(30).toMillis();
    assertThat(directory.resolve(name).toFile().setLastModified(nextMonth)).isTrue();

    RepositoryLock.shared(storage(), Duration.ZERO, options(null, Duration.ZERO).progress())
        .close();

    assertThat(directory.resolve(name)).doesNotExist();
  }

  private void ageLocks() {
    storage()
        .list(
            "locks",
            lock ->
                assertThat(
                        directory
                            .resolve(lock.name())
                            .toFile()
                            .setLastModified(
                                lock.modifiedMillis() - RepositoryLock.EXPIRY.toMillis() - 5000))
                    .isTrue());
  }

  private static String backUp(Repository repository, int second, int... extents) {
    try (RepositoryLock lock = repository.lockShared()) {
      BackupSummary backup = writeFiles(repository, second, extents);
      repository.commit(backup, lock);
      return backup.getId();
    }
  }

  private static String backUpWithout(Repository repository, int second, String... lost) {
    SectionIndex.Builder section = SectionIndex.newBuilder().addAllLostNames(List.of(lost));
    byte[] index = BackupIndex.newBuilder().addSections(section).build().toByteArray();
    try (RepositoryLock lock = repository.lockShared()) {
      var _ = repository.write(StoredFile.of(repository.describe(index)), index);
      BackupSummary backup =
          writeFiles(repository, second).toBuilder()
              .setIndex(repository.describe(index))
              .setLostExtents(1)
              .setLostTotal(lost.length)
              .build();
      repository.commit(backup, lock);
      return backup.getId();
    }
  }

  private static String pieceName(int extent) {
    return StoredFile.pieceName(ByteString.fromHex("%032x".formatted(extent)), 0);
  }

  private static BackupSummary writeFiles(Repository repository, int second, int... extents) {
    SectionIndex.Builder section = SectionIndex.newBuilder();
    for (int number : extents) {
      ExtentSize extent =
          ExtentSize.newBuilder()
              .setId(ByteString.fromHex("%032x".formatted(number)))
              .setSizeBytes(3)
              .build();
      var _ = repository.write(StoredFile.piecesOf(extent).getFirst(), new byte[3]);
      section.addExtents(extent);
    }
    byte[] index = BackupIndex.newBuilder().addSections(section).build().toByteArray();
    var _ = repository.write(StoredFile.of(repository.describe(index)), index);
    return BackupSummary.newBuilder()
        .setId(Repository.backupId(1000L * second, second))
        .setTakenMillis(1000L * second)
        .setIndex(repository.describe(index))
        .build();
  }

  private static List<String> intact(Repository repository) {
    return new Verifier(repository, Verifier.Mode.QUICK)
        .verify(List.of()).getBackupsList().stream()
            .filter(backup -> backup.getProblemsCount() == 0)
            .map(VerifyReport.Backup::getId)
            .toList();
  }

  private static byte[] withChecksum(String name, byte[] file) {
    CRC32C crc = new CRC32C();
    crc.update(name.getBytes(UTF_8));
    crc.update(file, 0, file.length - 4);
    return ByteBuffer.wrap(file.clone()).putInt(file.length - 4, (int) crc.getValue()).array();
  }

  private static Set<String> files(Repository repository) {
    Set<String> names = new HashSet<>();
    for (String each : List.of(StoredFile.METADATA, StoredFile.DATA)) {
      repository.storage().list(each, file -> names.add(file.name()));
    }
    return names;
  }

  private Storage storage() {
    return new DirectoryStorage(directory);
  }

  private Repository repository(Storage storage) {
    return Repository.openOrCreate(storage, options(null, Duration.ZERO));
  }

  private Repository.Options options(@Nullable String key, Duration lockWait) {
    return new Repository.Options(key, new RateLimit(0), lockWait, notes::add);
  }

  private static void assertFails(ThrowableAssert.ThrowingCallable action, ErrorCode code) {
    assertThatThrownBy(action)
        .isInstanceOfSatisfying(TrivetException.class, e -> assertThat(e.code()).isEqualTo(code));
  }
}
