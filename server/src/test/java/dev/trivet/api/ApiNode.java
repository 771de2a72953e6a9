package dev.trivet.api;

import com.google.protobuf.ByteString;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Authentication;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.api.edge.RequestLimits;
import dev.trivet.api.port.PortServices;
import dev.trivet.api.port.http.CrossOrigin;
import dev.trivet.api.s3.S3Port;
import dev.trivet.duties.DutyRunner;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentService;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.extents.LocalExtents;
import dev.trivet.lessor.Lessor;
import dev.trivet.node.ApiLayer;
import dev.trivet.node.DataLayer;
import dev.trivet.node.KeyRetention;
import dev.trivet.node.NodeContext;
import dev.trivet.node.NodeOptions;
import dev.trivet.node.NodeTls;
import dev.trivet.node.PeerLayer;
import dev.trivet.node.ReplicationLayer;
import dev.trivet.node.SpaceLimits;
import dev.trivet.node.StorageLayer;
import dev.trivet.node.bootstrap.Identity;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerTrust;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.replicate.RaftCallGuard;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.server.Replica;
import dev.trivet.state.StateMachine;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.watch.WatchHub;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/** One node of the test cluster: the layers of a real node, without the duties of its upkeep. */
public final class ApiNode implements AutoCloseable {
  static final String CLUSTER = "00000000000000c1";

  /** The interval of progress notifications. */
  private static final Duration WATCH_IDLE = Duration.ofMillis(200);

  public static final long DISK_BYTES = 1L << 40;

  /** What this node takes for the free space of its disk. It has no reserve. */
  public final AtomicLong freeBytes = new AtomicLong(DISK_BYTES);

  public final Member self;
  public final Replica replica;
  public final Store store;
  public final StateMachine state;
  public final AuthInterceptor guard;
  public final ManagedChannel channel;
  public final ExtentStorage extents;
  public final WatchHub hub;
  public final Lessor lessor;
  final ConcurrentLinkedQueue<Throwable> fatal = new ConcurrentLinkedQueue<>();
  public final LocalExtents local;
  public final ExtentService extentService;
  private final NodeContext node;
  private final ClientApi api;

  ApiNode(
      Path directory,
      Member self,
      List<Member> voters,
      TokenKind tokens,
      int featureLevel,
      Duration electionTimeout)
      throws IOException {
    this.self = self;
    Identity identity = new Identity(self, CLUSTER, voters, true, featureLevel);
    NodeOptions options = options(directory, self, tokens);
    DutyRunner runner = new DutyRunner(fatal::add);
    node = new NodeContext(directory, identity, PeerTrust.NONE, runner, fatal::add);
    DiskSpace disk = new DiskSpace(() -> new DiskSpace.Usage(DISK_BYTES, freeBytes.get(), 0));
    StorageLayer storage = StorageLayer.open(node, StoreOptions.DEFAULT, disk);
    ReplicaConfig config =
        new ReplicaConfig(
            directory,
            self,
            CLUSTER,
            voters,
            electionTimeout,
            electionTimeout.multipliedBy(5).dividedBy(3),
            "",
            PeerTrust.NONE,
            featureLevel,
            RaftCallGuard.NONE);
    ReplicationLayer replication = ReplicationLayer.start(node, storage, config, List.of());
    replica = replication.replica();
    DataLayer data = DataLayer.open(node, storage, replica, () -> true);
    PeerLayer peers = PeerLayer.start(node, options, storage, replication, data, List.of());
    data.journals().start(runner);
    ApiLayer clients = ApiLayer.open(node, options, peers, WATCH_IDLE, UnaryOperator.identity());
    clients.serve();
    api = clients.api();
    store = storage.store();
    state = storage.state();
    local = storage.localExtents();
    hub = replication.hub();
    lessor = replication.lessor();
    extents = data.extents();
    extentService = data.extentService();
    guard =
        node.own(
                new Authentication(
                    tokens, state::access, replica, store, replica.clock(), InstantSource.system()))
            .guard();
    channel =
        NettyChannelBuilder.forTarget("dns:///" + self.clientAddress()).usePlaintext().build();
  }

  private static NodeOptions options(Path directory, Member self, TokenKind tokens) {
    return new NodeOptions(
        self.name(),
        directory,
        new InitialMember.Addresses(self.raftAddress(), self.peerAddress(), self.clientAddress()),
        "127.0.0.1",
        ClusterSecret.NONE,
        List.of(),
        RequestLimits.DEFAULT,
        SpaceLimits.DEFAULT,
        NodeTls.NONE,
        tokens,
        null,
        CrossOrigin.ANY,
        null,
        ClusterSecret.NONE,
        new KeyRetention.All());
  }

  /** An S3 port for this node, which the caller starts and closes. */
  public S3Port newS3Port(Path spool) {
    return new S3Port(api.objects(), api.accessKeys(), List.of(), null, spool, api.monitoring());
  }

  public PortServices served() {
    return api.served();
  }

  public boolean isLeader() {
    return replica.leadership().isSelf();
  }

  /** Puts a key at this node. */
  public void put(String key, String value) {
    var _ =
        KVGrpc.newBlockingStub(channel)
            .put(
                PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setValue(ByteString.copyFromUtf8(value))
                    .build());
  }

  /** Watchers at this node. */
  public int watchCount() {
    return hub.watchCount();
  }

  @Override
  public void close() throws IOException {
    channel.shutdownNow();
    node.close();
  }
}
