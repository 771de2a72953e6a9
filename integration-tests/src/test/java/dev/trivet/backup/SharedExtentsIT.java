package dev.trivet.backup;

import static dev.trivet.backup.BackupNode.text;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import dev.trivet.backup.TestCluster.Result;
import dev.trivet.backup.format.SavedSection;
import dev.trivet.backup.repository.ContentReader;
import dev.trivet.backup.repository.Repository;
import dev.trivet.backup.repository.StoredFile;
import dev.trivet.backup.storage.DirectoryStorage;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.ExtentSize;
import dev.trivet.proto.backup.SectionIndex;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Blobs and files that share an extent with deleted or lost ones, on a real node. */
@Timeout(600)
@Tag("system")
final class SharedExtentsIT {
  /** Just enough to be packed, so that they all are at once. */
  private static final int BLOBS = 32;

  private static final int SIZE = 32_768;

  @TempDir private Path directory;

  @Test
  void deletedDataIsInNoNewBackupAndLeavesTheDiskOnRequest() throws Exception {
    try (BackupNode node = new BackupNode(directory.resolve("source"))) {
      pack(node);
      node.importFiles("files", "kept", text(100, 200_000), "gone", text(101, 100_000));
      var _ = node.run("backup create --no-encryption" + repo("repo"));
      node.client.blobs().delete("photos", "k3");
      put(node, "k4", 102);
      var _ = node.run("volume files rm files:/gone");
      List<String> deleted = List.of(text(3, 64), text(4, 64), text(101, 64));
      assertThat(contentOf(node.extents())).contains(deleted);
      assertThat(node.run("bucket inspect photos")).containsPattern("dead +" + 2 * SIZE + " bytes");

      var _ = node.run("backup create --no-encryption --keep-last 1" + repo("repo"));
      String saved = savedData("repo");
      var _ = node.run("backup restore --bucket photos --as again" + repo("repo"));
      var _ = node.run("backup restore --volume files --as again" + repo("repo"));
      var _ = node.run("cluster erase-deleted");

      assertThat(saved).contains(text(5, SIZE), text(100, 200_000)).doesNotContain(deleted);
      assertThat(contentOf(TestCluster.files(directory.resolve("source/n1"))))
          .doesNotContain(deleted);
      for (String bucket : List.of("photos", "again")) {
        assertBlobs(node, bucket, Set.of(3, 4));
      }
      assertThat(node.files("again"))
          .isEqualTo(node.files("files"))
          .containsOnly(entry("kept", text(100, 200_000)));
    }
  }

  @Test
  void aBadBlockCostsOnlyItsBlobOrFile() throws Exception {
    try (BackupNode node = new BackupNode(directory.resolve("source"))) {
      pack(node);
      node.importFiles("files", "kept", text(100, 200_000), "lost", text(101, 100_000));
      damage(node, text(7, SIZE));
      damage(node, text(101, 100_000));

      Result created = node.attempt("backup create --no-encryption" + repo("repo"));
      Result scrubbed = node.attempt("scrub start --wait");

      assertThat(created.code()).isEqualTo(7);
      assertThat(created.err().lines().filter(line -> line.startsWith("lost ")))
          .containsExactly("lost file files:/lost", "lost blob photos/k7");
      assertThat(scrubbed.out().lines().filter(line -> line.matches(".*(photos/|files:).*")))
          .satisfiesExactlyInAnyOrder(
              line -> assertThat(line).contains("lost", "photos/k7"),
              line -> assertThat(line).contains("files:/lost"));
      assertThat(node.attempt("backup restore --bucket photos --as again" + repo("repo")).code())
          .isEqualTo(7);
      assertBlobs(node, "again", Set.of(7));

      node.client.blobs().delete("photos", "k7");
      node.client.blobs().delete("again", "k7");
      var _ = node.run("volume files rm files:/lost");
      var _ = node.run("backup create --no-encryption" + repo("next"));

      assertThat(savedData("next")).contains(text(8, SIZE), text(100, 200_000));
      await().until(() -> node.extents().stream().noneMatch(SharedExtentsIT::isSetAside));
      assertBlobs(node, "photos", Set.of(7));
    }
  }

