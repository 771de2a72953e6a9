package dev.trivet.nio;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.errors.ErrorCode;
import dev.trivet.local.CommandRun;
import dev.trivet.local.TestDistribution;
import dev.trivet.proto.api.CreateVolumeRequest;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code trivet volume files}. */
@Tag("system")
@Timeout(180)
final class FileCommandsIT {
  @TempDir static Path data;
  private static TestNode node;

  @TempDir private Path local;
  private String volume;

  @BeforeEach
  void createVolume() {
    volume = node.newVolume(CreateVolumeRequest.newBuilder().setQuotaBytes(4 << 20));
  }

  @BeforeAll
  static void start() {
    node = new TestNode(data);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void aTreeIsCopiedInAndOutWhileTheVolumeIsInUse() throws IOException {
    Path site = Files.createDirectories(local.resolve("site/empty")).resolveSibling("");
    byte[] bytes = new byte[700_000];
    new Random(1).nextBytes(bytes);
    Files.setAttribute(Files.write(site.resolve("large"), bytes), "unix:mode", 0751);
    Files.setLastModifiedTime(site.resolve("large"), FileTime.fromMillis(86_400_000));
    Path odd = Files.writeString(Path.of(URI.create(site.toUri() + "caf%E9%0A")), "odd");
    Files.createSymbolicLink(site.resolve("link"), site.relativize(odd));

    assertThat(succeed("cp -r LOCAL/site VOLUME:/srv/www"))
        .isEqualTo("copied 5 entries with 700003 bytes\n");
    try (FileSystem _ = node.open(volume)) {
      assertThat(succeed("ls -r VOLUME").lines())
          .hasSize(7)
          .anyMatch(line ->
              line.matches("file +0751 +0:0 +684 KiB +1970-01-02T00:00:00Z +/srv/www/large"));
      succeed("cp -r VOLUME:srv/www/. LOCAL/back/");
      assertThat(fail("rm VOLUME:/srv/www/large", ErrorCode.VOLUME_IN_USE))
          .contains("trivet swarm restore");
    }

    assertThat(FileProgram.tree(local.resolve("back"))).isEqualTo(FileProgram.tree(site));
    assertThat(local.resolve("back/link")).isSymbolicLink().hasContent("odd");
    assertThat(succeed("rm -rf VOLUME:/srv VOLUME:/missing -o value")).isEqualTo("6\n");
    assertThat(succeed("ls VOLUME -o value")).isEmpty();
  }

  @Test
  void aReplacedFileKeepsItsOwnerAndSurvivesAFailedCopy() throws IOException {
    try (FileSystem files =
        TrivetFileSystems.open(node.client, volume, Map.of("uid", 70, "umask", 077))) {
      Files.writeString(files.getPath("file"), "old");
    }
    Files.write(local.resolve("large"), new byte[5 << 20]);
    Files.writeString(local.resolve("file"), "newer");

    assertThat(fail("cp LOCAL/large VOLUME:file", ErrorCode.QUOTA_EXCEEDED)).contains("/file: ");
    succeed("cp --same-owner VOLUME:file VOLUME:kept");
    succeed("cp LOCAL/file VOLUME:");

    assertThat(succeed("ls VOLUME"))
        .matches("TYPE.*\nfile +0600 +70:0 +5 .*/file\nfile +0600 +70:0 +3 .*/kept\n");
  }

  @Test
  void aCopyThatLeavesOutAPipeFailsAfterCopyingTheRest() throws Exception {
    Path tree = Files.createDirectory(local.resolve("tree"));
    Files.writeString(tree.resolve("file"), "content");
    assertThat(new ProcessBuilder("mkfifo", tree + "/pipe").start().waitFor()).isZero();

    assertThat(fail("cp -r LOCAL/tree VOLUME:copy", ErrorCode.CHECK_FAILED)).contains("1 entry");

    succeed("cp VOLUME:copy/file LOCAL/back");
    assertThat(local.resolve("back")).hasContent("content");
  }

  @Test
  void linkTargetsKeepTheirSlashes() throws Exception {
    Path tree = Files.createDirectories(local.resolve("tree/sub")).resolveSibling("");
    List<String> targets = List.of("sub/", "sub", ".//sub/.", "/", "/tmp/", "a+b%20", "tmp");
    for (int i = 0; i < targets.size(); i++) {
      new ProcessBuilder("ln", "-s", targets.get(i), tree + "/" + i).start().waitFor();
    }

    succeed("cp -r LOCAL/tree VOLUME:one");
    succeed("cp -r VOLUME:one VOLUME:two");
    succeed("cp -r VOLUME:two LOCAL/back");

    assertThat(succeed("ls VOLUME:two")).contains("/two/0 -> sub/\n");
    for (int i = 0; i < targets.size(); i++) {
      assertThat(Files.readSymbolicLink(local.resolve("back/" + i))).hasToString(targets.get(i));
    }
  }

  @Test
  void everyListedNameCanBeTyped() throws IOException {
    try (FileSystem files = node.open(volume)) {
      Files.writeString(files.getPath("caf\ud83d\udca1\udce9\n"), "bytes");
      Files.writeString(files.getPath("\udcff"), "shadowed");
      Files.writeString(files.getPath("\\xFF"), "literal");
    }

    assertThat(succeed("ls VOLUME")).contains("/caf\ud83d\udca1\\xE9\\x0A\n").doesNotContain("?");
    succeed("cp VOLUME:caf\ud83d\udca1\\xE9\\x0A LOCAL/bytes");
    succeed("cp VOLUME:\\xFF LOCAL/literal");
    succeed("rm VOLUME:caf\ud83d\udca1\\xe9\\x0a VOLUME:\\xFF");

    assertThat(local.resolve("bytes")).hasContent("bytes");
    assertThat(local.resolve("literal")).hasContent("literal");
    assertThat(succeed("ls VOLUME -o value")).isEqualTo("/\\xFF\n");
  }

  @Test
  @Tag("long")
  void aReaderThatStopsEarlyEndsCatWithoutAMessage() throws Exception {
    TestDistribution.install(local);
    Files.write(local.resolve("large"), new byte[1 << 20]);
    succeed("cp LOCAL/large VOLUME:");
    String script =
        "./trivet volume files cat $0:large --endpoints $1 | head -c1 >/dev/null; echo $PIPESTATUS";

    Process shell =
        new ProcessBuilder("bash", "-c", script, volume, node.cluster.endpoint())
            .directory(local.toFile())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(shell.getInputStream().readAllBytes(), UTF_8)).isEqualTo("141\n");
  }

