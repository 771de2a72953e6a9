package dev.trivet.nio;

import dev.trivet.client.TrivetClient;
import dev.trivet.local.TestClients;
import dev.trivet.node.InProcessCluster;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.log.Sharing;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.List;

/** A node in this process, with a client. */
final class TestNode implements AutoCloseable {
  final InProcessCluster cluster;
  final TrivetClient client;
  private int volumes;

  TestNode(Path directory) {
    cluster = new InProcessCluster(directory, 1);
    cluster.awaitStart("n1");
    client = TestClients.connect(List.of(cluster.endpoint()));
  }

  String newVolume() {
    return newVolume(CreateVolumeRequest.newBuilder());
  }

  String newVolume(CreateVolumeRequest.Builder request) {
    return client.volumes().create(request.setName("volume-" + ++volumes).build()).getName();
  }

  String newSharedVolume(Sharing sharing) {
    return newVolume(CreateVolumeRequest.newBuilder().setShared(true).setSharing(sharing));
  }

  FileSystem open(String volume) throws IOException {
    return TrivetFileSystems.open(client, volume);
  }

  @Override
  public void close() {
    client.close();
    cluster.close();
  }
}