  @Test
  void aPruneThatMeetsADamagedBackupKeepsTheIntactOneAndFails() throws Exception {
    try (BackupNode node = new BackupNode(directory.resolve("source"))) {
      node.client.blobs().createBucket("photos");
      String intact = node.run("backup create --no-encryption -o value" + repo("repo"));
      node.importFiles("files", "large", text(1, 200_000));
      String damaged = node.run("backup create --no-encryption -o value" + repo("repo"));
      Files.write(TestCluster.files(directory.resolve("repo/packs")).getFirst(), new byte[100]);

      Result pruned = TestCluster.offline("backup prune --keep-last 1" + repo("repo"));

      assertThat(pruned.code()).isEqualTo(7);
      assertThat(pruned.err()).contains(damaged + " is damaged", intact + " stays");
      assertThat(TestCluster.offline("backup verify -o value" + repo("repo")).out())
          .isEqualToIgnoringNewLines(intact);
    }
  }

  private String repo(String name) {
    return " --repo " + directory.resolve(name);
  }

  /** All extents of the newest backup, decompressed. */
  private String savedData(String name) {
    Repository repository =
        Repository.open(
            new DirectoryStorage(directory.resolve(name)), new NotedProgress().options(null));
    StringBuilder data = new StringBuilder();
    BackupSummary newest = repository.backups().getBackupsList().getLast();
    try (ContentReader reader = repository.reader()) {
      for (SavedSection section : repository.openIndex(newest).sections()) {
        for (SectionIndex part : section.parts(reader::read)) {
          part.getChunksList()
              .forEach(chunk -> data.append(new String(reader.read(chunk), ISO_8859_1)));
          for (ExtentSize extent : part.getExtentsList()) {
            for (int piece = 0; piece < StoredFile.piecesOf(extent).size(); piece++) {
              data.append(new String(reader.read(extent, piece), ISO_8859_1));
            }
          }
        }
      }
    }
    return data.toString();
  }

  private static void pack(BackupNode node) throws IOException {
    node.client.blobs().createBucket("photos");
    for (int i = 0; i < BLOBS; i++) {
      put(node, "k" + i, i);
    }
    // The pack is written before the command that moves the blobs into it, which a scrub sees.
    await()
        .pollInterval(Duration.ofMillis(500))
        .until(() -> {
          long extents = node.client.scrubs().status().getMembers(0).getTotalExtents();
          if (extents == 0) {
            var _ = node.client.scrubs().start(0);
          }
          return extents > 0;
        });
  }

  private static boolean isSetAside(Path file) {
    return file.toString().endsWith(".damaged");
  }

  private static void put(BackupNode node, String key, int seed) throws IOException {
    byte[] bytes = text(seed, SIZE).getBytes(ISO_8859_1);
    var _ = node.client.blobs().put("photos", key, () -> new ByteArrayInputStream(bytes));
  }

  private static void assertBlobs(BackupNode node, String bucket, Set<Integer> except)
      throws IOException {
    for (int i = 0; i < BLOBS; i++) {
      if (!except.contains(i)) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        var _ = node.client.blobs().get(bucket, "k" + i, content);
        assertThat(content.toString(ISO_8859_1)).isEqualTo(text(i, SIZE));
      }
    }
  }

  /** Overwrites six bytes in the middle of some data, in place. */
  private static void damage(BackupNode node, String data) throws IOException {
    for (Path extent : node.extents()) {
      int at = Files.readString(extent, ISO_8859_1).indexOf(data);
      if (at >= 0) {
        try (RandomAccessFile file = new RandomAccessFile(extent.toFile(), "rw")) {
          file.seek(at + data.length() / 2);
          file.writeBytes("DAMAGE");
        }
      }
    }
  }

  private static String contentOf(List<Path> files) throws IOException {
    StringBuilder content = new StringBuilder();
    for (Path file : files) {
      try {
        content.append(Files.readString(file, ISO_8859_1));
      } catch (NoSuchFileException _) {
        // The node has removed it meanwhile.
      }
    }
    return content.toString();
  }
}
