package dev.trivet.backup;

import static dev.trivet.backup.TestCluster.offline;
import static dev.trivet.backup.TestCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.backup.TestCluster.Result;
import dev.trivet.proto.console.Finding;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which backup a restore takes if it gets no ID. */
@Tag("system")
final class BackupChoiceTest {
  private final Path directory;
  private final BackupNode production;
  private final String repo;

  BackupChoiceTest(@TempDir Path directory) throws Exception {
    this.directory = directory;
    production = new BackupNode(directory.resolve("production"));
    repo = " --repo " + directory.resolve("repo");
  }

  @AfterEach
  void close() {
    production.close();
  }

  @Test
  void anotherClustersBackupIsNeverTakenSilently() throws Exception {
    production.importFiles("db", "orders", "production");
    String own = backUp(production);
    String other;
    try (BackupNode rehearsal = new BackupNode(directory.resolve("rehearsal"))) {
      var _ = rehearsal.run("backup restore" + repo);
      var _ = rehearsal.run("volume rm db");
      rehearsal.importFiles("db", "orders", "rehearsal", "notes", "rehearsal");
      rehearsal.importFiles("scratch", "file", "rehearsal");
      other = backUp(rehearsal);
    }

    var _ = production.run("backup restore --volume db --path orders --overwrite" + repo);
    assertThat(production.run("backup restore --volume db --as copy -o value" + repo))
        .isEqualTo(own);
    assertFails(
        production.attempt("backup restore --volume db --path notes" + repo),
        other + " of another cluster");
    assertThat(production.files("db")).isEqualTo(Map.of("orders", "production"));
    assertThat(production.attempt("backup restore --volume scratch" + repo).err())
        .contains(other + " is of another cluster");

    Path target = directory.resolve("target");
    String export = "backup restore --volume db --path orders --to " + target + repo;
    assertFails(offline(export), "several clusters", own, other);
    assertThat(target).doesNotExist();
    var _ = production.run(export);
    assertThat(target.resolve("orders")).hasContent("production");

    try (BackupNode fresh = new BackupNode(directory.resolve("fresh"))) {
      assertFails(fresh.attempt("backup restore" + repo), "several clusters", own, other);
      assertThat(fresh.run("volume ls -o value")).isEmpty();
      var _ = fresh.run("backup restore " + own + repo);
      assertThat(fresh.files("db")).isEqualTo(Map.of("orders", "production"));
    }
  }

  @Test
  void whatWasEmptiedBeforeTheLastBackupIsFoundInAnEarlierOne() throws Exception {
    production.importFiles("html", "uploads/2026/cat.jpg", "photo");
    String full = backUp(production);
    var _ = production.run("volume files rm -r html:/uploads/2026");
    String emptied = backUp(production);
    var _ = production.run("volume files rm -r html:/uploads");
    String restore = "backup restore --volume html --path uploads --overwrite" + repo;

    assertFails(production.attempt(restore + " " + emptied), "only empty directories", full);
    Result volume = production.attempt("backup restore --volume html --as copy" + repo);
    assertThat(succeeded(volume)).contains(" B of files and blobs");
    assertThat(volume.err()).contains("volume html has no data", full);
    assertThat(production.files("html")).isEmpty();

    Result files = production.attempt(restore);
    assertThat(succeeded(files)).contains("restored 1 files from backup " + full);
    assertThat(files.err()).contains(emptied + " has only empty directories");
    assertThat(production.files("html")).isEqualTo(Map.of("uploads/2026/cat.jpg", "photo"));

    // First emptied, and then removed.
    var _ = production.run("volume files rm -r html:/uploads");
    var _ = production.run("backup create --no-encryption" + repo);
    assertThat(production.run(restore + " -o value")).isEqualTo(full);
  }

  @Test
  void aNameThatHasBelongedToSeveralVolumesIsNotResolvedInSilence() throws Exception {
    production.importFiles("db", "orders", "all of them");
    String former = backUp(production);
    assertThat(production.attempt("backup restore --volume db --as a" + repo).err())
        .doesNotContain("several");
    var _ = production.run("volume rm db");
    production.importFiles("db", "orders", "none");
    String present = backUp(production);

    for (String target : List.of("--as b", "--path orders --as c")) {
      assertThat(production.attempt("backup restore --volume db " + target + repo).err())
          .contains("db has belonged to several volumes", present, former);
    }
  }

  @Test
  void whatIsLeftOutIsNamedAndComesBackIntoTheBackupsOnRequest() throws Exception {
    production.importFiles("db", "orders", "all of them");
    var _ = production.run("volume create cache --backup=false");
    production.importFiles("cache", "page", "rendered");
    var _ = production.run("bucket create artifacts --backup=false");

    String id = backUp(production);

    Result listed = offline("backup ls -o value " + id + repo);
    assertThat(succeeded(listed)).isEqualTo("db");
    assertThat(listed.err()).contains("leaves out volume cache", "leaves out bucket artifacts");
    assertThat(production.client.cluster().status().getVerdict().getDetailsList())
        .contains("Backups leave out volume cache, bucket artifacts.");
    try (BackupNode fresh = new BackupNode(directory.resolve("fresh"))) {
      assertThat(fresh.attempt("backup restore" + repo).err()).contains("leaves out volume cache");
      assertThat(fresh.run("volume ls -o value")).isEqualTo("db");
    }
    var _ = production.run("volume update cache --backup");
    var _ = production.run("bucket update artifacts --backup");
    assertThat(succeeded(offline("backup ls -o value " + backUp(production) + repo)).lines())
        .containsOnly("db", "cache", "artifacts");
  }

  @Test
  void aBackupThatLacksTheStacksIsAFindingUntilTheNextOne() {
    var _ =
        production.run(
            "backup create --no-encryption --stacks-from unix://"
                + directory.resolve("none")
                + repo);

    assertThat(findings()).contains(Finding.Kind.BACKUP_LACKS_STACKS);
    assertThat(succeeded(offline("backup ls" + repo))).endsWith("NO-STACKS");

    var _ = backUp(production);

    assertThat(findings()).doesNotContain(Finding.Kind.BACKUP_LACKS_STACKS);
  }

  @Test
  void aNewRepositoryNeedsAKeyAndAnOldOneWithoutIsAFinding() {
    assertFails(production.attempt("backup create" + repo), "needs a key");
    assertThat(directory.resolve("repo/config")).doesNotExist();

    var _ = backUp(production);
    assertThat(findings()).doesNotContain(Finding.Kind.BACKUP_UNENCRYPTED);

    var _ = production.run("backup create" + repo);
    assertThat(findings()).contains(Finding.Kind.BACKUP_UNENCRYPTED);
  }

  private List<Finding.Kind> findings() {
    return production.client.cluster().status().getVerdict().getFindingsList().stream()
        .map(Finding::getKind)
        .toList();
  }

  private String backUp(BackupNode node) {
    return node.run("backup create --no-encryption -o value" + repo);
  }

  private static void assertFails(Result result, String... messages) {
    assertThat(result.code()).as(result.toString()).isNotZero();
    assertThat(result.err()).contains(messages);
  }
}
