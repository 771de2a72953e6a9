package dev.trivet.api;

import com.google.protobuf.ByteString;
import dev.trivet.api.admin.NodeReportService;
import dev.trivet.api.auth.AuthInterceptor;
import dev.trivet.api.auth.Authentication;
import dev.trivet.api.auth.TokenKind;
import dev.trivet.api.edge.RequestLimits;
import dev.trivet.api.etcd.Schemes;
import dev.trivet.api.monitor.RecentActivity;
import dev.trivet.api.port.ClientPort;
import dev.trivet.api.port.Served;
import dev.trivet.api.port.grpc.PortCredentials;
import dev.trivet.api.s3.S3Port;
import dev.trivet.api.volumes.JournalAppends;
import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.ExtentService;
import dev.trivet.extents.ExtentStorage;
import dev.trivet.extents.LocalExtents;
import dev.trivet.extents.QuorumExtents;
import dev.trivet.frames.Frames;
import dev.trivet.journal.SegmentFiles;
import dev.trivet.lessor.Lessor;
import dev.trivet.node.JournalDuties;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerChannels;
import dev.trivet.peer.PeerServer;
import dev.trivet.peer.PeerTrust;
import dev.trivet.proto.etcd.KVGrpc;
import dev.trivet.proto.etcd.PutRequest;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.server.Replica;
import dev.trivet.state.StateMachine;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import dev.trivet.watch.StoreEvents;
import dev.trivet.watch.WatchHub;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** One node of the test cluster: all layers up to the client port, wired as in a real node. */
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
  private final Authentication users;
  public final ManagedChannel channel;
  public final ExtentStorage extents;
  public final WatchHub hub;
  public final Lessor lessor;
  final ConcurrentLinkedQueue<Throwable> fatal = new ConcurrentLinkedQueue<>();
  public final LocalExtents local;
  public final ExtentService extentService;
  private final PeerChannels channels;
  private final PeerServer peerServer;
  private final SegmentFiles segments;
  private final JournalDuties journals;
  private final ClientApi api;
  private final ClientPort port;

  ApiNode(Path directory, Member self, List<Member> voters, TokenKind tokens, int featureLevel)
      throws IOException {
    this.self = self;
    store = Store.open(directory.resolve("store"), StoreOptions.DEFAULT);
    channels = new PeerChannels(PeerTrust.NONE, CLUSTER, self, voters);
    DiskSpace disk = new DiskSpace(() -> new DiskSpace.Usage(DISK_BYTES, freeBytes.get(), 0));
    local = LocalExtents.open(directory.resolve("extents"), disk);
    extents =
        new QuorumExtents(
            local, store, channels, () -> true, InstantSource.system(), new SecureRandom());
    StoreEvents events = new StoreEvents(store);
    state = new StateMachine(store, local);
    hub = new WatchHub(events);
    lessor = new Lessor(store, channels);
    replica =
        Replica.start(
            new ReplicaConfig(
                directory,
                self,
                CLUSTER,
                voters,
                Duration.ofMillis(900),
                Duration.ofMillis(1500),
                "",
                PeerTrust.NONE,
                featureLevel),
            state,
            List.of(hub, lessor),
            channels,
            fatal::add);
    NodeReportService report = new NodeReportService(replica, extents, disk, false);
    RecentActivity recent = new RecentActivity(self.name(), InstantSource.system());
    local.follow(replica::featureLevel);
    segments = SegmentFiles.open(directory, self.id(), () -> !disk.usage().isNearlyFull());
    journals = new JournalDuties(replica, store, channels, segments, extents);
    extentService = new ExtentService(local);
    peerServer =
        PeerServer.start(
            address(self.peerAddress()),
            PeerTrust.NONE,
            CLUSTER,
            self,
            List.of(
                replica.peerService(),
                lessor.peerService(),
                journals.service(),
                extentService,
                recent,
                report),
            List.of(),
            new PeerServer.Framed(extentService::newConnection, PortCredentials::ofPeerPort));
    hub.start(
        failure -> {
          throw new AssertionError(failure);
        });
    lessor.start(replica);
    api =
        ClientApi.open(
            new ClientApi.Floors(
                replica,
                replica,
                store,
                state::access,
                state::isFull,
                replica::featureLevel,
                events,
                hub,
                lessor,
                extents,
                channels,
                report,
                recent,
                CLUSTER,
                self,
                Schemes.CLEAR,
                0,
                RequestLimits.DEFAULT,
                0,
                tokens,
                ClusterSecret.NONE,
                replica.clock(),
                InstantSource.system()),
            WATCH_IDLE);
    users =
        new Authentication(
            tokens, state::access, replica, store, replica.clock(), InstantSource.system());
    guard = users.guard();
    api.frames().register(Frames.JOURNAL_APPEND, new JournalAppends(journals.service()));
    journals.start();
    port = new ClientPort(address(self.clientAddress()), api.served());
    port.start();
    channel =
        NettyChannelBuilder.forTarget("dns:///" + self.clientAddress()).usePlaintext().build();
  }

  /** An S3 port for this node, which the caller starts and closes. */
  public S3Port newS3Port(Path spool) {
    return new S3Port(api.objects(), api.accessKeys(), List.of(), null, spool, api.monitoring());
  }

  public Served served() {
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

  private static InetSocketAddress address(String hostAndPort) {
    int number = Integer.parseInt(hostAndPort.substring(hostAndPort.indexOf(':') + 1));
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), number);
  }

  @Override
  public void close() throws IOException {
    channel.shutdownNow();
    port.close();
    api.close();
    users.close();
    hub.close();
    lessor.close();
    peerServer.close();
    journals.close();
    segments.close();
    replica.close();
    channels.close();
    local.close();
    store.close();
  }
}
