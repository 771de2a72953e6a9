package dev.trivet.console;

import static org.awaitility.Awaitility.await;

import dev.trivet.client.ClusterHealth;
import dev.trivet.client.TrivetClient;
import dev.trivet.foreign.TestCertificates;
import dev.trivet.local.CommandRun;
import dev.trivet.node.InProcessCluster;
import dev.trivet.node.NodeTls;
import dev.trivet.node.SpaceLimits;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** Nodes in this process, with TLS and authentication. Clients talk to n1. */
final class SecureCluster implements AutoCloseable {
  /** Of every user that {@link SecureConsole#addUser} adds. */
  static final String PASSWORD = "pass word";

  private final Path directory;
  private final TestCertificates certificates;
  private final InProcessCluster nodes;
  private SpaceLimits space = SpaceLimits.DEFAULT;

  /** Does not wait for the nodes. */
  SecureCluster(Path directory, int size) throws Exception {
    this.directory = directory;
    certificates = new TestCertificates(directory, "ca").sign("node");
    TlsFiles files = new TlsFiles(certificates.certificate("node"), certificates.key("node"), null);
    nodes =
        new InProcessCluster(
            directory,
            size,
            options ->
                options
                    .with(new NodeTls(Certificates.read(files, InstantSource.system()), null))
                    .with(space));
  }

  /** Waits for the nodes, and returns a client of the user root. */
  TrivetClient enableAuthentication() {
    nodes.awaitStart("n1");
    try (TrivetClient anonymous = client().connect()) {
      await()
          .atMost(Duration.ofMinutes(2))
          .ignoreExceptions()
          .until(() -> ClusterHealth.problems(anonymous.cluster().status(), 1).isEmpty());
      SecureConsole.addUser(anonymous, "root");
      anonymous.access().grantRole("root", "root");
      anonymous.access().enable();
    }
    return client().user("root", PASSWORD).connect();
  }

  String endpoint() {
    return nodes.endpoint();
  }

  Path dataDirectory(String name) {
    return directory.resolve(name);
  }

  /** Runs a command as root. */
  CommandRun run(String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(
        List.of(
            "--endpoints=" + endpoint(),
            "--cacert=" + certificates.authority(),
            "--user=root:" + PASSWORD,
            "--timeout=60"));
    return CommandRun.of(all.toArray(String[]::new));
  }

  /** Returns at once. */
  void start(String name, SpaceLimits space) {
    this.space = space;
    nodes.start(name);
  }

  void stop(String name) throws ExecutionException, InterruptedException {
    nodes.stop(name);
  }

  private TrivetClient.Builder client() {
    return TrivetClient.builder(List.of(endpoint()))
        .trust(certificates.authority())
        .deadline(Duration.ofMinutes(1));
  }

  @Override
  public void close() {
    nodes.close();
  }
}
