package dev.trivet.backup;

import static dev.trivet.backup.BackupNode.text;
import static dev.trivet.backup.TestCluster.offline;
import static dev.trivet.backup.TestCluster.succeeded;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import dev.trivet.backup.TestCluster.Result;
import dev.trivet.client.objects.MultipartUploads;
import dev.trivet.proto.backup.BackupStatus;
import dev.trivet.proto.blobs.CreateUpload;
import dev.trivet.proto.blobs.Part;
import dev.trivet.proto.blobs.UploadName;
import dev.trivet.store.Directories;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A complete backup; then two blobs and a file lose their only copies, and two more backups follow.
 */
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
final class IncompleteBackupIT {
  private static final int SIZE = 200_000;

  private final Path directory;
  private final BackupNode node;
  private final String repo;
  private String complete = "";
  private String incomplete = "";
  private BackupStatus status = BackupStatus.getDefaultInstance();
  private Result created = new Result(0, "", "");

  IncompleteBackupIT(@TempDir Path directory) throws Exception {
    this.directory = directory;
    this.node = new BackupNode(directory.resolve("source"));
    this.repo = " --repo " + directory.resolve("repo");
  }

  @BeforeAll
  void loseDataAndBackUp() throws IOException {
    node.client.blobs().createBucket("photos");
    putBlob("saved", 1);
    node.importFiles("db", "dir/large", text(2, SIZE));
    node.importFiles("intact", "dir/small", "small");
    complete = node.run("backup create --no-encryption -o value" + repo);
    List<Path> before = node.extents();
    // The node can no longer read this extent, but the repository has it.
    for (Path extent : before) {
      if (Files.readString(extent, ISO_8859_1).contains(text(1, 32))) {
        Files.write(extent, new byte[(int) Files.size(extent)]);
      }
    }
    putBlob("lost\nforged", 3);
    MultipartUploads uploads = node.client.blobs().uploads();
    UploadName upload =
        uploads.create(CreateUpload.newBuilder().setBucket("photos").setKey("parts").build());
    Part part = uploads.putPart(upload, 1, () -> new ByteArrayInputStream(new byte[SIZE]));
    var _ = uploads.complete(upload, List.of(part));
    var _ = node.run("backup restore --volume db --path dir/large --overwrite" + repo);
    var _ = node.run("backup restore --volume intact --as db --path dir/small" + repo);
    for (Path extent : node.extents()) {
      if (!before.contains(extent)) {
        Files.delete(extent);
      }
    }
    putBlob("later", 4);

    assertThat(node.attempt("backup create --no-encryption" + repo).code()).isEqualTo(7);
    created = node.attempt("backup create --no-encryption -o value --keep-last 1" + repo);
    incomplete = created.out().strip();
    status = node.client.cluster().status().getBackup();
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void theBackupNamesWhatIsLostAndIsNoSuccess() {
    assertLost(created, "backup " + incomplete + " is incomplete");
    assertThat(created.err().lines().filter(line -> line.startsWith("lost ")))
        .containsExactly(
            "lost file db:/dir/large",
            "lost blob photos/lost\\x0Aforged",
            "lost blob photos/parts");
    assertThat(status.getLast().getBackupId()).isEqualTo(incomplete);
    assertThat(status.getLast().getError()).contains("incomplete", "3 files or blobs");
    assertThat(status.getLastSuccess().getBackupId()).isEqualTo(complete);
  }

  @Test
  void theRepositoryMarksItAndKeepsTheLastCompleteOne() {
    assertThat(succeeded(offline("backup ls" + repo)).lines().skip(1))
        .satisfiesExactly(
            line -> assertThat(line).startsWith(complete).endsWith(" complete"),
            line -> assertThat(line).startsWith(incomplete).endsWith(" INCOMPLETE"));
    assertThat(offline("backup ls latest" + repo).err()).contains("lost file db:/dir/large");
    assertThat(succeeded(offline("backup verify" + repo)))
        .contains(complete + " intact", incomplete + " INCOMPLETE");
  }

  @Test
  void readingLostDataSaysThatItIsLost() {
    assertLost(node.attempt("blob cp trivet:photos/saved " + directory.resolve("x")), "is lost");
    assertLost(node.attempt("volume export db " + directory.resolve("x.tar")), "dir/large");
  }

  @Test
  void aRestoreBringsBackTheRestAndNeverInventsData() throws Exception {
    try (BackupNode fresh = new BackupNode(directory.resolve("fresh"))) {
      Result restored = fresh.attempt("backup restore" + repo);

      assertLost(
          restored, "lost file db:/dir/large", "backup " + complete + " is the last complete");
      assertThat(fresh.files("intact")).containsOnly(entry("dir/small", "small"));
      for (String key : List.of("saved", "later")) {
        var _ = fresh.run("blob cp trivet:photos/" + key + " " + directory.resolve(key));
      }
      assertThat(directory.resolve("saved")).hasContent(text(1, SIZE));
      assertThat(directory.resolve("later")).hasContent(text(4, SIZE));
      assertLost(fresh.attempt("volume export db " + directory.resolve("y.tar")), "dir/large");
      assertThat(fresh.attempt("backup restore --volume intact --as again" + repo).code()).isZero();

      Result repaired =
          fresh.attempt("backup restore --volume db --path dir/large --overwrite" + repo);
      fresh.client.blobs().delete("photos", "lost\nforged");
      fresh.client.blobs().delete("photos", "parts");

      assertThat(repaired.err()).contains("lacks the data of /dir/large; using " + complete);
      assertThat(fresh.files("db"))
          .containsOnly(entry("dir/large", text(2, SIZE)), entry("dir/small", "small"));
      await()
          .until(() ->
              fresh
                      .attempt("backup create --no-encryption --repo " + directory.resolve("next"))
                      .code()
                  == 0);
    }
  }

  @Test
  void aRestoreOfADirectoryLeavesItsLostFilesOut() {
    Path target = directory.resolve("target");

    assertLost(
        offline("backup restore --volume db --path dir --to " + target + repo),
        "lost file db:/dir/large");

    assertThat(TestCluster.files(target)).containsExactly(target.resolve("dir/small"));
  }

  @Test
  void aRepositoryInMemoryGetsAWarning() throws IOException {
    Path memory = Files.createTempDirectory(Path.of("/dev/shm"), "trivet-repo");
    try {
      assertThat(node.attempt("backup create --no-encryption --repo " + memory).err())
          .contains("warning: " + memory + " is in memory");
    } finally {
      Directories.deleteTree(memory);
    }
  }

  private void putBlob(String key, int seed) throws IOException {
    byte[] bytes = text(seed, SIZE).getBytes(US_ASCII);
    var _ = node.client.blobs().put("photos", key, () -> new ByteArrayInputStream(bytes));
  }

  private static void assertLost(Result result, String... messages) {
    assertThat(result.err()).contains(messages).doesNotContain("nodes that are down");
    assertThat(result.code()).as(result.err()).isEqualTo(7);
  }
}
