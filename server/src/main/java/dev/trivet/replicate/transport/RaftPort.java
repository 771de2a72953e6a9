package dev.trivet.replicate.transport;

import dev.trivet.peer.FirstResponse;
import dev.trivet.peer.Member;
import dev.trivet.peer.PeerChannels;
import dev.trivet.peer.PeerServer;
import dev.trivet.replicate.ReplicaConfig;
import dev.trivet.replicate.log.RaftInvariants;
import dev.trivet.replicate.ratis.RaftPeers;
import dev.trivet.replicate.ratis.TrivetRpcType;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServerRpc;
import org.jspecify.annotations.Nullable;

/**
 * The Raft port, and the RPCs that this node sends to it on other nodes: RequestVote, leadership
 * transfer, and AppendEntries for new or lagging followers. Bulk data never uses this port, so
 * these calls do not queue behind it. All other entries, and snapshots, use the peer port.
 *
 * <p>Calls block the calling Ratis thread. A candidate's vote for itself is on disk before it
 * requests other votes.
 */
public final class RaftPort implements RaftServerRpc {
  /** A candidate waits for all other nodes, so one that is down must time out quickly. */
  private static final long SHORT_MILLIS = 1_000;

  /** For a restarted node, the first attempt may only reconnect, and the next gets a response. */
  private static final int TRIES = 3;

  private static final long BETWEEN_MILLIS = 20;

  /** Long enough for the largest request over a slow network to a slow disk. */
  private static final long APPEND_MILLIS = 10_000;

  private final ReplicaConfig config;
  private final RaftService raftService;
  private final RaftInvariants invariants;
  private final PeerChannels channels;
  private final Map<RaftPeerId, Member> others = new ConcurrentHashMap<>();
  private @Nullable PeerServer port;

  /** Opens nothing yet. */
  public RaftPort(ReplicaConfig config, RaftService raftService, RaftInvariants invariants) {
    this.config = config;
    this.raftService = raftService;
    this.invariants = invariants;
    this.channels = new PeerChannels(config.trust(), config.clusterId(), config.self(), List.of());
  }

  @Override
  public RpcType getRpcType() {
    return new TrivetRpcType();
  }

  @Override
  public synchronized void start() throws IOException {
    port =
        PeerServer.start(
            new InetSocketAddress(
                config.bindHost().isEmpty() ? host() : config.bindHost(),
                getInetSocketAddress().getPort()),
            config.trust(),
            config.clusterId(),
            config.self(),
            List.of(),
            // Each request names its sender and receiver, and is checked individually.
            List.of(config.guard().incoming(raftService)));
  }

  /** The advertised address. */
  @Override
  public InetSocketAddress getInetSocketAddress() {
    String address = config.self().raftAddress();
    return InetSocketAddress.createUnresolved(
        host(), Integer.parseInt(address.substring(address.lastIndexOf(':') + 1)));
  }

  private String host() {
    String address = config.self().raftAddress();
    return address.substring(0, address.lastIndexOf(':'));
  }

  /** Registers new peers only, because an incarnation's address never changes. */
  @Override
  public void addRaftPeers(Collection<RaftPeer> peers) {
    for (RaftPeer peer : peers) {
      var _ = others.computeIfAbsent(peer.getId(), _ -> atRaftPort(peer));
    }
  }

  /** The member with its Raft address as the address to call. */
  private static Member atRaftPort(RaftPeer peer) {
    Member member = RaftPeers.member(peer, Member.Role.VOTER);
    return new Member(
        member.name(),
        member.incarnation(),
        member.raftAddress(),
        member.raftAddress(),
        member.clientAddress(),
        member.role());
  }

  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    invariants.beforeVoteRequest(request);
    return ask(request.getServerRequest(), RaftWire.REQUEST_VOTE, request);
  }

  @Override
  public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
      throws IOException {
    return ask(request.getServerRequest(), RaftWire.START_ELECTION, request);
  }

  private <Q, A> A ask(RaftRpcRequestProto to, MethodDescriptor<Q, A> method, Q request)
      throws IOException {
    for (int tries = 1; ; tries++) {
      try {
        return ClientCalls.blockingUnaryCall(channel(to), method, within(SHORT_MILLIS), request);
      } catch (StatusRuntimeException e) {
        requireNoInterrupt();
        if (tries == TRIES || e.getStatus().getCode() != Status.Code.UNAVAILABLE) {
          throw silent(to, e);
        }
      }
      try {
        Thread.sleep(BETWEEN_MILLIS);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        requireNoInterrupt();
      }
    }
  }

  /** Fails at once if there is no connection. The caller retries. */
  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request)
      throws IOException {
    FirstResponse<AppendEntriesReplyProto> response = new FirstResponse<>();
    ClientCall<AppendEntriesRequestProto, AppendEntriesReplyProto> call =
        channel(request.getServerRequest()).newCall(RaftWire.APPEND, within(APPEND_MILLIS));
    StreamObserver<AppendEntriesRequestProto> messages =
        ClientCalls.asyncBidiStreamingCall(call, response);
    try {
      messages.onNext(request);
      AppendEntriesReplyProto reply = response.future().get();
      // Half-close only now: Ratis's own server drops the requests that it has not responded to by
      // then.
      messages.onCompleted();
      return reply;
    } catch (ExecutionException e) {
      throw silent(request.getServerRequest(), e.getCause());
    } catch (InterruptedException e) {
      call.cancel("given up", e);
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("given up");
    }
  }

  /** See {@code SnapshotSender}. */
  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) {
    throw new UnsupportedOperationException("snapshots go by the peer port");
  }

  private Channel channel(RaftRpcRequestProto to) throws IOException {
    RaftPeerId id = RaftPeerId.valueOf(to.getReplyId());
    Member member = others.get(id);
    if (member == null) {
      throw new IOException("the address of " + id + " is not known");
    }
    try {
      return config.guard().outgoing(member, channels.channel(member));
    } catch (IllegalStateException e) {
      throw new IOException("the node is stopping", e);
    }
  }

  private static CallOptions within(long millis) {
    return CallOptions.DEFAULT.withDeadlineAfter(millis, TimeUnit.MILLISECONDS);
  }

  private static void requireNoInterrupt() throws InterruptedIOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("given up");
    }
  }

  private static IOException silent(RaftRpcRequestProto to, @Nullable Throwable cause) {
    return new IOException(
        RaftPeerId.valueOf(to.getReplyId()) + " did not respond: " + cause, cause);
  }

  /** Does nothing, because the channels reconnect by themselves. */
  @Override
  public void handleException(RaftPeerId id, Exception failure, boolean reconnect) {}

  @Override
  public synchronized void close() {
    if (port != null) {
      port.close();
    }
    channels.close();
  }
}
