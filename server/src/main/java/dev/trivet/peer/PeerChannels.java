package dev.trivet.peer;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.trivet.errors.ErrorCode;
import dev.trivet.peer.frames.MessageStream;
import dev.trivet.peer.frames.PeerConnections;
import dev.trivet.peer.tls.Certificates;
import dev.trivet.peer.tls.TlsContexts;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollSocketChannel;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** One channel to each other member, created on first use and cached. Thread-safe. */
public final class PeerChannels implements PeerNetwork, AutoCloseable {
  /** HTTP/2 writes up to the high mark at once. The default would cut an extent's frame in four. */
  private static final WriteBufferWaterMark WRITE_BUFFER =
      new WriteBufferWaterMark(256 << 10, 512 << 10);

  /**
   * The kernel doubles its pauses between attempts to reach a silent host, and Netty would wait for
   * 30 seconds. A new attempt finds a server that has returned sooner.
   */
  private static final int CONNECT_MILLIS = 3_500;

  private final PeerTrust trust;
  private final String clusterId;
  private final Member self;
  private List<Member> others = List.of();
  private final Map<Place, ManagedChannel> open = new HashMap<>();

  @GuardedBy("this") private final Map<Place, PeerConnections> framed = new HashMap<>();

  private final Context.CancellableContext lifetime = Context.ROOT.withCancellation();
  private boolean isSelfVoter;
  private boolean isSelfMember;
  private boolean isClosed;

  /**
   * Opens no channel yet.
   *
   * @param trust the credentials for every call
   * @param members all members; may include this node
   */
  public PeerChannels(PeerTrust trust, String clusterId, Member self, List<Member> members) {
    this.trust = trust;
    this.clusterId = clusterId;
    this.self = self;
    update(members);
  }

  /**
   * Applies a new configuration, and closes the channels to nodes that were removed or have moved.
   *
   * @param members all members; may include this node
   */
  public synchronized void update(List<Member> members) {
    isSelfMember = members.stream().anyMatch(member -> member.id() == self.id());
    isSelfVoter =
        members.stream()
            .anyMatch(member -> member.id() == self.id() && member.role() == Member.Role.VOTER);
    others =
        members.stream()
            .filter(member -> !member.incarnation().equals(self.incarnation()))
            .toList();
    open.entrySet()
        .removeIf(entry -> {
          boolean isGone =
              others.stream().noneMatch(other -> Place.of(other).equals(entry.getKey()));
          if (isGone) {
            entry.getValue().shutdown();
          }
          return isGone;
        });
    for (Place place : List.copyOf(framed.keySet())) {
      if (!open.containsKey(place)) {
        requireNonNull(framed.remove(place)).close();
      }
    }
  }

  /** The key of a channel. It omits the role, so that the channel survives a promotion. */
  private record Place(String incarnation, String address) {
    static Place of(Member member) {
      return new Place(member.incarnation(), member.peerAddress());
    }
  }

  @Override
  public Member self() {
    return self;
  }

  @Override
  public synchronized boolean isSelfVoter() {
    return isSelfVoter;
  }

  @Override
  public synchronized boolean isSelfMember() {
    return isSelfMember;
  }

  @Override
  public synchronized List<Member> others() {
    return others;
  }

  @Override
  public synchronized Channel channel(Member member) {
    return ClientInterceptors.intercept(
        managed(member), new Handshake.Introduction(clusterId, self, member), new Framing(member));
  }

  /** Takes the {@link FramedCalls} off the channel to a member. */
  private final class Framing implements ClientInterceptor {
    private final Member member;

    Framing(Member member) {
      this.member = member;
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel grpc) {
      if (!FramedCalls.carries(method)) {
        return grpc.newCall(method, options);
      }
      Duration timeout = Duration.ofMillis(CONNECT_MILLIS);
      return new FramedCall<>(
          method, options, new FramedCall.Route(connections(member), grpc, timeout, lifetime));
    }
  }

  @Override
  public synchronized PeerConnections frames(Member member) {
    // The channel's keepalive detects a dead host, for which each upload would otherwise wait.
    boolean isDown = managed(member).getState(true) == ConnectivityState.TRANSIENT_FAILURE;
    PeerConnections connections = connections(member);
    if (isDown) {
      connections.closeIdle();
      throw ErrorCode.UNREACHABLE.exception("failed to connect to " + member.peerAddress());
    }
    return connections;
  }

  private synchronized PeerConnections connections(Member member) {
    Certificates certificates = trust.certificates();
    return framed.computeIfAbsent(
        Place.of(member),
        place ->
            new PeerConnections(
                place.address(),
                certificates == null ? null : TlsContexts.ofPeerChannel(certificates),
                FramedHandshake.hello(trust.secret(), clusterId, self, member)));
  }

  @GuardedBy("this") private ManagedChannel managed(Member member) {
    if (isClosed) {
      throw new IllegalStateException("the channels are closed");
    }
    ManagedChannel channel =
        open.computeIfAbsent(Place.of(member), place -> open(trust, place.address()));
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      // gRPC's reconnect backoff grows to two minutes, and a restarted node would not be contacted
      // for that long.
      channel.resetConnectBackoff();
    }
    return channel;
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    lifetime.cancel(null);
    open.values().forEach(ManagedChannel::shutdownNow);
    open.clear();
    framed.values().forEach(PeerConnections::close);
    framed.clear();
  }

  /**
   * Opens a channel to the peer port of a node that need not be a member yet.
   *
   * @param trust the credentials for every call
   * @param address host:port
   */
  public static ManagedChannel open(PeerTrust trust, String address) {
    NettyChannelBuilder builder = NettyChannelBuilder.forTarget("dns:///" + address);
    Certificates certificates = trust.certificates();
    if (certificates == null) {
      builder.usePlaintext();
    } else {
      builder.sslContext(TlsContexts.ofPeerChannel(certificates));
    }
    // Without keepalive, calls to a node in a black hole hang until TCP gives up.
    return builder
        .channelType(EpollSocketChannel.class)
        .eventLoopGroup(NetworkLoops.group())
        .withOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITE_BUFFER)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
        .intercept(new Handshake.Password(trust.secret()))
        .keepAliveTime(10, TimeUnit.SECONDS)
        .keepAliveTimeout(4, TimeUnit.SECONDS)
        .keepAliveWithoutCalls(true)
        .maxInboundMessageSize(MessageStream.MAX_MESSAGE_BYTES)
        .build();
  }
}
