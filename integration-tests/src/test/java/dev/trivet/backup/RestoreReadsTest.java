package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Suppliers;
import dev.trivet.backup.TestCluster.Result;
import dev.trivet.backup.repository.Repository;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.backup.BackupSummary;
import dev.trivet.proto.backup.Section;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a restore reads of a repository, which may be pruned or vanish meanwhile. */
@Tag("system")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RestoreReadsTest {
  private final Path directory;
  private final BackupNode node;

  RestoreReadsTest(@TempDir Path directory) throws Exception {
    this.directory = directory;
    this.node = new BackupNode(directory.resolve("node"));
    node.importFiles(
        "db", "first", BackupNode.text(1, 3 << 20), "second", BackupNode.text(2, 9 << 20));
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void aPruneWaitsForARestore() throws IOException {
    String repo = " --repo " + directory.resolve("locked");
    String id = node.run("backup create --no-encryption -o value" + repo);
    CompletableFuture<Result> restore =
        CompletableFuture.supplyAsync(
            () -> node.attempt("backup restore --volume db --as slow --repo-bandwidth 3m" + repo));
    await()
        .until(() ->
            restore.isDone() || !TestCluster.files(directory.resolve("locked/locks")).isEmpty());

    Result pruned = node.attempt("backup prune " + id + repo);

    assertThat(TestCluster.succeeded(pruned)).contains("removed 1 backups");
    assertThat(pruned.err()).contains("waiting for a backup or restore");
    assertThat(restore.join().code()).isZero();
    assertThat(node.files("slow").equals(node.files("db"))).isTrue();
    var _ = node.run("volume rm --purge slow");
  }

  @ParameterizedTest
  @CsvSource({
    "true, false, BACKUP_NOT_FOUND",
    "true, true, BACKUP_NOT_FOUND",
    "false, false, REPOSITORY_UNUSABLE",
    "false, true, REPOSITORY_UNUSABLE"
  })
  void withoutALockMissingFilesAreNotTakenForDamage(
      boolean isPruned, boolean hasPaths, ErrorCode expected) throws IOException {
    String name = "copy-" + isPruned + "-" + hasPaths;
    Path root = directory.resolve(name);
    var _ = node.run("backup create --no-encryption --repo " + root);
    MemoryStorage storage = new MemoryStorage();
    for (Path file : TestCluster.files(root)) {
      storage.put(root.relativize(file).toString(), Files.readAllBytes(file));
    }
    Repository repository = Repository.open(storage, new NotedProgress().options(null));
    BackupSummary backup = repository.backups().getBackups(0);
    Supplier<Boolean> once =
        Suppliers.memoize(
            () -> storage.files.keySet().removeIf(file -> !isPruned || !file.equals("config")));
    storage.beforeRead =
        file -> {
          if (file.startsWith("data/")) {
            var _ = once.get();
          }
        };

    assertThatThrownBy(() -> restore(repository, backup, name, hasPaths))
        .isInstanceOfSatisfying(
            TrivetException.class, e -> assertThat(e.code()).isEqualTo(expected));

    assertThat(node.run("volume ls -o value").lines()).containsExactly("db");
  }

  private void restore(Repository repository, BackupSummary backup, String name, boolean hasPaths) {
    try (PathRestore files =
        new PathRestore(repository, "db", List.of("/"), PathRestore.Existing.FAIL)) {
      var _ =
          hasPaths
              ? files.intoVolume(backup, node.client, name)
              : new RestoreTransfer(
                      node.client,
                      repository,
                      backup,
                      new RestoreTransfer.Target(Section.Kind.VOLUME, "db", name))
                  .runDespiteDamage(0);
    }
  }

  @Test
  void aRestoreReadsTheIndexesOfAtMostFiftyEarlierBackups() throws IOException {
    Path root = directory.resolve("many");
    node.importFiles("small", "file", "first volume");
    var _ = node.run("volume update db --backup=false");
    try {
      String oldest = node.run("backup create --no-encryption -o value --repo " + root);
      var _ = node.run("volume rm --purge small");
      node.importFiles("small", "file", "second volume");
      String restore =
          "backup restore --volume small --path file --to "
              + directory.resolve("file")
              + " --repo "
              + root;
      for (int i = 0; i < 50; i++) {
        var _ = node.run("backup create --no-encryption --repo " + root);
      }
      assertThat(node.attempt(restore).err()).contains(oldest);

      var _ = node.run("backup create --no-encryption --repo " + root);

      assertThat(node.attempt(restore))
          .matches(result -> result.code() == 0 && !result.err().contains(oldest));
    } finally {
      var _ = node.run("volume update db --backup");
      var _ = node.run("volume rm --purge small");
    }
  }
}
