package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.repository.Pruner;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Retention;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.backup.repository.Verifier;
import dev.trivet.backup.transfer.Spool;
import dev.trivet.client.TrivetClient;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.PruneReport;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.VerifyReport;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Packs, compression, the split index, and fragments, through whole backups and restores. */
@Tag("system")
final class RepositoryFormatTest {
  private static final Retention LAST_ONE = new Retention(1, 0, 0, 0, 0);

  private final GeneratedNode node = new GeneratedNode();
  private final TrivetClient client =
      TrivetClient.builder(List.of(node.endpoint())).deadline(TestCluster.PATIENCE).connect();
  private final MemoryStorage storage = new MemoryStorage();
  private final NotedProgress progress = new NotedProgress();
  private Repository.Options options = progress.options(null);

  /** Three packs. */
  RepositoryFormatTest() throws IOException {
    node.count = 120;
    node.extentBytes = 100_000;
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  @Test
  void smallExtentsShareFilesAndRequestsAndBackupsShareTheIndex() {
    node.count = 5000;
    node.extentBytes = 20;
    BackupSummary first = backUp();
    node.count = 5001;
    BackupSummary second = backUp();

    assertThat(storage.names("packs/")).hasSize(3);
    assertThat(storage.names("data/")).isEmpty();
    assertThat(node.reads).hasValue(5001);
    assertThat(storage.packReads).hasValue(0);
    assertThat(parts(second))
        .hasSizeGreaterThan(1)
        .containsAll(parts(first).subList(0, parts(first).size() - 1));
    assertThat(restore(second)).isEqualTo(5001);
    assertThat(storage.packReads).hasValueLessThan(12);
  }

  @ParameterizedTest
  @ValueSource(ints = {100_000, 5 << 20})
  void compressedDataIsReusedAndRestoredAndItsTruncationIsNoticed(int extentBytes) {
    options = progress.options(extentBytes > 100_000 ? null : "the key of this test");
    node.count = 3;
    node.extentBytes = extentBytes;
    node.isCompressible = true;
    BackupSummary backup = backUp();
    truncate(storage.names(extentBytes > 100_000 ? "data/" : "packs/").getFirst());
    node.reads.set(0);

    assertThat(backup.getSentBytes()).isLessThan(backup.getSizeBytes() / 100);
    assertThat(verify(Verifier.Mode.QUICK).getBadFiles()).isEqualTo(1);
    var _ = backUp();
    assertThat(node.reads).hasValue(1);
    assertThat(restore(backup)).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPruneThatLosesPowerAtAnyChangeLosesNothingAndTheNextOneFinishes(boolean hasFragments) {
    useFragmentsIf(hasFragments);
    BackupSummary last = backUpAllAndThenHalf();
    Map<String, byte[]> before = Map.copyOf(storage.files);
    AtomicInteger left = new AtomicInteger(-1);
    for (int stop = 0; left.get() < 0; stop++) {
      storage.files.clear();
      storage.files.putAll(before);
      left.set(stop);
      storage.beforeChange =
          _ -> {
            if (left.decrementAndGet() < 0) {
              throw new IllegalStateException("killed");
            }
          };

      assertThat(catchThrowable(this::prune) != null).isEqualTo(left.get() < 0);
      storage.losePower();
      storage.beforeChange = _ -> {};

      assertIntact();
      var _ = prune();
      assertIntact();
      assertThat(storage.bytes("")).isLessThan(last.getSizeBytes() * 102 / 100);
    }
    assertThat(restore(last)).isEqualTo(60);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReaderFindsWhatAPruneHasMoved(boolean hasFragments) {
    useFragmentsIf(hasFragments);
    var _ = backUpAllAndThenHalf();
    List<String> packs = storage.names("packs/");
    try (ContentReader reader = repository().reader()) {
      PruneReport preview = new Pruner(repository()).preview(LAST_ONE, Set.of());
      PruneReport report = prune();

      assertThat(List.of(preview.getRemovedBytes(), report.getRemovedBytes()))
          .allMatch(bytes -> bytes / 100_000 == 60);
      assertThat(storage.names("packs/")).doesNotContainAnyElementsOf(packs);
      assertThat(reader.read(node.extent(2), 0)).isEqualTo(node.content(2).toByteArray());
    }
  }

  @Test
  void aPruneOnAFullDiskWarnsAndKeepsThePacksThatItCannotRewrite() {
    BackupSummary last = backUpAllAndThenHalf();
    failAt("put ");

    assertThat(prune().getRemovedIdsList()).hasSize(1);

    assertThat(progress.notes).anyMatch(note -> note.contains("partly unused packs stay"));
    assertThat(restore(last)).isEqualTo(60);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletingDamageKeepsTheRestOfAPackAndTheNextBackupHealsAll(boolean hasFragments) {
    useFragmentsIf(hasFragments);
    BackupSummary first = backUp();
    storage.file(storage.names("packs/").getFirst())[50_000] ^= 1;

    assertThatThrownBy(() -> restore(first))
        .hasMessageContainingAll("fails its checksum", "packs/", "nothing was restored");
    assertThat(verify(Verifier.Mode.DELETE_DAMAGED).getBadFiles()).isEqualTo(1);
    var _ = backUp();

    assertThat(node.reads).hasValue(121);
    assertIntact();
  }

  /** Without index files either copy may be the first, and with one it is the damaged one. */
  @Test
  void aPruneKeepsTheIntactOneOfTwoCopies() {
    var _ = backUp();
    storage.names("index/").forEach(storage::delete);
    Map<String, byte[]> concurrent = Map.copyOf(storage.files);
    storage.files.clear();
    BackupSummary last = backUp();
    storage.names("packs/").forEach(name -> storage.file(name)[50_000] ^= 1);
    storage.files.putAll(concurrent);

    var _ = prune();

    assertThat(restore(last)).isEqualTo(120);
    assertThat(storage.bytes("packs/")).isLessThan(13_000_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theNextBackupReusesThePacksOfAnInterruptedOne(boolean hasFragments) {
    useFragmentsIf(hasFragments);
    failAt("put index/");
    assertThatThrownBy(this::backUp).isInstanceOf(TrivetException.class);
    storage.beforeChange = _ -> {};

    assertThat(restore(backUp())).isEqualTo(120);
    assertThat(node.reads).hasValue(120);
  }

  @Test
  void aPruneReplacesADamagedIndexFileAndKeepsAPackThatItCannotRead() {
    var _ = backUp();
    String index = storage.names("index/").getFirst();
    truncate(index);
    byte[] pack = storage.file(storage.names("packs/").getFirst());
    pack[20] ^= 1;

    List<String> before = storage.names("");
    assertThat(prune().getDamagedIdsCount()).isEqualTo(1);
    assertThat(storage.names("")).isEqualTo(before);
    pack[20] ^= 1;
    var _ = prune();

    assertThat(storage.names("index/")).hasSize(1).doesNotContain(index);
    assertIntact();
  }

  @Test
  void nothingIsPrunedWhileAPartOfAnIndexIsMissing() {
    BackupSummary last = backUpAllAndThenHalf();
    storage.names("mirror/").forEach(storage::delete);
    storage.names(StoredFile.of(parts(last).getFirst()).name()).forEach(storage::delete);
    List<String> before = storage.names("");

    assertThatThrownBy(this::prune).hasMessageContaining("nothing was pruned");
    assertThat(storage.names("")).isEqualTo(before);
    assertThat(verify(Verifier.Mode.QUICK).getBackups(1).getProblemsList()).hasSize(1);
  }

  @Test
  void theSmallFilesOfManyBackupsAreMerged() {
    node.extentBytes = 100;
    for (int count = 1; count <= 16; count++) {
      node.count = count;
      var _ = backUp();
    }

    var _ = prune();

    assertThat(storage.names("packs/")).hasSize(1);
    assertThat(storage.names("index/")).hasSize(1);
    assertIntact();
  }

  @Test
  void chunksThatDoNotFitIntoTheSpoolAreSavedAndRestored() {
    node.count = 3000;
    node.exists = number -> number == 0;
    System.setProperty(Spool.LIMIT_PROPERTY, "100");
    try {
      assertThat(restore(backUp())).isEqualTo(1);
    } finally {
      System.clearProperty(Spool.LIMIT_PROPERTY);
    }

    assertThat(node.restoredChunks).hasValue(30);
  }

  /** The larger extents have fragments in files of their own, and one that spans two pieces. */
  @ParameterizedTest
  @ValueSource(ints = {100_000, 5 << 20})
  void movedDataIsNotSavedAgainAndOutlastsTheBackupThatSavedIt(int extentBytes) {
    options = progress.options(extentBytes > 100_000 ? null : "the key of this test");
    useFragmentsIf(true);
    node.count = 3;
    node.extentBytes = extentBytes;
    node.sliceEnds = List.of(10, 5_000, 5_500, extentBytes / 2, extentBytes - 7);
    var _ = backUp();

    node.generation = 1;
    BackupSummary moved = backUp();
    var _ = prune();

    assertThat(moved.getSentBytes()).isLessThan(3_000);
    assertThat(restore(moved)).isEqualTo(3);
    assertIntact();
  }

  @ParameterizedTest
  @ValueSource(strings = {"recipes/", "packs/"})
  void theNextBackupReplacesALostFileOfFragments(String directory) {
    useFragmentsIf(true);
    BackupSummary first = backUp();
    storage.names("mirror/").forEach(storage::delete);
    storage.delete(storage.names(directory).getFirst());

    assertThat(verify(Verifier.Mode.QUICK).getBadFiles()).isPositive();
    assertThatThrownBy(() -> restore(first)).hasMessageContaining("nothing was restored");
    var _ = backUp();

    assertIntact();
    assertThat(restore(first)).isEqualTo(120);
  }

  @Test
  void nothingIsPrunedWhileNeededRecipesCannotBeRead() {
    useFragmentsIf(true);
    var _ = backUp();
    String recipes = storage.names("recipes/").getFirst();
    truncate(recipes);
    truncate("mirror/" + recipes);
    List<String> before = storage.names("");

    assertThat(prune().getDamagedIdsCount()).isEqualTo(1);
    assertThat(progress.notes).anyMatch(note -> note.contains(recipes));
    assertThat(storage.names("")).isEqualTo(before);
    BackupSummary healed = backUp();
    var _ = prune();

    assertThat(healed.getSentBytes()).isLessThan(50_000);
    assertThat(storage.names("recipes/")).hasSize(1).doesNotContain(recipes);
    assertThat(restore(healed)).isEqualTo(120);
  }

  @Test
  void aLittleUnusedDataLeavesItsPackAfterThirtyDays() {
    useFragmentsIf(true);
    var _ = backUp();
    node.exists = number -> number != 60;
    BackupSummary last = backUp();
    List<String> packs = storage.names("packs/");

    storage.backupMillis = Duration.ofDays(29).toMillis();
    var _ = prune();
    assertThat(storage.names("packs/")).isEqualTo(packs);
    storage.backupMillis = Duration.ofDays(31).toMillis();
    var _ = prune();

    assertThat(storage.bytes("packs/")).isLessThan(119 * 101_000);
    assertThat(storage.names("packs/")).containsAnyElementsOf(packs);
    assertThat(restore(last)).isEqualTo(119);
  }

  private void useFragmentsIf(boolean isWanted) {
    if (isWanted) {
      node.sliceEnds = List.of(100, 40_000, 99_990);
    }
  }

  private BackupSummary backUpAllAndThenHalf() {
    var _ = backUp();
    node.exists = number -> number % 2 == 0;
    return backUp();
  }

  private BackupSummary backUp() {
    return BackupTransfer.run(client, storage, options);
  }

  private int restore(BackupSummary backup) {
    var _ =
        new RestoreTransfer(
                client,
                repository(),
                backup,
                new RestoreTransfer.Target(Section.Kind.BUCKET, GeneratedNode.BUCKET, "copy"))
            .run();
    return node.takeRestored();
  }

  private PruneReport prune() {
    return new Pruner(repository()).prune(LAST_ONE, Set.of());
  }

  private VerifyReport verify(Verifier.Mode mode) {
    return new Verifier(repository(), mode).verify(List.of());
  }

  private void assertIntact() {
    assertThat(verify(Verifier.Mode.FULL).getBackupsList())
        .isNotEmpty()
        .allMatch(backup -> backup.getProblemsCount() == 0);
  }

  private List<MetadataFile> parts(BackupSummary backup) {
    return repository().openIndex(backup).headers().getFirst().getPartsList();
  }

  private void truncate(String name) {
    storage.put(name, Arrays.copyOf(storage.file(name), storage.file(name).length - 1));
  }

  private void failAt(String prefix) {
    storage.beforeChange =
        change -> {
          if (change.startsWith(prefix)) {
            throw ErrorCode.REPOSITORY_UNUSABLE.exception("no space left on device");
          }
        };
  }

  private Repository repository() {
    return Repository.open(storage, options);
  }
}
