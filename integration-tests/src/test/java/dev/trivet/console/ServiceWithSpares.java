package dev.trivet.console;

import dev.trivet.client.TrivetClient;
import dev.trivet.client.internal.session.SessionGrant;
import dev.trivet.docker.http.Json;
import dev.trivet.proto.api.CreateVolumeRequest;
import dev.trivet.proto.services.ServicesGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** Makes a cluster know a healthy service with spares, as a swarm's agents and drivers would. */
public final class ServiceWithSpares {
  private static final String VOLUME = "spared";

  private ServiceWithSpares() {}

  /** host1 holds the volume for an hour, and the other two servers wait for it. */
  public static void report(TrivetClient client, Path directory) throws IOException {
    var _ =
        client
            .volumes()
            .create(CreateVolumeRequest.newBuilder().setName(VOLUME).setSpares(true).build());
    var _ =
        SessionGrant.open(
            client.channel(),
            SessionGrant.request(VOLUME, "host1, volume plugin", Duration.ofHours(1)).build(),
            Duration.ofMinutes(1),
            System::nanoTime);
    try (FakeSwarm swarm = new FakeSwarm(directory.resolve("docker.sock"))) {
      Json spec = swarm.deploy("web", FakeSwarm.volume(VOLUME, "trivet"));
      spec.child("Mode", "Replicated").put("Replicas", 3);
      spec.child("TaskTemplate", "Placement").put("MaxReplicas", 1);
      for (int server : FakeSwarm.SERVERS) {
        var report = swarm.survey(server).toBuilder();
        if (server != 1) {
          report.addAwaitedVolumes(VOLUME);
        }
        var _ = ServicesGrpc.newBlockingStub(client.channel()).report(report.build());
      }
    }
  }
}
