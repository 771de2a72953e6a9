package dev.trivet.tree;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.client.TrivetClient;
import dev.trivet.local.CommandRun;
import dev.trivet.local.TestClients;
import dev.trivet.node.InProcessCluster;
import dev.trivet.state.cluster.FeatureLevel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.awaitility.Awaitility;

/** A cluster of one node in this process, whose volumes hold given trees. */
final class TreeNode implements AutoCloseable {
  final TrivetClient client;
  final String endpoint;
  private final InProcessCluster cluster;

  TreeNode(Path directory) {
    cluster = new InProcessCluster(directory, 1);
    cluster.awaitStart("n1");
    endpoint = cluster.endpoint();
    client = TestClients.connect(List.of(endpoint));
    Awaitility.await()
        .until(() -> client.cluster().status().getFeatureLevel() == FeatureLevel.HIGHEST);
  }

  void stopFor(Duration outage) throws ExecutionException, InterruptedException {
    cluster.stop("n1");
    Thread.sleep(outage);
    cluster.start("n1");
    cluster.awaitStart("n1");
  }

  /** Fills a new volume. */
  void fill(String volume, TreeSource files) throws IOException {
    var _ = client.volumes().create(volume, 0, false);
    try (files;
        FileSession session = FileSession.open(client, volume, "test");
        VolumeWriter target = new VolumeWriter(session)) {
      var _ = TreeCopy.run(files, target);
    }
  }

  /** The output of a command that must succeed. Spaces separate its words. */
  String run(String command) {
    CommandRun ran = CommandRun.of((command + " --timeout 60 --endpoints " + endpoint).split(" "));
    assertThat(ran.code()).as("%s: %s", command, ran.err()).isZero();
    return ran.out().strip();
  }

  @Override
  public void close() {
    client.close();
    cluster.close();
  }
}
