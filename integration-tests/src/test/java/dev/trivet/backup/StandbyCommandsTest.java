package dev.trivet.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.backup.TestCluster.Result;
import dev.trivet.proto.console.Finding;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands of a standby, between two nodes in this process. */
@Tag("system")
final class StandbyCommandsTest {
  private final Path directory;
  private final BackupNode primary;
  private final BackupNode standby;
  private final String repo;

  StandbyCommandsTest(@TempDir Path directory) throws Exception {
    this.directory = directory;
    primary = new BackupNode(directory.resolve("primary"));
    standby = new BackupNode(directory.resolve("standby"));
    repo = " --repo " + directory.resolve("repo");
  }

  @AfterEach
  void close() {
    try (primary) {
      standby.close();
    }
  }

  @Test
  void aStandbyServesOneCompleteBackupUntilItIsPromoted() throws Exception {
    primary.importFiles("same", "large", BackupNode.text(1, 2_000_000));
    primary.importFiles("gone", "file", "text");
    putBlob(2);
    var _ = primary.run("put key first");
    var _ = primary.run("backup create --no-encryption" + repo);
    assertFails(primary.attempt("standby follow" + repo), "only a new, empty cluster");
    assertFails(primary.attempt("standby promote"), "not a standby");
    assertThat(follow()).contains("applied backup");
    assertThat(follow()).contains("already");
    assertThat(standby.run("cluster status"))
        .contains("lag: ")
        .doesNotContain("The standby", "no backup");
    for (String write :
        List.of(
            "put key other",
            "volume create v",
            "volume rm same",
            "blob rm photos/cat",
            "backup restore" + repo)) {
      assertFails(standby.attempt(write), "is a standby");
    }

    // The backup that the standby holds is pruned.
    putBlob(3);
    var _ = primary.run("volume rm gone");
    var _ = primary.run("put key second");
    String second = primary.run("backup create --no-encryption -o value --keep 1" + repo);
    assertThat(follow()).containsPattern("sent 19\\d(\\.\\d)? KiB");
    assertSecondBackup();

    putBlob(4);
    var _ = primary.run("put key third");
    List<Path> before = TestCluster.files(directory.resolve("repo/packs"));
    var _ = primary.run("backup create --no-encryption" + repo);
    for (Path pack : TestCluster.files(directory.resolve("repo/packs"))) {
      if (!before.contains(pack)) {
        Files.delete(pack);
      }
    }
    assertThat(standby.attempt("standby follow --once --max-lag 1s" + repo).code()).isEqualTo(7);
    await()
        .untilAsserted(() ->
            assertThat(standby.client.cluster().status().getVerdict().getFindingsList())
                .map(Finding::getKind)
                .contains(Finding.Kind.STANDBY_FAILED, Finding.Kind.STANDBY_BEHIND));
    assertSecondBackup();

    List<Path> extents = standby.extents();
    assertThat(standby.run("standby promote")).contains("with backup " + second, "was not applied");
    assertThat(standby.extents()).isSubsetOf(extents);
    assertSecondBackup();
    standby.importFiles("new", "file", "text");
    var _ = standby.run("scrub start --wait");
    assertFails(standby.attempt("standby follow --once" + repo), "was promoted");
  }

  @Test
  void usersAreFollowedButTheStandbyKeepsItsRoot() {
    String asPrimary = enableAuthentication(primary, "primary-password");
    var _ = primary.run("user add app --new-password-file " + password("app-password") + asPrimary);
    var _ = primary.run("backup create --no-encryption" + repo + asPrimary);
    assertFails(standby.attempt("standby follow" + repo), "has authentication on");
    String asStandby = enableAuthentication(standby, "standby-password");
    String asApp = " --user app --password-file " + password("app-password");

    var _ = standby.run("standby follow --once" + repo + asStandby);
    assertThat(standby.run("standby status" + asApp)).contains("lag: ");
    assertFails(standby.attempt("standby promote" + asApp), "permission denied");
    assertFails(standby.attempt("user grant-role app root" + asStandby), "is a standby");

    var _ = primary.run("user rm app" + asPrimary);
    var _ = primary.run("backup create --no-encryption" + repo + asPrimary);
    var _ = standby.run("standby follow --once" + repo + asStandby);
    assertFails(standby.attempt("standby status" + asApp), "authentication failed");
  }

  private String enableAuthentication(BackupNode node, String password) {
    node.client.access().addUser("root", password);
    node.client.access().grantRole("root", "root");
    node.client.access().enable();
    return " --user root --password-file " + password(password);
  }

  private Path password(String text) {
    try {
      return Files.writeString(directory.resolve(text), text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void assertSecondBackup() throws IOException {
    ByteArrayOutputStream blob = new ByteArrayOutputStream();
    var _ = standby.client.blobs().get("photos", "cat", blob);
    assertThat(blob.toString(UTF_8)).isEqualTo(BackupNode.text(3, 200_000));
    assertThat(standby.run("get key -o value")).isEqualTo("second");
    assertThat(standby.run("volume ls -o value")).isEqualTo("same");
    assertThat(standby.files("same")).isEqualTo(Map.of("large", BackupNode.text(1, 2_000_000)));
  }

  private void putBlob(int seed) throws IOException {
    primary.client.blobs().ensureBucket("photos");
    var _ =
        primary
            .client
            .blobs()
            .put(
                "photos",
                "cat",
                () -> new ByteArrayInputStream(BackupNode.text(seed, 200_000).getBytes(UTF_8)));
  }

  private String follow() {
    return standby.run("standby follow --once" + repo);
  }

  private static void assertFails(Result result, String message) {
    assertThat(result.code()).as(result.toString()).isNotZero();
    assertThat(result.err()).contains(message);
  }
}
