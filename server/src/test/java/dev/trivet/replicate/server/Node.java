package dev.trivet.replicate.server;

import dev.trivet.peer.Member;
import dev.trivet.peer.NoFrames;
import dev.trivet.peer.PeerChannels;
import dev.trivet.peer.PeerNetwork;
import dev.trivet.peer.PeerServer;
import dev.trivet.peer.PeerTrust;
import dev.trivet.replicate.AppliedListener;
import dev.trivet.replicate.PendingJoins;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.ReplicaObservers;
import dev.trivet.replicate.ReplicaTimings;
import dev.trivet.state.Applied;
import dev.trivet.state.StateMachine;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import org.apache.ratis.server.RaftServer;

/** A replica with its own store, peer port and channels, as a node would wire it. */
public final class Node implements AutoCloseable {
  static final String CLUSTER = "00000000000000c1";

  public final Replica replica;
  public final Store store;
  final ConcurrentLinkedQueue<Long> appliedIndexes = new ConcurrentLinkedQueue<>();
  final AtomicInteger restored = new AtomicInteger();

  /** While it is held, the node applies at most one entry. */
  public final ReentrantLock applying = new ReentrantLock();

  public final ConcurrentLinkedQueue<Throwable> fatal = new ConcurrentLinkedQueue<>();
  final GrpcMessages grpc = new GrpcMessages();
  final PendingJoins pendingJoins = new PendingJoins();
  public final Member self;
  private final PeerChannels channels;
  private final String bindHost;
  private PeerServer server;

  /** Starts an initial member, or a joining node if no voters are given. */
  Node(Path directory, Member self, List<Member> voters, ReplicaTimings replicaTimings)
      throws IOException {
    this(directory, self, voters, replicaTimings, Duration.ofMillis(900));
  }

  public Node(
      Path directory,
      Member self,
      List<Member> voters,
      ReplicaTimings replicaTimings,
      Duration electionMax)
      throws IOException {
    this(directory, self, voters, replicaTimings, electionMax, "127.0.0.1");
  }

  /**
   * @param bindHost where its ports are, whatever address the others know
   */
  Node(
      Path directory,
      Member self,
      List<Member> voters,
      ReplicaTimings replicaTimings,
      Duration electionMax,
      String bindHost)
      throws IOException {
    this(directory, self, voters, replicaTimings, electionMax, bindHost, network -> network);
  }

  /**
   * @param between what stands between the node and its channels to the others
   */
  Node(
      Path directory,
      Member self,
      List<Member> voters,
      ReplicaTimings replicaTimings,
      Duration electionMax,
      String bindHost,
      UnaryOperator<PeerNetwork> between)
      throws IOException {
    this.self = self;
    this.bindHost = bindHost;
    store = Store.open(directory.resolve("store"), StoreOptions.DEFAULT);
    channels = new PeerChannels(PeerTrust.NONE, CLUSTER, self, voters);
    AppliedListener listener =
        new AppliedListener() {
          @Override
          public void onApplied(Applied applied) {
            applying.lock();
            try {
              appliedIndexes.add(applied.position().index());
            } finally {
              applying.unlock();
            }
          }

          @Override
          public void onRestored() {
            appliedIndexes.clear();
            restored.incrementAndGet();
          }
        };
    replica =
        Replica.start(
            new ReplicaConfig(
                directory,
                self,
                CLUSTER,
                voters,
                electionMax.multipliedBy(5).dividedBy(9),
                electionMax,
                bindHost,
                PeerTrust.NONE,
                0,
                grpc),
            new StateMachine(store, _ -> false),
            between.apply(channels),
            pendingJoins,
            new ReplicaObservers(List.of(listener), channels::update, fatal::add),
            replicaTimings);
    server = peerPort();
  }

  private PeerServer peerPort() throws IOException {
    int port = Integer.parseInt(self.peerAddress().substring("127.0.0.1:".length()));
    return PeerServer.start(
        new InetSocketAddress(bindHost, port),
        PeerTrust.NONE,
        CLUSTER,
        self,
        List.of(grpc.incoming(replica.peerService())),
        List.of(),
        NoFrames.BUT_STREAMS);
  }

  /** Ratis's side of the replica. */
  public RaftServer.Division division() {
    return replica.division();
  }

  /** Others reach its Raft port alone from here on. */
  public void closePeerPort() {
    server.close();
  }

  public void reopenPeerPort() throws IOException {
    server = peerPort();
  }

  @Override
  public void close() throws IOException {
    server.close();
    replica.close();
    channels.close();
    store.close();
  }
}
