package dev.trivet.backup;

import static dev.trivet.backup.TestCluster.offline;
import static dev.trivet.backup.TestCluster.succeeded;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import dev.trivet.backup.TestCluster.Result;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.backup.transfer.Spool;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.MetadataFile;
import dev.trivet.proto.backup.Section;
import dev.trivet.proto.backup.SectionIndex;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.Versioning;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands on a damaged repository. {@link DamageSweepTest} tries every file. */
@Tag("system")
@Timeout(600)
final class DamagedBackupTest {
  private static final Section DOCS =
      Section.newBuilder().setKind(Section.Kind.VOLUME).setName("docs").build();
  private static final Section PHOTOS =
      Section.newBuilder().setKind(Section.Kind.BUCKET).setName("photos").build();

  private final Path directory;
  private final Path output;
  private final Path root;
  private final String repo;
  private final BackupNode node;
  private final SampleItems sample;

  DamagedBackupTest(@TempDir Path directory, @TempDir(factory = InMemory.class) Path output)
      throws Exception {
    this.directory = directory;
    this.output = output;
    this.root = directory.resolve("repo");
    this.repo = " --repo " + root;
    this.node = new BackupNode(directory.resolve("source"));
    this.sample = new SampleItems(node, directory);
    node.client.blobs().createBucket("photos");
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void aFlippedBitInABlobAndOneInAFileCostOnlyThoseTwo() throws Exception {
    sample.key("config/shop", 10);
    for (int i = 0; i < 3; i++) {
      sample.blob("photos", "p" + i, 1_200_000);
    }
    sample.files("docs", "d", 20, 100_000);
    var _ = node.run("backup create --no-encryption" + repo);
    flip("blob photos/p1");
    flip("file docs:/d12");
    List<String> lost = List.of("blob photos/p1", "file docs:/d12");
    Map<String, ByteString> rest = Maps.filterKeys(sample.items, name -> !lost.contains(name));

    try (BackupNode fresh = new BackupNode(directory.resolve("fresh"))) {
      assertThat(fresh.attempt("standby follow --once" + repo).err())
          .contains("fails its checksum");
      assertThat(fresh.client.cluster().status().getStandby().getBackupId()).isEmpty();
    }
    try (BackupNode fresh = new BackupNode(directory.resolve("another"))) {
      assertThat(lostIn(fresh.attempt("backup restore" + repo)))
          .containsExactlyInAnyOrderElementsOf(lost);
      assertThat(itemsOf(fresh)).isEqualTo(rest);
      assertThat(fresh.attempt("blob cp trivet:photos/p1 " + directory.resolve("x")).err())
          .contains("is lost");
    }
    Path files = directory.resolve("files");
    assertThat(lostIn(offline("backup restore --volume docs --to " + files + repo)))
        .containsExactly("file docs:/d12");
    assertThat(TestCluster.files(files)).hasSize(19);
    Path blobs = directory.resolve("blobs");
    assertThat(lostIn(offline("backup restore --bucket photos --to " + blobs + repo)))
        .containsExactly("blob photos/p1");
    assertThat(TestCluster.files(blobs)).hasSize(2);
  }

  /** An unfinished copy may lack the mirrors too. */
  @Test
  void aPruneDeletesNothingWhileRecipesAreMissing() throws IOException {
    sample.files("docs", "d", 100, 8000);
    var _ = node.run("backup create --no-encryption" + repo);
    Path recipes = Files.move(root.resolve("recipes"), directory.resolve("recipes"));
    Directories.deleteTree(root.resolve("mirror"));
    List<Path> before = TestCluster.files(root);

    assertThat(offline("backup prune --keep-last 4" + repo).code()).isEqualTo(7);
    assertThat(offline("backup prune" + repo).code()).isEqualTo(7);

    assertThat(TestCluster.files(root)).containsExactlyInAnyOrderElementsOf(before);
    Files.move(recipes, root.resolve("recipes"));
    assertThat(succeeded(offline("backup verify" + repo))).endsWith(" intact");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBackupStoresAgainWhatItFindsDamaged(boolean hasMirror) throws IOException {
    sample.files("docs", "d", 1200, 5);
    String first = node.run("backup create --no-encryption -o value" + repo);
    Repository repository = repository();
    BackupSummary backup = repository.summary(first);
    SectionIndex volume = repository.openIndex(backup).headers().get(1);
    Path part = pathOf(volume.getParts(volume.getRanges(0).getFirstPart()));
    flip(part, 20);
    if (!hasMirror) {
      Directories.deleteTree(root.resolve("mirror"));
    }

    Result second = node.attempt("backup create --no-encryption" + repo);

    assertThat(second.code()).isZero();
    assertThat(second.err())
        .contains("warning: the repository's file " + root.relativize(part) + " is damaged");
    assertThat(succeeded(offline("backup verify -o value" + repo)).lines()).hasSize(2);
    assertThat(root.resolve("mirror/backups/" + first))
        .hasSameBinaryContentAs(root.resolve("backups/" + first));
  }

  @Test
  void smallFilesComeFromTheirMirrorsAndAreRepaired() throws IOException {
    String encrypted =
        repo
            + " --repo-key-file "
            + Files.writeString(directory.resolve("key"), "the key of this test");
    sample.files("docs", "d", 3, 30_000);
    var _ = node.run("backup create" + encrypted);
    for (Path file : TestCluster.files(root)) {
      if (root.relativize(file).toString().matches("config|(backups|meta|recipes|index)/.*")) {
        flip(file, 20);
        flip(file, 21);
      }
    }

    Result restored = node.attempt("backup restore --volume docs --as copy" + encrypted);

    assertThat(restored.code()).as(restored.err()).isZero();
    assertThat(restored.err()).contains("config is damaged", "its mirror is used instead");
    assertThat(RestoredItems.read(node.client, DOCS, "copy")).isEqualTo(sample.items);
    assertThat(offline("backup verify --delete-damaged" + encrypted).code()).isEqualTo(7);
    Directories.deleteTree(root.resolve("mirror"));
    assertThat(succeeded(offline("backup verify" + encrypted))).endsWith(" intact");
  }

  @Test
  void aRepairGivesEveryBackupBothCopiesOfItsMetadata() throws IOException {
    node.importFiles("docs", "file", "monday");
    String old = node.run("backup create --no-encryption -o value" + repo);
    var _ = node.run("volume files rm docs:/file");
    String last = node.run("backup create --no-encryption -o value" + repo);
    for (Path mirror : TestCluster.files(root.resolve("mirror/meta"))) {
      flip(mirror, 9);
    }

    var _ = succeeded(offline("backup verify --delete-damaged " + last + repo));

    assertThat(offline("backup verify" + repo).err()).doesNotContain("mirror");
    Path originals = Files.move(root.resolve("meta"), directory.resolve("meta"));
    var _ = succeeded(offline("backup restore " + old + " --volume docs --to " + output + repo));
    assertThat(output.resolve("file")).hasContent("monday");
    Files.move(originals, root.resolve("meta"));
    Directories.deleteTree(root.resolve("mirror/meta"));
    assertThat(offline("backup verify" + repo).err()).contains("have no mirror");
  }

  @Test
  void aBackupThatAnEarlierVersionHasPrunedDoesNotComeBackFromItsMirror() throws IOException {
    String pruned = node.run("backup create --no-encryption -o value" + repo);
    String kept = node.run("backup create --no-encryption -o value" + repo);
    Files.delete(pathOf(repository().summary(pruned).getIndex()));
    Files.delete(root.resolve("backups/" + pruned));

    assertThat(succeeded(offline("backup ls -o value" + repo))).isEqualTo(kept);
    var _ = succeeded(offline("backup prune" + repo));
    assertThat(TestCluster.files(root.resolve("mirror")))
        .hasSize(TestCluster.files(root.resolve("meta")).size() + 2);
  }

  @Test
  void anUnencryptedRepositoryOpensWithoutItsConfig() throws IOException {
    String id = node.run("backup create --no-encryption -o value" + repo);
    byte[] config = Files.readAllBytes(root.resolve("config"));
    Directories.deleteTree(root.resolve("mirror"));
    Files.delete(root.resolve("config"));

    assertThat(succeeded(offline("backup verify -o value" + repo))).isEqualTo(id);
    var _ = node.run("backup create --no-encryption" + repo);
    assertThat(root.resolve("config")).hasBinaryContent(config);
  }

  /** As in a repository of an earlier version. Each section has several chunks. */
  @Test
  void aLostChunkWithoutAMirrorCostsOnlyTheItemsInIt() throws Exception {
    sample.files("docs", "dir/", 900, 600);
    node.client
        .blobs()
        .updateBucket(
            UpdateBucket.newBuilder()
                .setBucket("photos")
                .setVersioning(Versioning.ENABLED)
                .build());
    for (int i = 0; i < 700; i++) {
      sample.blob("photos", "p" + i % 650, 900);
      sample.key("k" + i % 650, 900);
    }
    sample.deleteKey("k7");
    BackupSummary backup = summary(node.run("backup create --no-encryption -o value" + repo));
    Directories.deleteTree(root.resolve("mirror"));
    List<SectionIndex> sections = sectionsOf(backup);

    for (SectionIndex section : sections) {
      Map<String, ByteString> items =
          Maps.filterKeys(
              sample.items, name -> name.startsWith(RestoredItems.prefixOf(section.getSection())));
      SortedMap<Integer, Path> byLoss = new TreeMap<>();
      for (MetadataFile chunk : section.getChunksList()) {
        Path file = pathOf(chunk);
        flip(file, 20);
        RestoredItems written =
            RestoredItems.offline(
                repository(), backup, section.getSection(), output.resolve("out"));
        int missing = written.missingOf(items, file.toString()).size();
        if (missing > 0 && missing < items.size()) {
          byLoss.put(missing, file);
        }
        flip(file, 20);
      }
      assertThat(byLoss).as(section.getSection().toString()).isNotEmpty();
      flip(byLoss.firstEntry().getValue(), 20);
    }

    try (BackupNode fresh = new BackupNode(directory.resolve("fresh"))) {
      List<String> lost = lostIn(fresh.attempt("backup restore" + repo));
      Map<String, ByteString> items = itemsOf(fresh);

      assertThat(new RestoredItems(items, lost).missingOf(sample.items, "three chunks"))
          .isNotEmpty();
      assertThat(List.of("key ", "file ", "blob "))
          .allMatch(kind -> items.keySet().stream().anyMatch(name -> name.startsWith(kind)));
      var _ = fresh.client.keys().put("k1", "the cluster works");
      var _ = fresh.run("backup create --no-encryption --repo " + directory.resolve("next"));
    }
  }

  @Test
  void anInterruptedRestoreIsContinuedOnlyWithTheSameDamage() throws IOException {
    sample.files("docs", "d", 3, 30_000);
    BackupSummary backup = summary(node.run("backup create --no-encryption -o value" + repo));
    flip("file docs:/d1");
    Map<String, ByteString> rest = Maps.filterKeys(sample.items, name -> !name.endsWith("d1"));
    String command = "backup restore --volume docs" + repo + " --as ";
    interruptAfterOneChunk(backup, "same");
    interruptAfterOneChunk(backup, "repaired");

    assertThat(lostIn(node.attempt(command + "same"))).containsExactly("file docs:/d1");
    assertThat(RestoredItems.read(node.client, DOCS, "same")).isEqualTo(rest);
    flip("file docs:/d1");
    assertThat(node.attempt(command + "repaired").err())
        .contains("damaged or repaired since", "nothing was restored");
    var _ = node.run(command + "repaired");
    assertThat(RestoredItems.read(node.client, DOCS, "repaired")).isEqualTo(sample.items);
  }

  /** Each with the lists of all its parts. */
  private List<SectionIndex> sectionsOf(BackupSummary backup) {
    List<SectionIndex> sections = new ArrayList<>();
    try (ContentReader reader = repository().reader()) {
      for (SavedSection section : repository().openIndex(backup).sections()) {
        SectionIndex.Builder whole = section.header().toBuilder();
        section.parts(reader::read).forEach(whole::mergeFrom);
        sections.add(whole.build());
      }
    }
    return sections;
  }

  /** Without a spool each chunk is read twice, and the second read of the last one fails. */
  private void interruptAfterOneChunk(BackupSummary backup, String name) throws IOException {
    Path last = pathOf(sectionsOf(backup).get(1).getChunksList().getLast());
    MemoryStorage storage = new MemoryStorage();
    for (Path file : TestCluster.files(root)) {
      storage.files.put(root.relativize(file).toString(), Files.readAllBytes(file));
    }
    AtomicInteger reads = new AtomicInteger();
    storage.beforeRead =
        file -> {
          if (root.resolve(file).equals(last) && reads.incrementAndGet() == 2) {
            throw ErrorCode.REPOSITORY_UNUSABLE.exception("the connection was lost");
          }
        };
    RestoreTransfer restore =
        new RestoreTransfer(
            node.client,
            Repository.open(storage, new NotedProgress().options(null)),
            backup,
            new RestoreTransfer.Target(Section.Kind.VOLUME, "docs", name));
    System.setProperty(Spool.LIMIT_PROPERTY, "0");
    try {
      assertThatThrownBy(() -> restore.runDespiteDamage(0)).hasMessage("the connection was lost");
    } finally {
      System.clearProperty(Spool.LIMIT_PROPERTY);
    }
  }

  private static List<String> lostIn(Result result) {
    assertThat(result.code()).as(result.toString()).isEqualTo(8);
    return result
        .err()
        .lines()
        .filter(line -> line.startsWith("lost "))
        .map(line -> line.substring("lost ".length()))
        .toList();
  }

  private static Map<String, ByteString> itemsOf(BackupNode cluster) throws IOException {
    Map<String, ByteString> items = RestoredItems.read(cluster.client, DOCS, "docs");
    items.putAll(RestoredItems.read(cluster.client, PHOTOS, "photos"));
    for (String prefix : List.of("c", "k")) {
      cluster
          .client
          .keys()
          .prefix(prefix, 10_000)
          .getKvsList()
          .forEach(key -> items.put("key " + key.getKey().toStringUtf8(), key.getValue()));
    }
    return items;
  }

  private Repository repository() {
    return Repository.open(new DirectoryStorage(root), new NotedProgress().options(null));
  }

  private BackupSummary summary(String id) {
    return repository().summary(id);
  }

  /** The name of a compressed file has a suffix. */
  private Path pathOf(MetadataFile file) {
    String name = root.resolve(StoredFile.of(file).name()).toString();
    return TestCluster.files(root.resolve("meta")).stream()
        .filter(each -> each.toString().startsWith(name))
        .findFirst()
        .orElseThrow();
  }

  /** Flips a bit of an item's data, which is in exactly one file. */
  private void flip(String item) throws IOException {
    byte[] start = requireNonNull(sample.items.get(item)).substring(0, 32).toByteArray();
    int found = 0;
    for (Path file : TestCluster.files(root)) {
      int at = Bytes.indexOf(Files.readAllBytes(file), start);
      if (at >= 0) {
        flip(file, at + 1000);
        found++;
      }
    }
    assertThat(found).isEqualTo(1);
  }

  private static void flip(Path file, int offset) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[offset] ^= 1;
    Files.write(file, bytes);
  }
}
