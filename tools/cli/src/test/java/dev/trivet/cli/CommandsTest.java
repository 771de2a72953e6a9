package dev.trivet.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.SmallNode;
import dev.trivet.errors.ErrorCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Command output without a cluster: against a closed port, or a node that serves only keys. */
@Tag("slow")
final class CommandsTest {
  private final CommandUse use = new CommandUse();

  @TempDir private Path folder;
  private SmallNode node;

  @BeforeEach
  void start() throws IOException {
    node = SmallNode.start();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void aFailureToPrintIsAnError() {
    assertThat(use.runUnread("version", "--help")).isEqualTo(ErrorCode.LOCAL_IO.exitCode());
    assertThat(use.runUnread("version", "-o", "value")).isEqualTo(ErrorCode.LOCAL_IO.exitCode());
    assertThat(use.runUnread("version", "-o", "yaml")).isEqualTo(ErrorCode.LOCAL_IO.exitCode());

    assertThat(use.errors().getFirst()).startsWith("cannot write to standard output: ");
    assertThat(use.errors().getLast()).startsWith("{\"error\":\"LOCAL_IO\"");
  }

  @Test
  void aFailedReadNamesItsFile() {
    // A directory can be opened, so the error comes from the first read.
    String path = folder.toString();

    assertThat(use.run("snapshot", "verify", path)).isEqualTo(ErrorCode.LOCAL_IO.exitCode());
    assertThat(
            use.run(
                "blob",
                "presign",
                "bucket/key",
                "--s3-endpoint=http://127.0.0.1:9000",
                "--secret-key-file",
                path))
        .isEqualTo(2);

    assertThat(use.errors())
        .filteredOn(line -> !line.startsWith("next: "))
        .hasSize(2)
        .allSatisfy(line -> assertThat(line).containsOnlyOnce(path + ": "));
  }

  @Test
  void aWrongUseAndAWrongSettingAreOneObjectForPrograms() throws IOException {
    Map<String, String> json = Map.of("TRIVET_OUTPUT", "json");
    Map<String, String> wrong = Map.of("TRIVET_OUTPUT", "yaml", "TRIVET_NOTHING", "1");
    Path file = Files.writeString(folder.resolve("trivet.properties"), "output = json");

    assertThat(use.run("put", "k", "-o", "json")).isEqualTo(2);
    assertThat(use.run("put", "k", "--output=YAML")).isEqualTo(2);
    assertThat(use.run("put", "k", "--config", file.toString())).isEqualTo(2);
    assertThat(use.run(json, "nothing")).isEqualTo(2);
    assertThat(use.run(wrong, "version")).isEqualTo(2);
    assertThat(use.run(Map.of("TRIVET_NOTHING", "1"), "version", "-ojson")).isEqualTo(2);

    assertThat(use.errors())
        .hasSize(6)
        .allMatch(line -> line.startsWith("{\"error\":\"INVALID_ARGUMENT\",\"message\":"))
        .allMatch(line -> line.endsWith(",\"exit_code\":2}"))
        .first()
        .asString()
        .contains("trivet put --help");
  }

  @Test
  void aFormInTheArgumentsGoesBeforeOneThatIsSet() {
    assertThat(use.run(Map.of("TRIVET_OUTPUT", "json"), "put", "k", "-o", "value")).isEqualTo(2);

    assertThat(use.errors()).last().asString().isEqualTo("next: see 'trivet put --help'");
  }

  @Test
  void aCopyNeedsExactlyOneBlob() {
    assertThat(use.run("blob", "cp", "a", "b")).isEqualTo(2);
    assertThat(use.run("blob", "cp", "trivet:a/b", "trivet:c/d")).isEqualTo(2);

    assertThat(use.errors())
        .contains(
            "exactly one of SRC and DST must start with 'trivet:', got 'a' and 'b'",
            "exactly one of SRC and DST must start with 'trivet:', got 'trivet:a/b' and 'trivet:c/d'");
  }

  @Test
  void aBlobWithoutAKeyIsRejected() {
    assertThat(use.run("blob", "rm", "photos")).isEqualTo(2);

    assertThat(use.errors()).contains("'photos' has no key; expected BUCKET/KEY");
  }

  @Test
  void standardInputNeedsAName() {
    assertThat(use.run("blob", "cp", "-", "trivet:photos/")).isEqualTo(2);

    assertThat(use.errors().getFirst()).contains("standard input has no name");
  }

  @Test
  void aSourceThatIsNotAFileIsNamed() {
    String missing = folder.resolve("missing").toString();

    assertThat(use.run("blob", "cp", missing, "trivet:photos/x")).isEqualTo(3);

    assertThat(use.errors()).contains("'" + missing + "' is not a file");
  }

  @Test
  void aDownloadThatFailedLeavesNoFileBehind() throws IOException {
    Path target = folder.resolve("photo");

    int code =
        use.run("blob", "cp", "trivet:b/k", target.toString(), "--endpoints", node.endpoint());

    assertThat(code).isEqualTo(1);
    try (var files = Files.list(folder)) {
      assertThat(files).isEmpty();
    }
  }

  @Test
  void anInvalidQuotaIsRejected() {
    assertThat(use.run("volume", "create", "v", "--quota", "1x")).isEqualTo(2);

    assertThat(use.errors().getFirst()).contains("'1x'");
  }

  @Test
  void aNegativeWaitIsRejectedWithTheAllowedRange() {
    assertThat(use.run("cluster", "status", "--wait-whole", "-1")).isEqualTo(2);

    assertThat(use.errors()).contains("--wait-healthy is -1 s; it must be at least 0");
  }

  @Test
  void aClusterThatDidNotBecomeHealthyIsAFailedCheck() throws IOException {
    int code =
        use.run(
            "cluster",
            "status",
            "--wait-whole",
            "1",
            "--timeout",
            "1",
            "--endpoints",
            deadEndpoint());

    assertThat(code).isEqualTo(7);
    assertThat(use.errors().getFirst()).startsWith("the cluster is not healthy after 1 s: ");
  }

  @Test
  void aClusterThatDoesNotRespondIsUnreachable() throws IOException {
    assertThat(use.run("cluster", "status", "--endpoints", deadEndpoint())).isEqualTo(4);
  }

  @Test
  void creatingAVolumeForAMountAtAClosedPortIsNotApplied() throws IOException {
    int code =
        use.run(
            "mount",
            "--create",
            "v",
            folder.toString(),
            "--timeout",
            "1",
            "--endpoints",
            deadEndpoint());

    assertThat(code).isEqualTo(4);
  }

  @Test
  void theDoctorReportsEachCheckAndFailsForAnUnresponsiveNode() throws IOException {
    int code = use.run("doctor", "--folder", folder.toString(), "--endpoints", node.endpoint());

    assertThat(code).isEqualTo(7);
    assertThat(use.out())
        .contains("java: version ")
        .contains("/dev/fuse")
        .contains("fsync of 4 KiB takes ")
        .contains("fail  node " + node.endpoint())
        .contains("next: see docs/reference/limits.md");
    assertThat(use.errors().getFirst()).contains("1 of 4 checks failed");
  }

  @Test
  void theDoctorFailsForADirectoryThatCannotBeMeasured() throws IOException {
    use.run(
        "doctor", "--folder", folder.resolve("none").toString(), "--endpoints", node.endpoint());

    assertThat(use.errors().getFirst()).contains("2 of 4 checks failed");
  }

  private static String deadEndpoint() throws IOException {
    try (ServerSocket closed = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + closed.getLocalPort();
    }
  }
}
