package dev.trivet.manual;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.local.LocalCluster;
import dev.trivet.local.NodeProcess;
import dev.trivet.local.TestDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the how-to pages against a node with TLS and authentication, with the client
 * files that the swarm installer writes. Only the node's address is replaced.
 */
@Tag("long")
@Timeout(600)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class HowToIT {
  private static final Pattern BLOCK = Pattern.compile("(?s)```(\\w*)\\n(.*?)```");

  private final Path home;
  private final LocalCluster cluster;
  private final NodeProcess node;

  HowToIT(@TempDir Path home) throws IOException {
    this.home = home;
    this.cluster =
        LocalCluster.at(
                Files.createDirectory(home.resolve("cluster")),
                1,
                List.of("-XX:TieredStopAtLevel=1"))
            .withS3();
    this.node = cluster.nodes().getFirst();
  }

  @BeforeAll
  @Timeout(600)
  void install() throws Exception {
    var _ = ForeignProgram.CURL.require();
    TestDistribution.install(home.resolve("bin"));
    Path settings = Files.createDirectories(home.resolve(".config/trivet"));
    TestCertificates ca = new TestCertificates(settings, "ca").sign("node");
    Path password = Files.writeString(settings.resolve("password"), "the-password-of-root\n");
    Files.writeString(
        settings.resolve("trivet.properties"),
        "endpoints = %s\ncacert = %s\nuser = root\npassword-file = %s\n"
            .formatted(node.endpoint(), ca.authority(), password));
    cluster.start(
        node,
        List.of(),
        List.of(
            "--cert=" + ca.certificate("node"),
            "--key=" + ca.key("node"),
            "--root-password-file=" + password));
    run(
        """
        cd .config/trivet
        until curl -sf --cacert ca.pem https://10.0.0.1:2379/readyz; do sleep 1; done
        trivet user add s3 --new-password-file password
        trivet access-key create s3 | sed -n 's/^AWS_/export &/p' >s3.env
        echo "export AWS_ENDPOINT_URL=https://10.0.0.1:9000 AWS_CA_BUNDLE=$PWD/ca.pem" >>s3.env
        """);
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void aBucketIsFilledSharedAndGivenToANewUser() throws Exception {
    var _ = ForeignProgram.AWS.require();
    Files.writeString(home.resolve("cat.jpg"), "a cat");
    Files.writeString(home.resolve("dog.jpg"), "a dog");
    Files.writeString(
        home.resolve("policy.json"), blocks("s3.md", "Share a bucket", "json").getFirst());

    run(commands("s3.md", "Store a first object", "Share a bucket"));
    run("trivet volume create data");
    run(commands("access-control.md", "Add a user", "Owners", "Roles"));

    assertThat(run(commands("s3.md", "Create an access key"))).contains("AWS_SECRET_ACCESS_KEY=");
    assertThat(run("trivet blob cat photos/dog.jpg --user app --password-file app.password"))
        .isEqualTo("a dog");
  }

  @Test
  void aSnapshotIsReadClonedAndRolledBackTo() throws Exception {
    run(
        "echo on >config; tar -c ./config | trivet volume import db -; rm config; trivet volume create db-wal");

    run(commands("snapshots.md", "Take a snapshot", "Clone a volume", "Roll back"));
    run(blocks("snapshots.md", "Get a file back", "sh").getLast());

    assertThat(home.resolve("config")).hasContent("on");
    assertThat(run("trivet volume snapshot ls db -o value"))
        .contains("db@before-upgrade", "db@before-rollback-")
        .doesNotContain("db@nightly");
  }

  @Test
  void theDiagnosticCommandsReachTheNode() throws Exception {
    run("trivet volume inspect missing || true");

    assertThat(run(commands("troubleshooting.md", "Requests fail", "Data is damaged")))
        .contains("grpc_server_handled_total{");
  }

  private static String commands(String page, String... headings) throws IOException {
    StringBuilder script = new StringBuilder();
    for (String heading : headings) {
      blocks(page, heading, "sh").forEach(script::append);
    }
    return script.toString();
  }

  private static List<String> blocks(String page, String heading, String language)
      throws IOException {
    Matcher section =
        Pattern.compile("(?s)\n## " + Pattern.quote(heading) + "\n(.*?)(?=\n##|\\z)")
            .matcher(Files.readString(Path.of("../docs/how-to", page)));
    assertThat(section.find()).as("%s has the section '%s'", page, heading).isTrue();
    List<String> blocks =
        BLOCK
            .matcher(section.group(1))
            .results()
            .filter(block -> block.group(1).equals(language))
            .map(block -> block.group(2))
            .toList();
    assertThat(blocks).as("the %s blocks of '%s'", language, heading).isNotEmpty();
    return blocks;
  }

  /** Returns the standard output of a script, which stops at the first command that fails. */
  private String run(String printed) throws IOException, InterruptedException {
    String script =
        printed
            .replace("10.0.0.1:2379", node.endpoint())
            .replace("10.0.0.1:9000", node.s3Endpoint());
    assertThat(script).as("addresses other than the test's node").doesNotContain("10.0.0.");
    Path out = Files.createTempFile(home, "out", ".txt");
    Path err = Files.createTempFile(home, "err", ".txt");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-exo", "pipefail", "-c", script).directory(home.toFile());
    builder.environment().clear();
    builder
        .environment()
        .putAll(
            Map.of(
                "HOME",
                home.toString(),
                "XDG_CONFIG_HOME",
                home.resolve(".config").toString(),
                "PATH",
                home.resolve("bin") + ":" + System.getenv("PATH"),
                "JAVA_HOME",
                System.getProperty("java.home"),
                "TRIVET_TIMEOUT",
                "120",
                "AWS_EC2_METADATA_DISABLED",
                "true"));
    Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    try {
      assertThat(process.waitFor(4, TimeUnit.MINUTES) && process.exitValue() == 0)
          .as("succeeded:%n%s%s", Files.readString(out), Files.readString(err))
          .isTrue();
      return Files.readString(out);
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroyForcibly();
    }
  }
}
