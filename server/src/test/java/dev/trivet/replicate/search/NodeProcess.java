package dev.trivet.replicate.search;

import static java.util.Objects.requireNonNull;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.peer.PeerTrust;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.replicate.PendingJoins;
import dev.trivet.replicate.RaftCallGuard;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.ReplicaObservers;
import dev.trivet.replicate.server.Replica;
import dev.trivet.replicate.server.Replicas;
import dev.trivet.state.Applied;
import dev.trivet.store.LogPosition;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import io.grpc.BindableService;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/** One run of a node, from its start to its crash or shutdown: the real replica and store. */
final class NodeProcess implements PeerNetwork, RaftCallGuard, AppliedListener {
  private static final AtomicInteger STARTS = new AtomicInteger();

  private final SearchCluster cluster;
  private final Member self;
  private final FaultyDisk disk;
  private final PendingJoins joins = new PendingJoins();
  private final List<ServerServiceDefinition> services = new CopyOnWriteArrayList<>();

  /** Accepts connections at the advertised port, which the others probe if a stream ends. */
  private final ServerSocket port = new ServerSocket();

  private volatile List<Member> others = List.of();
  private volatile @Nullable Store store;
  private volatile @Nullable Replica replica;
  private volatile boolean isStopped;
  private volatile boolean isRemoved;

  NodeProcess(SearchCluster cluster, Member self, Path directory) throws IOException {
    this.cluster = cluster;
    this.self = self;
    this.disk = new FaultyDisk(directory, this::disconnect);
  }

  /** Throws if the node crashes meanwhile, too. */
  void start(List<Member> founders) throws IOException {
    long termSent = cluster.checker().highestTermSent(name());
    Interceptions.DISKS.add(disk);
    port.setReuseAddress(true);
    port.bind(
        new InetSocketAddress(
            InetAddress.getLoopbackAddress(),
            Integer.parseInt(self.raftAddress().replaceAll(".*:", ""))));
    // Ratis's own port is not used. A crashed node may still hold it, so each start has its own
    // address.
    int number = STARTS.incrementAndGet();
    String bindHost = "127.1.%d.%d".formatted(number / 250 % 250, number % 250 + 1);
    Store opened =
        Store.open(
            disk.directory().resolve("store"), new StoreOptions(1 << 20, 1 << 20, 64, 1 << 20));
    store = opened;
    onMembers(founders);
    Replica started =
        Replicas.start(
            new ReplicaConfig(
                disk.directory(),
                self,
                cluster.id(),
                founders,
                SearchCluster.ELECTION_MIN,
                SearchCluster.ELECTION_MIN.multipliedBy(2),
                bindHost,
                PeerTrust.NONE,
                cluster.featureLevel(),
                this),
            opened,
            this,
            joins,
            new ReplicaObservers(List.of(this), this::onMembers, this::onFatal),
            cluster.timings());
    replica = started;
    if (started.leadership().term() < termSent) {
      cluster.fail(
          "%s has sent term %d, and starts in term %d"
              .formatted(name(), termSent, started.leadership().term()),
          null);
    }
    services.add(started.peerService().bindService());
    cluster.network().listen(this);
  }

  private void onMembers(List<Member> members) {
    others = members.stream().filter(member -> !member.name().equals(name())).toList();
  }

  /**
   * A real node exits here. Only its removal is a good reason, which the end of the seed checks.
   */
  private void onFatal(Throwable cause) {
    if (isStopped) {
      return;
    }
    disconnect();
    cluster.trace().add(name() + " exits: " + cause);
    if ((cause instanceof TrivetException known && known.code() == ErrorCode.NOT_A_MEMBER)
        || hasRemovedItself(cause)) {
      isRemoved = true;
    } else {
      cluster.fail(name() + " has exited: " + cause, cause);
    }
  }

  /** Ratis closes a leader that has committed its own removal. */
  private boolean hasRemovedItself(Throwable cause) {
    return String.valueOf(cause.getMessage()).contains("Raft has shut itself down")
        && replica != null
        && !Voters.of(division().getRaftConf()).members().contains(name());
  }

  private void disconnect() {
    isStopped = true;
    cluster.network().disconnect(this);
    try {
      port.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  void crash(boolean isPowerCut) throws IOException {
    disk.crash(isPowerCut);
  }

  /** An orderly shutdown, unless the node has crashed: then this only ends its threads. */
  void close() throws IOException {
    disconnect();
    Replica started = replica;
    if (started != null) {
      started.close();
    }
    Store opened = store;
    if (opened != null) {
      opened.close();
    }
    disk.crash(/* isPowerCut= */ false);
  }

  String name() {
    return self.name();
  }

  Path directory() {
    return disk.directory();
  }

  boolean isStopped() {
    return isStopped;
  }

  boolean isRunning() {
    return replica != null && !isStopped;
  }

  boolean isRemoved() {
    return isRemoved;
  }

  Replica replica() {
    return requireNonNull(replica);
  }

  Store store() {
    return requireNonNull(store);
  }

  RaftServer.Division division() {
    return Replicas.division(replica());
  }

  PendingJoins joins() {
    return joins;
  }

  @SuppressWarnings("unchecked") // The names are the same, and so are the types.
  <Q, A> ServerCallHandler<Q, A> handler(MethodDescriptor<Q, A> method) {
    return (ServerCallHandler<Q, A>)
        services.stream()
            .map(service -> service.getMethod(method.getFullMethodName()))
            .filter(Objects::nonNull)
            .findFirst()
            .orElseThrow()
            .getServerCallHandler();
  }

  @Override
  public void onApplied(Applied applied) {
    if (!isStopped) {
      cluster.checker().onApplied(name(), applied.position(), store().stateHash());
    }
  }

  @Override
  public void onRestored() {
    LogPosition position = store().applied();
    if (!isStopped && position.index() >= 0) {
      cluster.checker().onApplied(name(), position, store().stateHash());
    }
  }

  @Override
  public Member self() {
    return self;
  }

  @Override
  public List<Member> others() {
    return others;
  }

  @Override
  public Channel channel(Member member) {
    return cluster.network().channel(this, member.name());
  }

  @Override
  public Channel outgoing(Member receiver, Channel unused) {
    return channel(receiver);
  }

  @Override
  public BindableService incoming(BindableService service) {
    services.add(service.bindService());
    return service;
  }
}
