package dev.trivet.backup;

import static dev.trivet.backup.TestCluster.offline;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import dev.trivet.backup.repository.ContentWriter;
import dev.trivet.backup.repository.Pruner;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.Retention;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.backup.repository.Verifier;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.PruneReport;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Flips a bit in each file of a repository in turn, truncates it, and removes it. Each time it
 * restores, with and without a cluster, and prunes.
 */
@Tag("system")
@Timeout(900)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class DamageSweepTest {
  private static final String RELEASED_KEY = "the key of the sample repository";

  /** A frame has this many bytes before its payload, and a checksum after it. */
  private static final int HEADER_BYTES = 8;

  /** Damage to a range of one file. */
  private record Damage(String file, String kind, int from, int to) {
    boolean isRemoval() {
      return kind.equals("remove");
    }

    /** Leaves the storage with the intact files and this damage. */
    void apply(Map<String, byte[]> intact, MemoryStorage storage) {
      storage.files.clear();
      storage.files.putAll(intact);
      byte[] bytes = requireNonNull(storage.files.remove(file)).clone();
      bytes[from] ^= 1;
      if (!isRemoval()) {
        storage.files.put(file, kind.equals("flip") ? bytes : Arrays.copyOf(bytes, from));
      }
    }

    /** Random data is stored as it is, in a frame of its own unless it is part of the metadata. */
    boolean touches(Map<String, byte[]> intact, ByteString item) {
      int at =
          file.matches("(data|packs)/.*") && item.size() >= ContentWriter.MIN_FRAGMENT_BYTES
              ? Bytes.indexOf(requireNonNull(intact.get(file)), item.substring(0, 32).toByteArray())
              : -1;
      return at >= 0 && from < at + item.size() + Integer.BYTES && at - HEADER_BYTES < to;
    }
  }

  /**
   * The restore of one section.
   *
   * @param items what it returns from the intact repository
   * @param files what it reads for that
   */
  private record Restore(
      BackupSummary backup, Section section, Map<String, ByteString> items, Set<String> files) {
    boolean isOfKeys() {
      return section.getKind() == Section.Kind.CLUSTER;
    }

    RestoredItems offline(Repository repository, Path directory) throws IOException {
      return RestoredItems.offline(repository, backup, section, directory.resolve("out"));
    }

    RestoredItems inCluster(Repository repository, BackupNode node) throws IOException {
      return RestoredItems.inCluster(repository, backup, section, node.client);
    }
  }

  private final Path directory;
  private final BackupNode node;
  private final MemoryStorage storage = new MemoryStorage();

  /** The id of the newest backup that was made. */
  private String last = "";

  private int skipped;

  DamageSweepTest(@TempDir(factory = InMemory.class) Path directory) throws Exception {
    this.directory = directory;
    this.node = new BackupNode(directory.resolve("node"));
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void aDamagedFileCostsExactlyTheDataInIt() throws Exception {
    storage.files.clear();
    Repository.Options options = new NotedProgress().options(null);
    Map<String, Map<String, ByteString>> expected;
    try (BackupNode source = new BackupNode(directory.resolve("source"))) {
      expected = makeThreeBackups(source, options);
    }
    Map<String, byte[]> intact = Map.copyOf(storage.files);
    Set<String> everLost = new TreeSet<>();
    assertThat(
            List.of(
                "config", "backups/", "meta/", "data/", "packs/", "index/", "recipes/", "mirror/"))
        .allMatch(prefix -> !storage.names(prefix).isEmpty());

    List<Restore> restores = new ArrayList<>();
    for (String id : expected.keySet()) {
      restores.addAll(restoresOf(Repository.open(storage, options), id));
    }
    for (Restore restore : restores) {
      String prefix = RestoredItems.prefixOf(restore.section());
      assertThat(restore.items())
          .isEqualTo(
              Maps.filterKeys(
                  requireNonNull(expected.get(restore.backup().getId())),
                  name -> name.startsWith(prefix)));
    }

    for (Damage damage : damages(intact)) {
      damage.apply(intact, storage);
      Repository repository = Repository.open(storage, options);
      assertThat(repository.backups().getBackupsList())
          .as(damage.toString())
          .extracting(BackupSummary::getId)
          .containsExactlyInAnyOrderElementsOf(expected.keySet());
      for (Restore restore : restores) {
        Set<String> touched =
            Maps.filterValues(restore.items(), bytes -> damage.touches(intact, bytes)).keySet();
        if (!touched.isEmpty() || isWorthTrying(restore, damage)) {
          assertLoses(touched, restore, repository, damage);
        }
        everLost.addAll(touched);
      }
      assertRepairableAfterPrune(repository, damage, intact, new Retention(2, 0, 0, 0, 0));
    }

    assertThat(everLost)
        .contains(
            "blob photos/large",
            "blob photos/parts",
            "blob photos/inline",
            "file notes:/inline/0",
            "file docs:/shared/0")
        .noneMatch(name -> name.startsWith("key ") || name.contains("tiny"));
  }

  private void assertLoses(
      Set<String> touched, Restore restore, Repository repository, Damage damage)
      throws IOException {
    List<RestoredItems> results = new ArrayList<>(List.of(restore.offline(repository, directory)));
    boolean isSample = damage.isRemoval() && restore.backup().getId().equals(last);
    if (!restore.isOfKeys() && (!touched.isEmpty() || isSample)) {
      results.add(restore.inCluster(repository, node));
      assertThat(results.getLast().lost())
          .as(damage.toString())
          .containsExactlyInAnyOrderElementsOf(touched);
    }
    for (RestoredItems result : results) {
      assertThat(result.missingOf(restore.items(), damage.toString()))
          .as(damage.toString())
          .isEqualTo(touched);
      assertThat(result.lost().isEmpty()).as(damage.toString()).isEqualTo(touched.isEmpty());
    }
  }

  /** Restores each section of an intact backup, and notes the files that this reads. */
  private List<Restore> restoresOf(Repository repository, String id) throws IOException {
    BackupSummary backup = repository.summary(id);
    List<Restore> restores = new ArrayList<>();
    for (Section section : sectionsOf(repository, backup)) {
      Set<String> files = ConcurrentHashMap.newKeySet();
      storage.beforeRead = files::add;
      RestoredItems all =
          RestoredItems.offline(repository, backup, section, directory.resolve("out"));
      storage.beforeRead = _ -> {};
      assertThat(all.lost()).isEmpty();
      restores.add(new Restore(backup, section, all.items(), files));
    }
    return restores;
  }

  /** Of the restores that do not read the damaged file, only a few are tried. */
  private boolean isWorthTrying(Restore restore, Damage damage) {
    return restore.files().contains(damage.file()) || ++skipped % 17 == 0;
  }

  /** Returns the items of each, by its id. */
  private Map<String, Map<String, ByteString>> makeThreeBackups(
      BackupNode source, Repository.Options options) throws IOException {
    Map<String, Map<String, ByteString>> expected = new LinkedHashMap<>();
    SampleItems sample = new SampleItems(source, directory);
    Runnable backUp =
        () -> {
          last = BackupTransfer.run(source.client, storage, options).getId();
          expected.put(last, new TreeMap<>(sample.items));
        };
    source.client.blobs().createBucket("photos");
    sample.key("config/shop", 2000);
    sample.key("removed", 10);
    sample.blob("photos", "large", 1_100_000);
    sample.blob("photos", "replaced", 3000);
    sample.files("docs", "shared/", 3, 30_000);
    backUp.run();
    sample.key("config/shop", 20);
    sample.deleteKey("removed");
    sample.blob("photos", "replaced", 100);
    sample.blob("photos", "inline", 3000);
    sample.files("notes", "inline/", 2, 3000);
    sample.files("small", "tiny", 1, 100);
    backUp.run();
    sample.blobInParts("photos", "parts", 70_000);
    backUp.run();
    return expected;
  }

  /**
   * These have no mirrors, so a damaged file may cost the rows in it, or the backup that it names.
   */
  @ParameterizedTest
  @MethodSource("releasedRepositories")
  void aDamagedFileOfAReleaseCostsOnlyWhatNeedsIt(Path archive) throws IOException {
    Map<String, byte[]> intact = unzip(archive);
    storage.files.clear();
    storage.files.putAll(intact);
    Repository.Options options = new NotedProgress().options(RELEASED_KEY);
    // Deriving the key again for each case would take most of the time.
    Repository repository = Repository.open(storage, options);
    BackupSummary backup = repository.backups().getBackupsList().getLast();
    List<Restore> restores = restoresOf(repository, backup.getId());
    for (Restore restore : restores) {
      if (!restore.isOfKeys()) {
        assertThat(restore.inCluster(repository, node).items()).isEqualTo(restore.items());
      }
    }

    for (Damage damage : damages(intact)) {
      damage.apply(intact, storage);
      if (damage.file().equals("config")) {
        assertOpensOnlyAfterAFlippedBit(damage, options);
      } else if (damage.file().equals("backups/" + backup.getId())
          || damage.file().equals(StoredFile.of(backup.getIndex()).name())) {
        assertThatThrownBy(() -> repository.openIndex(repository.summary(backup.getId())))
            .isInstanceOf(TrivetException.class);
      } else {
        for (Restore restore : restores) {
          if (isWorthTrying(restore, damage)) {
            assertNamesItsLosses(restore, repository, damage);
          }
        }
      }
      // Without its mirror, a missing summary looks like one that was pruned.
      if (!(damage.isRemoval() && damage.file().startsWith("backups/"))) {
        assertRepairableAfterPrune(repository, damage, intact, new Retention(1, 0, 0, 0, 0));
      }
    }
  }

  private void assertOpensOnlyAfterAFlippedBit(Damage damage, Repository.Options options) {
    if (damage.kind().equals("flip")) {
      assertThat(Repository.open(storage, options).backups().getBackupsList()).isNotEmpty();
    } else {
      assertThatThrownBy(() -> Repository.open(storage, options)).hasMessageContaining("config");
    }
  }

  private void assertNamesItsLosses(Restore restore, Repository repository, Damage damage)
      throws IOException {
    RestoredItems offline = restore.offline(repository, directory);
    Set<String> missing = offline.missingOf(restore.items(), damage.toString());
    if (!restore.files().contains(damage.file()) || damage.file().startsWith("index/")) {
      assertThat(missing).as(damage.toString()).isEmpty();
      assertThat(offline.lost()).as(damage.toString()).isEmpty();
    } else if (!restore.isOfKeys() && damage.isRemoval()) {
      assertThat(restore.inCluster(repository, node).missingOf(restore.items(), damage.toString()))
          .as(damage.toString())
          .isEqualTo(missing);
    }
  }

  /** A prune that notices the damage must delete nothing. */
  private void assertRepairableAfterPrune(
      Repository repository, Damage damage, Map<String, byte[]> intact, Retention retention) {
    List<String> before = storage.names("");
    List<String> kept;
    try {
      PruneReport report = new Pruner(repository).prune(retention, Set.of());
      kept = report.getKeptIdsList();
      if (report.getDamagedIdsCount() > 0) {
        assertThat(storage.names("")).as(damage.toString()).isEqualTo(before);
      }
    } catch (TrivetException e) {
      assertThat(e).hasMessageContaining("nothing was pruned");
      assertThat(storage.names("")).as(damage.toString()).isEqualTo(before);
      kept = List.of();
    }
    if (storage.names("").equals(before)) {
      return;
    }
    storage.files.put(damage.file(), requireNonNull(intact.get(damage.file())));
    // An open repository remembers the files that it has found damaged.
    Repository repaired =
        repository.isEncrypted()
            ? repository
            : Repository.open(storage, new NotedProgress().options(null));

    assertThat(new Verifier(repaired, Verifier.Mode.QUICK).verify(kept).getBackupsList())
        .as("repaired after " + damage)
        .isNotEmpty()
        .allMatch(backup -> backup.getProblemsCount() == 0);
  }

  private static List<Section> sectionsOf(Repository repository, BackupSummary backup) {
    return repository.openIndex(backup).headers().stream().map(SectionIndex::getSection).toList();
  }

  /** A pack also gets a flipped bit in its table, and in each quarter. */
  private static List<Damage> damages(Map<String, byte[]> files) {
    List<Damage> all = new ArrayList<>();
    new TreeMap<>(files)
        .forEach((name, file) -> {
          IntStream flips =
              name.startsWith("packs/")
                  ? IntStream.of(20, file.length / 4, file.length / 2, file.length * 3 / 4)
                  : IntStream.of(file.length / 2);
          flips.forEach(at -> all.add(new Damage(name, "flip", at, at + 1)));
          all.add(new Damage(name, "truncate", file.length / 2, file.length));
          all.add(new Damage(name, "remove", 0, file.length));
        });
    return all;
  }

  /** From 0.6.0 on they have mirrors, like the repositories of the other tests. */
  static List<Path> releasedRepositories() throws IOException, URISyntaxException {
    try (Stream<Path> files =
        Files.list(
            Path.of(requireNonNull(DamageSweepTest.class.getResource("/upgrade")).toURI()))) {
      return files
          .filter(file -> file.getFileName().toString().matches("backup-.*\\.zip"))
          .filter(file -> !file.toString().matches(".*-(2d0479d5|1195c995)\\.zip"))
          .sorted()
          .toList();
    }
  }

  private static Map<String, byte[]> unzip(Path archive) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    try (ZipFile zip = new ZipFile(archive.toFile())) {
      for (ZipEntry file : zip.stream().filter(each -> !each.isDirectory()).toList()) {
        try (InputStream in = zip.getInputStream(file)) {
          files.put(file.getName(), in.readAllBytes());
        }
      }
    }
    return files;
  }
}
