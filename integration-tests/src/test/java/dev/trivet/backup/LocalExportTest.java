package dev.trivet.backup;

import static dev.trivet.backup.TestCluster.offline;
import static dev.trivet.backup.TestCluster.succeeded;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import com.google.protobuf.ByteString;
import dev.trivet.backup.TestCluster.Result;
import dev.trivet.proto.blobs.UpdateBucket;
import dev.trivet.proto.blobs.Versioning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code backup restore --to} of blobs and keys, after the cluster is gone. */
@Tag("system")
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class LocalExportTest {
  private static final String LONG = "x".repeat(300);

  /** The names of blobs, and the files that they become. */
  private static final Map<String, String> BLOBS =
      Map.ofEntries(
          entry("2026/cat 100%.jpg", "2026/cat 100%.jpg"),
          entry("2026/deep/dog", "2026/deep/dog"),
          entry("2026x", "2026x"),
          entry("2026", ".trivet-encoded/2026"),
          entry("..", ".trivet-encoded/%2E."),
          entry("../outside", ".trivet-encoded/%2E.%2Foutside"),
          entry("a/../../outside", ".trivet-encoded/a%2F..%2F..%2Foutside"),
          entry("/absolute", ".trivet-encoded/%2Fabsolute"),
          entry("a//b", ".trivet-encoded/a%2F%2Fb"),
          entry("full/", ".trivet-encoded/full%2F"),
          entry(".trivet-encoded/2026", ".trivet-encoded/%2Etrivet-encoded%2F2026"));

  private final Path directory;
  private final String repo;
  private final Map<String, ByteString> items;

  LocalExportTest(@TempDir Path directory) throws Exception {
    this.directory = directory;
    this.repo = " --repo " + directory.resolve("repo");
    try (BackupNode node = new BackupNode(directory.resolve("node"))) {
      SampleItems sample = new SampleItems(node, directory);
      node.client.blobs().createBucket("photos");
      node.client.blobs().createBucket("versions");
      node.client
          .blobs()
          .updateBucket(
              UpdateBucket.newBuilder()
                  .setBucket("versions")
                  .setVersioning(Versioning.ENABLED)
                  .build());
      for (String name : BLOBS.keySet()) {
        sample.blob("photos", name, 2000);
      }
      sample.blob("photos", "empty/", 0);
      for (String name : List.of("large", "large", "deleted")) {
        sample.blob("versions", name, 5 << 20);
      }
      sample.blobInParts("versions", "parts", 100_000);
      node.client.blobs().delete("versions", "deleted");
      sample.items.remove("blob versions/deleted");
      for (String key :
          List.of("config/shop", "config/shop", "config", "../up", "zero\0byte", "deleted", LONG)) {
        sample.key(key, 30);
      }
      sample.deleteKey("deleted");
      var _ = node.run("backup create --no-encryption" + repo);
      items = sample.items;
    }
  }

  @Test
  void everyBlobBecomesAFileInsideTheTarget() {
    Path target = directory.resolve("above/blobs");

    Result result = offline("backup restore --bucket photos --to " + target + repo);

    assertThat(succeeded(result)).startsWith("restored 11 blobs");
    assertThat(result.err()).contains(".trivet-encoded");
    assertThat(TestCluster.files(directory.resolve("above"))).hasSameSizeAs(BLOBS.keySet());
    BLOBS.forEach((name, file) -> assertHas(target.resolve(file), "blob photos/" + name));
    assertThat(target.resolve("empty")).isEmptyDirectory();
  }

  @Test
  void onlyCurrentVersionsComeOut() {
    Path target = directory.resolve("versions");

    var _ = succeeded(offline("backup restore --bucket versions --to " + target + repo));

    assertThat(TestCluster.files(target)).hasSize(2);
    List.of("large", "parts")
        .forEach(name -> assertHas(target.resolve(name), "blob versions/" + name));
  }

  @Test
  void everyKeyBecomesAPrivateFileWithItsCurrentValue() throws IOException {
    Path target = directory.resolve("keys");

    assertThat(succeeded(offline("backup restore --keys --to " + target + repo)))
        .startsWith("restored 5 keys");

    Map.of(
            "config%2Fshop",
            "config/shop", "config", "config", "%2E.%2Fup", "../up", "zero%00byte", "zero\0byte")
        .forEach((file, key) -> assertHas(target.resolve(file), "key " + key));
    List<Path> cut =
        TestCluster.files(target).stream()
            .filter(file -> file.getFileName().toString().contains("~"))
            .sorted()
            .toList();
    assertHas(cut.getFirst(), "key " + LONG);
    assertThat(cut.getLast()).hasContent(LONG);
    assertThat(TestCluster.files(target)).hasSize(6);
    assertThat(Files.getPosixFilePermissions(cut.getFirst()))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  @Test
  void aFileThatExistsIsReplacedOnlyOnRequestAndNoLinkIsFollowed() throws IOException {
    Path outside = Files.createDirectory(directory.resolve("elsewhere"));
    Path victim = Files.writeString(outside.resolve("victim"), "untouched");
    Path target = Files.createDirectory(directory.resolve("used"));
    Path link = Files.createSymbolicLink(target.resolve("2026x"), victim);
    Path linkedDirectory = Files.createSymbolicLink(target.resolve("2026"), outside);
    String command =
        "backup restore --bucket photos --path 2026/deep/ --path /2026x --to " + target + repo;

    assertThat(offline(command).err()).contains("symbolic link in the target");
    assertThat(offline(command + " --skip-existing").err())
        .contains("failed /2026/deep/dog", "symbolic link in the target");
    Files.delete(linkedDirectory);
    assertThat(offline(command).err()).contains("exists in the target", "--overwrite");
    assertThat(TestCluster.files(target)).containsExactly(link);
    assertThat(succeeded(offline(command + " --skip-existing")))
        .contains("restored 1 blobs", "kept 1");
    assertThat(succeeded(offline(command + " --overwrite"))).contains("restored 2 blobs");

    assertHas(link, "blob photos/2026x");
    assertThat(TestCluster.files(outside)).containsExactly(victim);
    assertThat(victim).hasContent("untouched");
  }

  @ParameterizedTest
  @CsvSource({
    "--keys, 2, needs --to",
    "--keys --bucket photos --to DIR, 2, takes no",
    "--to DIR, 2, --to needs",
    "--bucket photos --path 2026x, 2, need --to",
    "--bucket photos --path= --to DIR, 2, is empty",
    "--keys --bump-revision 5 --to DIR, 2, --bump-revision",
    "--bucket photos --path 202 --to DIR, 3, has no blob",
    "--bucket none --to DIR, 3, no bucket none"
  })
  void aBadRequestWritesNothing(String options, int code, String message) {
    Path target = directory.resolve("never");

    Result result = offline("backup restore " + options.replace("DIR", target.toString()) + repo);

    assertThat(result.err()).contains(message);
    assertThat(result.code()).isEqualTo(code);
    assertThat(target).doesNotExist();
  }

  private void assertHas(Path file, String item) {
    assertThat(file).hasBinaryContent(requireNonNull(items.get(item)).toByteArray());
  }
}
