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

/**
 * A node with TLS and authentication, and a home with the files that the swarm installer writes.
 */
final class Installation implements AutoCloseable {
  private final Path home;
  private final LocalCluster cluster;
  private final NodeProcess node;

  Installation(Path home) throws IOException {
    this.home = home;
    this.cluster =
        LocalCluster.at(
                Files.createDirectories(home.resolve("cluster")),
                1,
                List.of("-XX:TieredStopAtLevel=1"))
            .withS3();
    this.node = cluster.nodes().getFirst();
  }

  void start() throws Exception {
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
        "until curl -sf --cacert .config/trivet/ca.pem https://10.0.0.1:2379/readyz; do sleep 0.2; done");
  }

  void writeS3Variables() throws IOException, InterruptedException {
    run(
        """
        cd .config/trivet
        trivet user add s3 --new-password-file password
        trivet user grant-role s3 bucket-creator
        trivet access-key create s3 | sed 's/^/export /' >s3.env
        """);
  }

  /** Returns the standard output of a script, which stops at the first command that fails. */
  String run(String printed) throws IOException, InterruptedException {
    String script =
        printed
            .replace("10.0.0.1:2379", node.endpoint())
            .replace("10.0.0.1:9000", node.s3Endpoint());
    assertThat(script).as("addresses outside the test").doesNotContain("10.0.0.", "example.com");
    assertThat(script).as("commands for a swarm").doesNotContain("docker ", "trivet swarm ");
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
                home.resolve("bin") + ":/usr/local/bin:" + System.getenv("PATH"),
                "JAVA_HOME",
                System.getProperty("java.home"),
                "TRIVET_TIMEOUT",
                "120",
                "AWS_EC2_METADATA_DISABLED",
                "true"));
    Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    try {
      process.getOutputStream().close();
      assertThat(process.waitFor(4, TimeUnit.MINUTES) && process.exitValue() == 0)
          .as("succeeded:%n%s%s", Files.readString(out), Files.readString(err))
          .isTrue();
      return Files.readString(out);
    } finally {
      process.descendants().forEach(ProcessHandle::destroy);
      process.destroyForcibly();
    }
  }

  @Override
  public void close() {
    cluster.close();
  }
}
