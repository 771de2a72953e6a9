package dev.trivet.mount;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.archive.VolumeArchives;
import dev.trivet.errors.TrivetException;
import dev.trivet.files.content.OpenFile;
import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.MountProcess;
import dev.trivet.local.TestDistribution;
import dev.trivet.proto.log.Durability;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Export and import of volumes, with GNU tar on the other side. */
@Timeout(value = 5, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("system")
final class ArchiveIT {
  private static final String TREE =
      """
      mkdir source && cd source
      long=$(printf 'n%.0s' {1..97})
      mkdir -p "$long/$long/$long" empty shared many
      echo deep > "$long/$long/$long/$long"
      ln "$long/$long/$long/$long" z-hard
      ln -s "$long/$long" long-link
      ln -s /nowhere dangling && ln -P dangling dangling-hard
      echo odd > $'caf\\xe9 \\n=%' && echo odd > "$long"$'caf\\xe9\\xc3\\xa9'
      : > nothing
      head -c 9000000 /dev/urandom > large
      for i in {1..300}; do echo $i > many/$i; done
      for block in 1 2 5 9 100 700; do
        dd if=/dev/urandom of=sparse bs=64k count=1 seek=$block conv=notrunc status=none
      done
      truncate -s 60M sparse && truncate -s 10M "$long/hole"
      mkfifo fifo && mknod char c 300 70000 && mknod block b 8 1
      chown 3000000000:70000 nothing && chown -h 12:34 dangling && chown 7:8 . shared
      echo root > shared/file && chmod 2775 shared && chmod 4711 large && chmod 750 .
      setfacl -m u:1234:rw,g:daemon:r nothing && setfacl -d -m u:77:rwx shared
      setcap cap_net_raw,cap_setuid+ep many/1
      python3 "$PROGRAMS/set_attributes.py"
      find . -depth -exec touch -h -d '2021-02-03 04:05:06.123456789' {} +
      touch -d '1960-01-01 00:00:00.25' fifo
      """;

  private static final Path PROGRAMS =
      Path.of("src/test/resources/python/archive").toAbsolutePath();

  @TempDir static Path directory;
  static InProcessNode node;

  @BeforeAll
  static void start() throws Exception {
    assumeTrue(MountProcess.obstacle().isEmpty(), MountProcess.obstacle());
    Stream.of(ForeignProgram.SETCAP, ForeignProgram.SETFACL, ForeignProgram.PYTHON)
        .forEach(ForeignProgram::require);
    node = new InProcessNode();
    TestDistribution.install(directory);
    var _ = shell(TREE);
  }

  @AfterAll
  static void stop() throws IOException {
    if (node != null) {
      node.close();
    }
  }

  @Test
  void theManualsCommandsPreserveEverythingInBothDirections() throws Exception {
    List<String> blocks =
        Pattern.compile("(?s)```sh\\n(.*?)```")
            .matcher(Files.readString(Path.of("../docs/how-to/migrate-volumes.md")))
            .results()
            .map(block -> block.group(1))
            .toList();
    String expected = describe("source", "all");
    Path mountpoint = Files.createDirectory(directory.resolve("mounted"));

    var _ = shell("SOURCE=source\n" + blocks.getFirst());
    try (VolumeMount _ =
        VolumeMount.open(node.client(), "data", mountpoint, "test", Duration.ofMinutes(5))) {
      assertThat(describe("mounted", "all")).isEqualTo(expected);
      var _ = shell("mkdir target; TARGET=target\n" + blocks.getLast());
    }

    assertThat(expected).contains("security.capability", "system.posix_acl_default", "True");
    assertThat(describe("target", "all")).isEqualTo(expected);
    importFile("again", "data.tar");
    extract("again", "--xattrs --xattrs-include='*'");
    assertThat(describe("again", "all")).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "gnu, --format=gnu --sparse --gzip --label=name",
    "sparse00, --format=posix --sparse --sparse-version=0.0",
    "sparse01, --format=posix --sparse --sparse-version=0.1"
  })
  void olderFormatsAreImported(String volume, String options) throws Exception {
    var _ = shell("tar -C source " + options + " -cf in.tar .");

    importFile(volume, "in.tar");

    extract(volume, "");
    assertThat(describe(volume, "basic")).isEqualTo(describe("source", "basic"));
  }

  @Test
  void hugeHolesAreNotRead() throws Exception {
    var _ =
        shell(
            "truncate -s 1T huge && echo x >> huge && truncate -s 2T huge && tar -Scf in.tar huge");

    assertRejected(Files.readAllBytes(directory.resolve("in.tar")), "needs tar's --format=posix");
    var _ = shell("tar --format=posix -Scf in.tar huge");

    importFile("holes", "in.tar");

    extract("holes", "");
    assertThat(shell("stat -c %s holes/huge; dd if=holes/huge bs=1 skip=1T count=2 status=none"))
        .isEqualTo((2L << 40) + "\nx\n");
  }

  @Test
  void aclsAreAlsoReadAndWrittenAsText() throws Exception {
    var _ = shell("tar -C source --acls -cf in.tar nothing shared");

    importFile("acls", "in.tar");

    extract("acls", "--acls");
    String list = " && getfacl -n nothing shared shared/file";
    assertThat(shell("cd acls" + list))
        .contains("user:1234:rw-")
        .isEqualTo(shell("cd source" + list));
  }

  @Test
  void laterEntriesReplaceEarlierOnesWithoutFollowingLinks() throws Exception {
    var _ =
        shell(
            """
            mkdir -p first/empty second/link && cd first
            echo one > file && echo one > victim && ln -s victim name && ln -s . link && ln file twin
            tar -cf ../in.tar file twin file victim name link empty && cd ../second
            echo two | tee file name empty link/victim > /dev/null
            tar -rf ../in.tar file name empty link
            tar -rPf ../in.tar --transform 's,^,/implied//./,' file
            """);

    importFile("replaced", "in.tar");

    extract("replaced", "");
    assertThat(shell("cd replaced && grep -r '' * | sort").lines())
        .containsExactly(
            "empty:two",
            "file:two",
            "implied/file:two",
            "link/victim:two",
            "name:two",
            "twin:one",
            "victim:one");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "--transform 's,^nothing,../x,' nothing | must not contain '..'",
        "--transform 's,^nothing,dangling/x,' dangling nothing | is not a directory",
        "--transform 's,^nothing,.,' nothing | the root must be a directory",
        "--transform 's,^nothing,shared,' shared nothing | directory that is not empty",
        "--transform 's,^dangling$,other,H' dangling dangling-hard | not an earlier file",
        "--listed-incremental=../increments shared | not supported"
      })
  void anUnsafeOrUnsupportedEntryFailsAndLeavesNoVolume(String arguments, String reason)
      throws Exception {
    var _ = shell("cd source && tar -cPf ../in.tar fifo " + arguments);

    assertRejected(Files.readAllBytes(directory.resolve("in.tar")), reason);
  }

  @Test
  void aTruncatedOrDamagedArchiveFails() throws Exception {
    var _ = shell("tar -C source --format=posix -b 1 -cf in.tar many/2 many/3");
    byte[] whole = Files.readAllBytes(directory.resolve("in.tar"));

    for (int length = 0; length < whole.length - 512; length += 257) {
      assertRejected(Arrays.copyOf(whole, length), "truncated");
    }
    assertRejected(Arrays.copyOf(whole, 2048), "truncated at or after 'many/2'");
    byte[] damaged = whole.clone();
    damaged[3072] ^= 1;
    assertRejected(damaged, "wrong checksum");
    Arrays.fill(damaged, 2048, 2560, (byte) 0);
    assertRejected(damaged, "data follows the end marker");
    assertRejected("no archive\n".repeat(100).getBytes(UTF_8), "not a tar archive");
    ByteArrayOutputStream compressed = new ByteArrayOutputStream();
    try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
      out.write(whole);
    }
    assertRejected(Arrays.copyOf(compressed.toByteArray(), compressed.size() - 4), "truncated");
  }

  @Test
  void aSnapshotIsExportedAsItWasWithHolesThatEndInsideBlocks() throws Exception {
    String volume = node.newVolume(0, Durability.DURABILITY_CLOSE);
    byte[] expected = new byte[300_003];
    try (TestMount mount = new TestMount(node, volume)) {
      OpenFile file = mount.create("file");
      for (int offset : List.of(700, 710, 1030, 100_001, 300_002)) {
        mount.write(file, offset, new byte[] {1});
        expected[offset] = 1;
      }
      mount.close(file);
      var _ = node.client().volumes().snapshots().create("before", List.of(volume));
      mount.close(mount.create("later"));
    }

    extract(volume + "@before", "");

    assertThat(directory.resolve(volume + "@before/file")).hasBinaryContent(expected);
    assertThat(directory.resolve(volume + "@before/later")).doesNotExist();
    byte[] archive = export(volume);
    assertThat(archive.length).isLessThan(20_000);
    assertThatThrownBy(() -> importBytes(volume, archive)).hasMessageContaining("is not empty");
    assertThat(export(volume)).isEqualTo(archive);
  }

  private static void assertRejected(byte[] archive, String reason) {
    assertThatThrownBy(() -> importBytes("rejected", archive))
        .isInstanceOf(TrivetException.class)
        .hasMessageContaining(reason);
    assertThat(node.client().volumes().list()).noneMatch(each -> each.getName().equals("rejected"));
  }

  private static void importFile(String volume, String file) throws IOException {
    importBytes(volume, Files.readAllBytes(directory.resolve(file)));
  }

  private static void importBytes(String volume, byte[] archive) throws IOException {
    // Short reads, as from a pipe.
    InputStream in =
        new ByteArrayInputStream(archive) {
          @Override
          public synchronized int read(byte[] buffer, int offset, int length) {
            return super.read(buffer, offset, Math.min(length, 1_000));
          }

          @Override
          public synchronized int available() {
            return 0;
          }
        };
    var _ =
        VolumeArchives.read(
            node.client(),
            volume,
            in,
            VolumeArchives.Import.ALL,
            (path, reason) -> Assertions.fail(path + ": " + reason));
  }

  private static byte[] export(String volume) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    var _ = VolumeArchives.write(node.client(), volume, _ -> false, out, _ -> {});
    return out.toByteArray();
  }

  /** Into a new directory of the volume's name. */
  private static void extract(String volume, String options) throws Exception {
    Files.write(directory.resolve("out.tar"), export(volume));
    var _ = shell("mkdir %s && tar -C %s %s -xpf out.tar".formatted(volume, volume, options));
  }

  private static String describe(String tree, String detail) throws Exception {
    return shell("cd " + tree + "\npython3 \"$PROGRAMS/describe.py\" " + detail);
  }

  private static String shell(String script) throws IOException, InterruptedException {
    Path errors = directory.resolve("errors");
    ProcessBuilder builder = new ProcessBuilder("bash", "-eo", "pipefail", "-c", script);
    builder.environment().put("PATH", directory + ":/usr/sbin:" + System.getenv("PATH"));
    builder.environment().put("PROGRAMS", PROGRAMS.toString());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    builder.environment().put("TRIVET_ENDPOINTS", String.join(",", node.endpoints()));
    builder.environment().put("TRIVET_TIMEOUT", "120");
    Process process = builder.directory(directory.toFile()).redirectError(errors.toFile()).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s%s", script, Files.readString(errors, ISO_8859_1)).isZero();
    return output;
  }
}
