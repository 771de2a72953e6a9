package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.volumes.MountStates;
import dev.trivet.files.session.VolumeSession;
import dev.trivet.local.CommandRun;
import dev.trivet.proto.api.OpenSessionRequest;
import dev.trivet.proto.api.VolumesGrpc;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The archive, snapshot and quota commands, against a node in this process. */
@Timeout(300)
@Tag("system")
final class DataCommandsIT {
  @TempDir static Path directory;
  static InProcessNode node;

  @BeforeAll
  static void start() throws IOException {
    node = new InProcessNode();
  }

  @AfterAll
  static void stop() throws IOException {
    node.close();
  }

  @Test
  void aLapsedMountIsMarked() {
    var _ = node.client().volumes().create("silent", 0, false);
    OpenSessionRequest open =
        VolumeSession.request("silent", "web-9, test", Duration.ofSeconds(1)).build();
    var _ = VolumesGrpc.newBlockingStub(node.client().channel()).openSession(open);

    node.expireUntil(() -> MountStates.isAnyLapsed(node.client().volumes().get("silent")));

    assertThat(run("volume ls").out()).containsPattern("silent .* lapsed .* web-9");
    assertThat(run("volume inspect silent").out()).contains("web-9, test (lapsed at ");
  }

  @Test
  void gzipMayHaveSeveralMembersAndPaddingButNothingElse() throws IOException {
    byte[] tar = tar("a", "b");
    ByteArrayOutputStream archive = new ByteArrayOutputStream();
    archive.write(gzip(Arrays.copyOf(tar, 700)));
    archive.write(gzip(Arrays.copyOfRange(tar, 700, tar.length)));
    archive.write(new byte[100_000]);

    var _ = run("volume import padded " + file(archive.toByteArray()));
    archive.write("more".getBytes(UTF_8));

    assertThat(contents("padded")).containsExactly("a=a", "b=b");
    assertFails("volume import garbage " + file(archive.toByteArray()), 2, "follows the gzip");
  }

  @ParameterizedTest
  @CsvSource({
    "28b52ffd0458, truncated",
    "502a4d180400, truncated",
    "fd377a585a00, truncated",
    "425a6839314159265359, damaged",
    "28b52ffd009009000078, above the limit of 128 MiB",
    "68690a, not a tar archive",
    "4c5a4950010c, lzip -dc",
    "04224d186440, lz4 -dc",
    "504b03041400, zip"
  })
  void anUnreadableInputIsRejectedWithTheCause(String magic, String remedy) throws IOException {
    assertFails("volume import other " + file(HexFormat.of().parseHex(magic)), 2, remedy);
  }

  @Test
  void leadingComponentsAreStrippedFromPathsAndHardLinks() throws IOException {
    Path archive = file(tar("./top/", "./top/d/f", "./top/twin>./top/d/f", "/x//y/g"));

    var _ = run("volume import stripped --strip-components 2 " + archive);

    assertThat(contents("stripped")).containsExactly("d/f=./top/d/f", "g=/x//y/g", "twin>./d/f");
    assertFails("volume import none --strip-components 9 " + archive, 2, "leaves nothing");
    assertFails("volume import none --strip-components -1 " + archive, 2, "negative");
    Path mixed = file(tar("./top/kept", "./short"));
    assertFails("volume import none --strip-components 2 " + mixed, 2, "'./short'");
    assertThat(run("volume ls -o value").out().lines()).doesNotContain("none");
  }

