package dev.trivet.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Access keys of another server, through a backup into a cluster with another secret. */
@Tag("system")
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ImportedKeysTest {
  private final InProcessNode node;

  ImportedKeysTest(@TempDir Path directory) throws IOException {
    node = new InProcessNode(directory);
    node.importKey();
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void anEncryptedBackupCarriesTheKey(@TempDir Path directory) throws IOException {
    String repo =
        " --repo "
            + directory
            + "/repo --repo-key-file "
            + Files.writeString(directory.resolve("repo.key"), "a key of sixteen characters");
    node.run(0, "backup create --no-encryption" + repo);

    try (InProcessNode other = new InProcessNode(directory.resolve("other"))) {
      other.run(0, "backup restore" + repo);

      assertThat(other.s3.listBuckets().buckets()).isEmpty();
      assertThat(other.run(0, "access-key ls")).contains(" protected");
    }
  }

  @Test
  void aPlainBackupDoesNotRevealTheKeyAndImportingItAgainRepairsIt(@TempDir Path directory)
      throws IOException {
    node.run(0, "backup create --no-encryption --repo " + directory + "/repo");

    try (InProcessNode other = new InProcessNode(directory.resolve("other"))) {
      assertThat(other.run(0, "backup restore --repo " + directory + "/repo"))
          .contains("do not work");
      assertThatThrownBy(other.s3::listBuckets).hasMessageContaining("403");
      other.importKey();
      assertThat(other.s3.listBuckets().buckets()).isEmpty();
    }
    assertThat(filesWith(directory.resolve("other/n1"), InProcessNode.KEY_ID)).isNotEmpty();
    assertThat(filesWith(directory.resolve("other/n1"), InProcessNode.SECRET)).isEmpty();
  }

  @Test
  void anExistingKeyIsNeverChanged(@TempDir Path directory) throws IOException {
    Path other =
        Files.writeString(directory.resolve("key"), InProcessNode.KEY_ID + " another-secret");

    node.importKey();

    assertThat(node.run(2, "access-key import app " + other)).contains("delete it first");
    assertThat(node.s3.listBuckets().buckets()).isEmpty();
  }

  @Test
  void ambiguousInputIsNeitherStoredNorShown(@TempDir Path directory) throws IOException {
    String before = node.run(0, "access-key ls -o value");
    String shown = node.run(2, "access-key import app shop real-secret-1");
    for (String text :
        List.of(
            "S3_SECRET=real-secret-1\nS3_KEY=shop\n",
            "Key ID: GK0123456789abcdef01234567\nSecret key: (redacted)\n",
            "MINIO_ROOT_USER: shopadmin\nMINIO_ROOT_PASSWORD: ${MINIO_PASSWORD}\n")) {
      shown +=
          node.run(2, "access-key import app " + Files.writeString(directory.resolve("k"), text));
    }

    assertThat(shown).doesNotContain("real-secret-1");
    assertThat(node.run(0, "access-key ls -o value")).isEqualTo(before);
  }

  private static List<Path> filesWith(Path directory, String text) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file, ISO_8859_1).contains(text)) {
          found.add(file);
        }
      }
    }
    return found;
  }
}
