package dev.trivet.backup;

import static dev.trivet.backup.BackupNode.text;
import static dev.trivet.backup.TestCluster.offline;
import static dev.trivet.backup.TestCluster.succeeded;
import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import dev.trivet.backup.TestCluster.Result;
import dev.trivet.tree.FileSession;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code backup restore --path}. */
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class PathRestoreIT {
  private static final long MODIFIED_MILLIS = 1_700_000_000_000L;

  /** Several extents, each of several pieces. */
  private static final String LARGE = text(1, 9 << 20);

  private final Path directory;
  private final BackupNode node;
  private final String repo;
  private String first = "";

  PathRestoreIT(@TempDir Path directory) throws Exception {
    this.directory = directory;
    this.node = new BackupNode(directory.resolve("node"));
    this.repo = " --repo " + directory.resolve("repo");
  }

  @BeforeAll
  void backUp() throws IOException {
    TarArchiveEntry secret = entryOf("conf/secret", TarConstants.LF_NORMAL, 0640, "");
    secret.setUserId(999);
    secret.addPaxHeader("SCHILY.xattr.user.note", "kept");
    List<Map.Entry<TarArchiveEntry, String>> entries =
        new ArrayList<>(
            List.of(
                Map.entry(entryOf("conf/", TarConstants.LF_DIR, 0750, ""), ""),
                Map.entry(secret, "secret"),
                Map.entry(entryOf("conf/twin", TarConstants.LF_LINK, 0, "conf/secret"), ""),
                Map.entry(entryOf("conf/\u00fcber", TarConstants.LF_NORMAL, 0644, ""), ""),
                Map.entry(entryOf("conf/up", TarConstants.LF_SYMLINK, 0777, "../data"), ""),
                Map.entry(entryOf("conf/pipe", TarConstants.LF_FIFO, 0600, ""), ""),
                Map.entry(new TarArchiveEntry("data/large"), LARGE),
                Map.entry(new TarArchiveEntry("data/deep/a"), "a"),
                Map.entry(new TarArchiveEntry("data/deep/b"), "b")));
    // The rows of each table take several chunks.
    for (int i = 0; i < 3000; i++) {
      entries.add(Map.entry(new TarArchiveEntry("many/" + i), "file " + i));
    }
    var _ = node.run("volume import db " + BackupNode.tar(directory, entries));
    node.importFiles("changing", "removed", "old");
    first = node.run("backup create --no-encryption -o value" + repo);
    var _ = node.run("volume rm --purge changing");
    node.importFiles("changing", "added", "new");
    var _ = node.run("backup create --no-encryption" + repo);
  }

  @AfterAll
  void stop() {
    node.close();
  }

  @Test
  void theRootGivesAVolumeWithTheSameFilesAndAttributes() throws IOException {
    var _ = node.run(restore("--path / --as all"));

    assertThat(Files.mismatch(node.export("all"), node.export("db"))).isEqualTo(-1);
  }

  @Test
  void theFilesOfACloneAndOfARolledBackVolumeAreFound() throws IOException {
    String own = " --repo " + directory.resolve("rolled");
    node.importFiles("rolled", "data/deep/a", text(2, 100_000));
    var _ = node.run("volume snapshot create rolled before");
    var _ = node.run(restore("--as rolled --path data/deep --overwrite"));
    var _ = node.run("volume clone rolled@before cloned");
    var _ = node.run("volume rollback rolled before");
    await()
        .until(
            () -> node.client.volumes().get("rolled").getSnapshots().getRollbackGeneration() == 0);
    var _ = node.run("backup create --no-encryption" + own);

    for (String volume : List.of("rolled", "cloned")) {
      Path target = directory.resolve("files-of-" + volume);
      var _ =
          succeeded(
              offline("backup restore --path / --volume " + volume + " --to " + target + own));

      assertThat(TestCluster.files(target)).containsExactly(target.resolve("data/deep/a"));
      assertThat(target.resolve("data/deep/a")).hasContent(text(2, 100_000));
    }
  }

  @Test
  void severalPathsGiveOnlyThoseFiles() throws IOException {
    String line =
        node.run(
            restore("--as some --path ./data//deep/ --path /data/deep/a --path db:/many/2999"));

    assertThat(line).startsWith("restored 3 files").endsWith("to volume some");
    assertThat(node.files("some"))
        .containsOnly(
            entry("data/deep/a", "a"), entry("data/deep/b", "b"), entry("many/2999", "file 2999"));
  }

  @Test
  void aFileThatExistsIsReplacedOnlyOnRequest() throws IOException {
    node.importFiles("used", "data/deep/b", "mine", "other", "mine");
    String command = restore("--as used --path data/deep");

    assertFails(node.attempt(command), 1, "/data/deep/b exists", "--overwrite");
    assertThat(node.files("used")).containsOnlyKeys("data/deep/b", "other");
    assertThat(node.run(command + " --skip-existing")).contains("restored 1 files", "kept 1");
    assertThat(node.files("used"))
        .contains(entry("data/deep/a", "a"), entry("data/deep/b", "mine"));
    var _ = node.run(command + " --overwrite");
    assertThat(node.files("used"))
        .containsOnly(entry("data/deep/a", "a"), entry("data/deep/b", "b"), entry("other", "mine"));
    try (var _ = FileSession.open(node.client, "used", "a mount")) {
      assertFails(node.attempt(command), 1, "--to MOUNTPOINT");
    }
  }

  @Test
  void aLocalDirectoryNeedsNoCluster() throws IOException {
    Path target = directory.resolve("local");
    String command = restore("--path conf --path data/large --to " + target);

    Result restored = offline(command);

    assertThat(succeeded(restored)).startsWith("restored 5 files");
    assertThat(restored.err()).contains("FIFOs", "/conf/pipe", "extended attributes");
    // Another user cannot give the files their group, and opens them to no other.
    boolean hasGroup = Files.getAttribute(target.resolve("conf"), "unix:gid").equals(0);
    assertThat(Files.readString(target.resolve("conf/up/large")).equals(LARGE)).isTrue();
    assertThat(Files.readSymbolicLink(target.resolve("conf/up"))).hasToString("../data");
    assertThat(Path.of(URI.create(target.toUri() + "conf/%C3%BCber"))).isEmptyFile();
    assertThat(Files.isSameFile(target.resolve("conf/secret"), target.resolve("conf/twin")))
        .isTrue();
    for (var each :
        Map.of(
                "conf",
                hasGroup ? "rwxr-x---" : "rwx------",
                "conf/secret",
                hasGroup ? "rw-r-----" : "rw-------")
            .entrySet()) {
      Path file = target.resolve(each.getKey());
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
          .isEqualTo(each.getValue());
      assertThat(Files.getLastModifiedTime(file).toMillis()).isEqualTo(MODIFIED_MILLIS);
    }
    var _ = succeeded(offline(command));
    Files.writeString(target.resolve("conf/secret"), "SECRET");
    assertFails(offline(command), 1, "exists", "--overwrite");
  }

  @Test
  void aBackupIsListedAndCopiedLikeASnapshotWithoutACluster() throws IOException {
    String files = "volume files %s" + repo;
    String db = " db@" + first;
    Path target = directory.resolve("browsed");

    assertThat(succeeded(offline(files.formatted("ls -o value" + db))).lines())
        .containsExactly("/conf", "/data", "/many");
    assertThat(succeeded(offline(files.formatted("ls -o value" + db + ":many/299?"))).lines())
        .hasSize(10);
    assertThat(succeeded(offline(files.formatted("ls -r -o value" + db + ":[ab]"))).lines())
        .containsExactly("/data/deep/a", "/data/deep/b");
    var _ = succeeded(offline(files.formatted("cp -r" + db + ":conf/up " + target)));
    var _ = node.run(files.formatted("cp" + db + ":many/7 changing:/seven"));

    assertThat(Files.readString(target.resolve("large")).equals(LARGE)).isTrue();
    assertThat(target.resolve("deep/b")).hasContent("b");
    assertThat(node.files("changing")).contains(entry("seven", "file 7"));
    var _ = node.run("volume files rm changing:/seven");
    assertFails(offline(files.formatted("ls" + db + ":*.jpg")), 3, "no file matches /*.jpg");
    assertFails(offline(files.formatted("ls none@" + first)), 3, "has no volume none");
    assertFails(node.attempt(files.formatted("ls db@20200101T000000Z-00000000")), 3, "no backup");
    assertFails(node.attempt("volume files ls" + db), 3, "--repo");
  }

  @Test
  void theHistoryHasEachVersionOnceWithAnAddressThatGetsItBack() throws IOException {
    String own = " --repo " + directory.resolve("history");
    Path local = directory.resolve("version");
    node.importFiles("notes", "dir/file", "monday");
    var _ = node.run("backup create --no-encryption" + own);
    String monday = node.run("backup create --no-encryption -o value" + own);
    var _ = node.run("volume files cp " + Files.writeString(local, "tuesday") + " notes:/dir/file");
    var _ = node.run("volume snapshot create notes early");
    var _ = node.run("volume snapshot create notes late");
    var _ = node.run("backup create --no-encryption" + own);
    var _ = node.run("volume files rm -r notes:/dir");

    List<String> addresses =
        node.run("volume files history notes:dir/file -o value" + own).lines().toList();

    assertThat(addresses).containsExactly("notes@late:/dir/file", "notes@" + monday + ":/dir/file");
    var _ = node.run("volume files cp " + addresses.getLast() + " notes:/dir/file" + own);
    assertThat(node.files("notes")).containsOnly(entry("dir/file", "monday"));
    assertThat(node.run("volume files history notes:dir/file").lines())
        .satisfiesExactly(
            line -> assertThat(line).startsWith("LAST SEEN"),
            line -> assertThat(line).startsWith("now").endsWith(" notes:/dir/file"),
            line -> assertThat(line).endsWith(" notes@late:/dir/file"));
    assertThat(node.attempt("volume files history notes:dir/file").err())
        .contains("backups are not searched");
    assertThat(node.run("volume files history notes:dir -o value" + own).lines())
        .containsExactly("notes:/dir", "notes@late:/dir", "notes@" + monday + ":/dir");
    assertFails(node.attempt("volume files history notes:never" + own), 3, "no version");
    assertFails(offline("backup ls"), 2, "backup.env");
  }

  @Test
  void aTimeChoosesTheNewestSnapshotOrBackupBeforeItAndDiffListsTheChanges() throws IOException {
    String own = " --repo " + directory.resolve("times");
    Path local = directory.resolve("timed");
    node.importFiles("diary", "day", "monday", "old/file", "x", "same", "x");
    String backup = node.run("backup create --no-encryption -o value" + own);
    var _ = node.run("volume files cp " + Files.writeString(local, "sunday") + " diary:/day");
    var _ = node.run("volume snapshot create diary later");
    var _ = node.run("volume files rm -r diary:/old");
    var _ = node.run("volume files cp " + local + " diary:/new");

    assertThat(node.attempt("volume files ls diary@2999-01-01T14:00:/old" + own).err())
        .contains("using the snapshot later");
    assertFails(
        node.attempt("volume files ls diary@yesterday" + own), 3, "no snapshot or backup before");
    assertThat(node.attempt("volume clone diary@latest diary-copy").err())
        .contains("using the snapshot later");
    assertThat(node.run("volume files diff diary@" + backup + " diary" + own).lines())
        .containsExactlyInAnyOrder("changed     /day", "added       /new", "removed     /old/");
    assertThat(node.run("volume files diff diary@latest diary-copy")).isEmpty();

    var _ = node.run("volume snapshot rm diary@later");
    assertThat(node.attempt("volume files ls diary@latest" + own).err())
        .contains("using the backup " + backup);
    assertFails(
        node.attempt("backup restore yesterday --volume diary --as d" + own),
        3,
        "no backup before");
    var _ = node.run("backup restore diary@" + backup + ":/old" + own);
    assertThat(node.files("diary")).containsEntry("old/file", "x").containsEntry("day", "sunday");
  }

  @Test
  void aSymbolicLinkInTheTargetIsNeverFollowed() throws IOException {
    Path outside = Files.createDirectory(directory.resolve("outside"));
    Path victim = Files.writeString(outside.resolve("victim"), "untouched");
    Path target = directory.resolve("linked");
    Files.createDirectories(target.resolve("conf"));
    Files.createSymbolicLink(target.resolve("data"), outside);
    Files.createSymbolicLink(target.resolve("conf/secret"), victim);
    String command = restore("--overwrite --to " + target);

    assertFails(offline(command + " --path data/deep/a"), 1, "symbolic link in the target");
    var _ = succeeded(offline(command + " --path conf/secret"));

    assertThat(TestCluster.files(outside)).containsExactly(victim);
    assertThat(victim).hasContent("untouched");
    assertThat(Files.isRegularFile(target.resolve("conf/secret"), NOFOLLOW_LINKS)).isTrue();
  }

  @Test
  void aDeletedFileComesFromTheLastBackupThatHasIt() throws IOException {
    Result restored =
        node.attempt("backup restore -o value --volume changing --path removed" + repo);

    assertThat(succeeded(restored)).isEqualTo(first);
    assertThat(restored.err()).contains("has no /removed; using " + first);
    assertThat(node.files("changing")).containsOnly(entry("added", "new"), entry("removed", "old"));
    assertFails(
        node.attempt("backup restore --volume changing --path added " + first + repo),
        3,
        "next: restore it from backup");
  }

  @Test
  void aDamagedRepositoryLeavesTheFileThatWasToBeReplaced() throws IOException {
    Path damaged = directory.resolve("damaged");
    var _ = node.run("backup create --no-encryption --repo " + damaged);
    // The second extent of the file, which is read after the first has been written.
    for (Path piece : TestCluster.files(damaged.resolve("data"))) {
      if (Files.size(piece) < 2 << 20) {
        Files.delete(piece);
      }
    }
    node.importFiles("kept", "data/large", "mine");
    Path local = Files.createDirectories(directory.resolve("kept/data"));
    Files.writeString(local.resolve("large"), "mine");
    String command = "backup restore --volume db --path data/large --overwrite --repo " + damaged;

    assertFails(node.attempt(command + " --as kept"), 7, "is missing");
    assertFails(offline(command + " --to " + local.getParent()), 7, "is missing");

    String saved = " db@" + succeeded(offline("backup ls -o value --repo " + damaged));
    assertFails(
        offline("volume files cp" + saved + ":data/large " + local + " --repo " + damaged),
        7,
        "is missing");

    assertThat(node.files("kept")).containsOnly(entry("data/large", "mine"));
    assertThat(TestCluster.files(local))
        .singleElement()
        .satisfies(file -> assertThat(file).hasContent("mine"));
  }

  @ParameterizedTest
  @CsvSource({
    "--volume db --path conf/../../etc --to DIR, 2, without '..'",
    "--volume db --path= --to DIR, 2, --path must be",
    "--volume db --path conf/up/large --to DIR, 1, not followed",
    "--volume db --path conf --path none --to DIR, 3, has no /none",
    "--volume none --path conf --to DIR, 3, no volume none",
    "--volume db --overwrite, 2, need --path",
    "--path conf --to DIR, 2, needs --volume",
    "--volume db --path conf --as never --to DIR, 2, not both",
    "--volume db --path conf --to DIR --overwrite --skip-existing, 2, not both"
  })
  void aBadRequestWritesNothing(String options, int code, String message) {
    Path target = directory.resolve("never");

    assertFails(
        offline("backup restore " + options.replace("DIR", target.toString()) + repo),
        code,
        message);
    assertThat(target).doesNotExist();
  }

  private String restore(String options) {
    return "backup restore --volume db " + options + repo;
  }

  private static TarArchiveEntry entryOf(String name, byte type, int mode, String link) {
    TarArchiveEntry entry = new TarArchiveEntry(name, type);
    entry.setMode(mode);
    entry.setLinkName(link);
    entry.setModTime(MODIFIED_MILLIS);
    return entry;
  }

  private static void assertFails(Result result, int code, String... messages) {
    assertThat(result.err()).contains(messages).doesNotContain("Exception");
    assertThat(result.code()).as(result.err()).isEqualTo(code);
  }
}