  @Test
  void anExportIsCompressedAsItsNameSays() throws IOException {
    var _ = run("volume import named " + file(tar("a")));
    var _ = run("volume export named " + directory.resolve("plain.tar"));

    for (String name : List.of("out.tar.gz", "OUT.TGZ")) {
      var _ = run("volume export named " + directory.resolve(name));
      try (InputStream in = new GZIPInputStream(Files.newInputStream(directory.resolve(name)))) {
        assertThat(directory.resolve("plain.tar")).hasBinaryContent(in.readAllBytes());
      }
    }
    assertFails("volume export named " + directory.resolve("out.tar.lz4"), 2, "| lz4");
    assertThat(directory.resolve("out.tar.lz4")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({"tar.zst, 28b52ffd", "tzst, 28b52ffd", "tar.xz, fd377a58", "tar.bz2, 425a68"})
  void aCompressedExportIsImportedAgain(String suffix, String magic) throws IOException {
    Path archive = directory.resolve("out." + suffix);
    var _ = run("volume import from." + suffix + " " + file(tar("a", "d/b")));

    var _ = run("volume export from." + suffix + " " + archive);
    var _ = run("volume import to." + suffix + " " + file(Files.readAllBytes(archive)));

    assertThat(HexFormat.of().formatHex(Files.readAllBytes(archive))).startsWith(magic);
    assertThat(contents("to." + suffix)).containsExactly("a=a", "d/b=d/b");
  }

  @Test
  void snapshotsShowWhatDeletingThemFrees() throws IOException {
    var _ = run("volume create sized");
    var _ = run("volume snapshot create sized empty");
    var _ = run("volume import sized " + file(tar("first", "second")));
    var _ = run("volume snapshot create sized a");
    var _ = run("volume snapshot create sized b");
    assertThat(run("volume snapshot ls sized").err()).contains("would free 0 B");

    CompletableFuture<CommandRun> rollback =
        CompletableFuture.supplyAsync(() -> run("volume rollback sized@empty --discard"));
    node.expireUntil(rollback::isDone);
    var _ = rollback.join();
    CommandRun shared = run("volume snapshot ls sized");
    var _ = run("volume snapshot rm sized@a");

    assertThat(shared.out().lines().skip(1)).hasSize(3).allMatch(line -> line.endsWith(" 0 B"));
    assertThat(shared.err()).contains("would free 11 B");
    assertThat(run("volume snapshot ls sized").out()).containsPattern("sized@b .* 11 B\n");
    assertThat(run("volume snapshot ls sized -o json").out())
        .contains("\"exclusive_bytes\":\"11\"", "\"total_bytes\":\"11\"");
  }

  @Test
  void aMonthlyScheduleTakesItsFirstSnapshotAtOnce() {
    var _ = run("volume create months");

    assertThat(run("volume snapshot schedule months monthly=12").out()).contains("monthly=12");

    node.expireUntil(() -> run("volume snapshot ls months").out().contains("months@monthly-"));
  }

  @Test
  void aVolumeIsNotTakenForASnapshotsName() {
    var _ = run("volume create db");
    var _ = run("volume create db-wal");

    assertFails("volume snapshot create db db-wal", 2, "db-wal is a volume");
    assertThat(node.client().volumes().snapshots().list("db")).isEmpty();
    assertThat(run("volume snapshot create db-wal@db").err()).isEmpty();
    assertThat(run("volume snapshot create db db-wal both").err()).isEmpty();
  }

  @Test
  void aNumberWithoutAUnitIsRejectedWhereAMistakeDestroysData() {
    var _ = run("blob mb photos");

    assertThat(run("blob update photos --quota 10").err()).contains("10 bytes");
    assertFails("cluster set trash-retention 48", 2, "48h");
    assertFails("cluster set heal-after 30", 2, "needs a unit");
    assertThat(run("cluster set trash-retention 24h").err()).isEmpty();
  }

  @Test
  void anExportReplacesAnArchiveOnlyIfItIsToldTo() throws IOException {
    var _ = run("volume create mistaken");
    Path archive = Files.writeString(directory.resolve("precious.tar"), "precious");

    assertFails("volume export mistaken " + archive, 2, "--force");
    assertThat(archive).hasContent("precious");

    var _ = run("volume export mistaken --force " + archive);
    assertThat(Files.size(archive)).isGreaterThan(512);
  }

  @Test
  void aRangeOfKeysIsPrintedInFullAndDeletedOnlyIfItIsMeant() {
    for (int first = 0; first < 1100; first += 100) {
      StringBuilder puts = new StringBuilder("txn");
      for (int key = first; key < first + 100; key++) {
        puts.append(" --then=put\tmany/").append(key).append("\tv");
      }
      var _ = run(puts.toString());
    }

    assertFails("del many/1 many/9", 2, "--range");
    assertThat(run("get many/ --prefix").out()).hasLineCount(1100);
    assertThat(run("get many/ --prefix --sort-by MOD").out()).hasLineCount(1100);
    assertThat(run("get many/ --prefix -o json").out()).hasLineCount(1).doesNotContain("more");
    assertThat(run("del many/ many0 --range").out()).contains("deleted 1100");
  }

  @Test
  void aMountHidesNoFiles() throws IOException {
    Path used = Files.createDirectories(directory.resolve("used/data")).resolve("..");

    assertFails("mount any " + used, 1, "--nonempty");
  }

  @Test
  void problemsWithLocalFilesAreNamedPlainly() {
    var _ = run("volume create local");

    assertFails("volume import local " + directory, 1, "is a directory");
    assertFails("volume export local " + directory, 1, directory + ": is a directory");
    assertFails("volume export local " + directory + "/no/x.tar", 3, "no such directory");
    assertFails(
        "backup ls --repo " + directory + " --repo-key-file " + directory.resolve("none"),
        2,
        "none: no such file");
    assertFails("volume ls --config " + directory, 2, "cannot read the settings");
    assertFails("volume ls --cacert " + directory.resolve("none"), 2, "no such file");
    assertFails("volume ls --user u --password-file " + directory, 2, "Is a directory");
  }

  @Test
  void severalSnapshotsAreDeletedOnlyIfAllExist() {
    var _ = run("volume create one");
    var _ = run("volume create two");
    List.of("a", "b", "c", "d").forEach(name -> run("volume snapshot create one two " + name));

    assertFails("volume snapshot rm one two d", 3, "one@two");
    CommandRun removed = run("volume snapshot rm one@a two@a one@a");
    var _ = run("volume snapshot rm one b c");

    assertThat(removed.out().lines())
        .containsExactly("deleted snapshot one@a", "deleted snapshot two@a");
    assertThat(run("volume snapshot ls one -o value").out().lines()).containsExactly("one@d");
    assertThat(run("volume snapshot ls two -o value").out().lines()).hasSize(3);
  }

  @Test
  void aTinyQuotaWithoutAUnitGetsAWarning() {
    assertThat(run("volume create tiny --quota 10").err()).contains("10 bytes", "10g");
    assertThat(run("volume update tiny --quota 2048").err()).contains("2048 bytes");
    assertThat(run("volume clone tiny tinier --quota 1024").err()).contains("1024 bytes");
    for (String meant : List.of("0", "2048b", "10k", "1073741824")) {
      assertThat(run("volume update tiny --quota " + meant).err()).isEmpty();
    }
  }

  /** A file holds its own path. "NAME/" is a directory, and "NAME>TARGET" a hard link. */
  private static byte[] tar(String... entries) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (TarArchiveOutputStream out = new TarArchiveOutputStream(bytes)) {
      for (String text : entries) {
        String[] names = text.split(">", -1);
        boolean isFile = names.length == 1 && !text.endsWith("/");
        TarArchiveEntry entry =
            names.length == 1
                ? new TarArchiveEntry(text, true)
                : new TarArchiveEntry(names[0], TarConstants.LF_LINK);
        entry.setLinkName(names.length == 1 ? "" : names[1]);
        entry.setSize(isFile ? text.length() : 0);
        out.putArchiveEntry(entry);
        if (isFile) {
          out.write(text.getBytes(UTF_8));
        }
        out.closeArchiveEntry();
      }
    }
    return bytes.toByteArray();
  }

  /** "NAME=CONTENT" for each file, and "NAME>TARGET" for each hard link. */
  private static List<String> contents(String volume) throws IOException {
    Path file = directory.resolve(volume + ".tar");
    var _ = run("volume export --force " + volume + " " + file);
    List<String> found = new ArrayList<>();
    try (TarArchiveInputStream in = new TarArchiveInputStream(Files.newInputStream(file))) {
      for (TarArchiveEntry entry; (entry = in.getNextEntry()) != null; ) {
        if (!entry.isDirectory()) {
          String content = new String(in.readAllBytes(), UTF_8);
          found.add(
              entry.getName().substring("./".length())
                  + (entry.isLink() ? ">" + entry.getLinkName() : "=" + content));
        }
      }
    }
    return found;
  }

  private static byte[] gzip(byte[] content) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(bytes)) {
      out.write(content);
    }
    return bytes.toByteArray();
  }

  private static Path file(byte[] content) throws IOException {
    return Files.write(Files.createTempFile(directory, "archive", ""), content);
  }

  private static CommandRun attempt(String command) {
    String connection = " --timeout 120 --endpoints " + String.join(",", node.endpoints());
    return CommandRun.of((command + (command.startsWith("backup") ? "" : connection)).split(" "));
  }

  private static CommandRun run(String command) {
    CommandRun run = attempt(command);
    assertThat(run.code()).as(run.err()).isZero();
    return run;
  }

  private static void assertFails(String command, int code, String message) {
    CommandRun run = attempt(command);
    assertThat(run.err()).contains(message).doesNotContain("Exception");
    assertThat(run.code()).as(run.err()).isEqualTo(code);
  }
}