  @Test
  void linksInsideATreeAreNeverFollowed() throws IOException {
    try (FileSystem files = node.open(volume)) {
      Files.writeString(Files.createDirectories(files.getPath("tree/sub")).resolve("file"), "text");
      Files.createSymbolicLink(files.getPath("link"), files.getPath("tree"));
    }
    Path outside = Files.createDirectory(local.resolve("outside"));
    Files.createSymbolicLink(Files.createDirectory(local.resolve("tree")).resolve("sub"), outside);

    assertThat(fail("cp -r VOLUME:tree LOCAL", ErrorCode.CHECK_FAILED))
        .contains("failed /tree/sub: ");
    succeed("rm -r VOLUME:link/");

    assertThat(outside).isEmptyDirectory();
    assertThat(succeed("ls VOLUME/tree/sub -o value")).isEqualTo("/tree/sub/file\n");
  }

  @Test
  void mistakesHaveTheirErrorCodeAndChangeNothing() throws IOException {
    Files.writeString(local.resolve("file"), "text");
    succeed("cp LOCAL/file VOLUME:dir/");

    fail("ls nobody", ErrorCode.VOLUME_NOT_FOUND);
    fail("ls VOLUME@never", ErrorCode.SNAPSHOT_NOT_FOUND);
    fail("ls VOLUME:missing", ErrorCode.NO_ENTRY);
    fail("cp LOCAL/missing VOLUME:new/", ErrorCode.NO_ENTRY);
    fail("cp LOCAL VOLUME:", ErrorCode.IS_A_DIRECTORY);
    fail("cp LOCAL/file LOCAL/other", ErrorCode.INVALID_ARGUMENT);
    fail("cp LOCAL/file VOLUME:dir/file VOLUME:", ErrorCode.INVALID_ARGUMENT);
    fail("cp LOCAL/file VOLUME@now:", ErrorCode.INVALID_ARGUMENT);
    fail("rm VOLUME:dir", ErrorCode.DIRECTORY_NOT_EMPTY);
    fail("rm -r VOLUME:", ErrorCode.INVALID_ARGUMENT);
    fail("rm -r VOLUME:dir/..", ErrorCode.INVALID_ARGUMENT);

    assertThat(succeed("ls -r VOLUME -o value")).isEqualTo("/dir\n/dir/file\n");
  }

  @Test
  @Tag("long")
  void theManualsCommandsWork() throws Exception {
    TestDistribution.install(local);
    Files.writeString(
        Files.createDirectory(local.resolve("site")).resolve("index.html"), "<p>home");
    String script =
        Pattern.compile("(?s)```sh\\n(.*?)```")
            .matcher(Files.readString(Path.of("../docs/how-to/volume-files.md")))
            .results()
            .map(block -> block.group(1))
            .collect(Collectors.joining());
    ProcessBuilder shell =
        new ProcessBuilder("bash", "-ec", "PATH=$PWD:$PATH\n" + script)
            .directory(local.toFile())
            .redirectErrorStream(true);
    shell.environment().put("TRIVET_ENDPOINTS", node.cluster.endpoint());

    Process process = shell.start();
    String printed = new String(process.getInputStream().readAllBytes(), UTF_8);

    assertThat(process.waitFor()).as(printed).isZero();
    assertThat(printed).contains("debug: false\n");
    assertThat(local.resolve("www-copy/index.html")).hasContent("<p>home");
    assertThat(succeed("ls data:/www -o value")).isEqualTo("/www/index.html\n");
  }

  private String succeed(String command) {
    CommandRun ran = run(command);
    assertThat(ran.code()).as("%s: %s", command, ran.err()).isZero();
    return ran.out();
  }

  private String fail(String command, ErrorCode code) {
    CommandRun ran = run(command + " -o json");
    assertThat(ran.err()).as(command).contains("\"error\":\"" + code + "\"");
    assertThat(ran.code()).isEqualTo(code.exitCode());
    return ran.err();
  }

  private CommandRun run(String command) {
    return CommandRun.of(
        Stream.of(
                ("volume files " + command + " --endpoints " + node.cluster.endpoint()).split(" "))
            .map(word -> word.replace("VOLUME", volume).replace("LOCAL", local.toString()))
            .toArray(String[]::new));
  }
}
