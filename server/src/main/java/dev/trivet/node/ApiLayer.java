package dev.trivet.node;

import dev.trivet.api.ClientApi;
import dev.trivet.api.frames.FrameHandler;
import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.PortServices;
import dev.trivet.api.port.limits.HandshakeGate;
import dev.trivet.api.s3.S3Options;
import dev.trivet.api.s3.S3Port;
import dev.trivet.api.scrub.ScrubService;
import dev.trivet.api.volumes.JournalAppends;
import dev.trivet.frames.Frames;
import dev.trivet.replicate.server.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.UnaryOperator;

/** The services for clients, and their ports. */
public final class ApiLayer {
  private final NodeContext node;
  private final NodeOptions options;
  private final PeerLayer below;
  private final ClientApi api;

  private ApiLayer(NodeContext node, NodeOptions options, PeerLayer below, ClientApi api) {
    this.node = node;
    this.options = options;
    this.below = below;
    this.api = api;
  }

  /**
   * Creates the services and starts their duties, but opens no port.
   *
   * @param watchIdle how long a watcher must be idle before it gets a progress notification
   * @param aroundAppends wraps the handler of journal appends
   */
  public static ApiLayer open(
      NodeContext node,
      NodeOptions options,
      PeerLayer below,
      Duration watchIdle,
      UnaryOperator<FrameHandler> aroundAppends) {
    ClientApi api =
        node.own(
            ClientApi.open(
                layers(node, options, below),
                below.replication().locks(),
                node.runner(),
                watchIdle));
    DataLayer data = below.data();
    api.frames()
        .register(
            Frames.JOURNAL_APPEND,
            aroundAppends.apply(new JournalAppends(data.journals().service())));
    api.monitoring()
        .add(
            new NodeMetrics(
                below.replication().replica(),
                below.storage().fetcher(),
                data.scrub(),
                options.tls()));
    api.monitoring().add(data.journals()::addMetrics);
    api.monitoring().add(node.runner()::addMetrics);
    api.monitoring().limitNames(options.metricNameLimit());
    api.monitoring()
        .diagnoseWith(
            () -> DataParts.measure(options.data()).putAllSettings(NodeSettings.of(options)));
    return new ApiLayer(node, options, below, api);
  }

  private static ClientApi.Layers layers(NodeContext node, NodeOptions options, PeerLayer below) {
    StorageLayer storage = below.storage();
    ReplicationLayer replication = below.replication();
    Replica replica = replication.replica();
    return new ClientApi.Layers(
        replica,
        replica,
        storage.store(),
        storage.state()::access,
        storage.state()::isFull,
        replica::featureLevel,
        replication.events(),
        replication.hub(),
        replication.lessor(),
        below.data().extents(),
        storage.channels(),
        below.report(),
        below.recent(),
        node.identity().clusterId(),
        node.self(),
        options.tls().schemes(),
        options.s3() == null ? 0 : options.s3().port(),
        options.limits(),
        options.space().quotaBytes(),
        options.tokens(),
        options.accessKeySecret(),
        replica.clock(),
        InstantSource.system());
  }

  public ClientApi api() {
    return api;
  }

  /**
   * Opens the client port, and the S3 port if the options have one. Returns what the first serves.
   */
  public PortServices serve() throws IOException {
    StorageLayer storage = below.storage();
    ScrubService scrubs =
        new ScrubService(
            below.data().scrub(),
            storage.channels(),
            storage.placement()::absentHolders,
            storage.placement()::isReplaced,
            api::isCallerRestricted);
    PortServices served =
        api.console()
            .addTo(api.served().with(scrubs).with("/ca.pem", _ -> options.tls().authorityPage()))
            .to(options.origins());
    HandshakeGate gate =
        new HandshakeGate(new CatchUpProbe(below.replication().replica())::isBehind);
    node.own(
            new ClientPort(
                options.bind(options.addresses().client()), options.tls().client(), served))
        .start(gate);
    S3Options s3 = options.s3();
    if (s3 != null) {
      Path spool = node.directory().resolve(DataParts.SPOOL);
      node.own(
              new S3Port(
                  api.objects(),
                  api.accessKeys(),
                  s3.domains(),
                  options.tls().client(),
                  spool,
                  api.monitoring()))
          .start(options.bind(s3.address()), gate);
    }
    return served;
  }
}
