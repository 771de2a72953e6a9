package dev.trivet.client.internal.routing;

import dev.trivet.client.internal.threads.BackgroundThreads;
import dev.trivet.proto.etcd.ClusterGrpc;
import dev.trivet.proto.etcd.MemberListRequest;
import dev.trivet.proto.etcd.MemberListResponse;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.NameResolver;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Learns the cluster's members, and adds them to the endpoints when those stop serving. Configured
 * endpoints are never dropped.
 *
 * <ul>
 *   <li>Unless a configured endpoint is a member's own address, the client is behind a proxy or
 *       NAT, and learns nothing.
 *   <li>An address is added only after it has reported the same cluster id. That request carries no
 *       token.
 *   <li>A client with one endpoint stays with that node for as long as it is a member.
 * </ul>
 *
 * <p>Confined to its own thread, except for the volatile fields.
 */
public final class MemberDiscovery {
  /** Passes an instance to the channel's resolver. */
  public static final NameResolver.Args.Key<MemberDiscovery> ARGUMENT =
      NameResolver.Args.Key.create("trivet-member-discovery");

  private static final Duration ROUND = Duration.ofSeconds(2);
  private static final Duration REFRESH = Duration.ofSeconds(10);
  private static final Duration TIMEOUT = Duration.ofSeconds(3);
  private static final int MAX_MEMBERS = 64;

  private final List<Endpoint> configured;
  private final Function<Endpoint, ManagedChannel> dial;
  private final Duration timeout;

  /** The advertised addresses that configured endpoints lead to. */
  private final Set<Endpoint> direct = new HashSet<>();

  private List<Endpoint> members = List.of();
  private long clusterId;
  private volatile List<Endpoint> added = List.of();
  private volatile Runnable listener = () -> {};

  /**
   * @param dial opens a separate channel with the client's TLS settings
   */
  public MemberDiscovery(List<Endpoint> configured, Function<Endpoint, ManagedChannel> dial) {
    this(configured, dial, TIMEOUT);
  }

  MemberDiscovery(
      List<Endpoint> configured, Function<Endpoint, ManagedChannel> dial, Duration timeout) {
    this.timeout = timeout;
    this.configured = List.copyOf(configured);
    this.dial = dial;
  }

  /** Starts after a delay, so that short commands send no extra request. Ends with the channel. */
  public void start(ManagedChannel connection) {
    BackgroundThreads.named("trivet-members").start(() -> run(connection));
  }

  /** The endpoints to use besides the configured ones. */
  List<Endpoint> added() {
    return added;
  }

  void onChange(Runnable next) {
    listener = next;
  }

  private void run(ManagedChannel connection) {
    long dueNanos = System.nanoTime();
    try {
      while (!connection.isShutdown()) {
        Thread.sleep(ROUND);
        switch (connection.getState(false)) {
          case READY -> {
            if (System.nanoTime() - dueNanos >= 0) {
              refresh(connection);
              dueNanos = System.nanoTime() + REFRESH.toNanos();
            }
          }
          case CONNECTING, TRANSIENT_FAILURE -> addMembers();
          case IDLE, SHUTDOWN -> {}
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  void refresh(Channel connection) {
    MemberListResponse response = list(connection);
    if (response == null) {
      addMembers();
      return;
    }
    if (response.getHeader().getClusterId() != clusterId) {
      clusterId = response.getHeader().getClusterId();
      direct.clear();
      members = List.of();
      publish(List.of());
    }
    List<Endpoint> listed = addresses(response);
    if (!listed.equals(members)) {
      Set<SocketAddress> known = new HashSet<>();
      configured.forEach(endpoint -> known.addAll(resolve(endpoint)));
      listed.stream()
          .filter(member ->
              configured.contains(member) || !Collections.disjoint(known, resolve(member)))
          .forEach(direct::add);
    }
    members = listed;
    publish(added.stream().filter(listed::contains).toList());
  }

  private void addMembers() {
    if (direct.isEmpty()) {
      return;
    }
    for (Endpoint member : members) {
      if (!direct.contains(member) && !added.contains(member) && mayUse(member)) {
        publish(Stream.concat(added.stream(), Stream.of(member)).toList());
      }
    }
  }

  private boolean mayUse(Endpoint member) {
    ManagedChannel channel = dial.apply(member);
    try {
      MemberListResponse response = list(channel);
      return response != null
          && response.getHeader().getClusterId() == clusterId
          && (configured.size() > 1 || Collections.disjoint(direct, addresses(response)));
    } finally {
      channel.shutdownNow();
    }
  }

  private void publish(List<Endpoint> next) {
    if (!next.equals(added)) {
      added = next;
      listener.run();
    }
  }

  /** Null if the node does not serve, or has no leader. */
  private @Nullable MemberListResponse list(Channel channel) {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    try {
      return ClusterGrpc.newBlockingStub(channel)
          .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
          .withDeadlineAfter(timeout)
          .memberList(MemberListRequest.getDefaultInstance());
    } catch (StatusRuntimeException e) {
      return null;
    }
  }

  private static List<Endpoint> addresses(MemberListResponse response) {
    return response.getMembersList().stream()
        .flatMap(member -> member.getClientURLsList().stream())
        .map(url -> url.replaceFirst("^https?://", ""))
        .filter(Endpoint::isValid)
        .map(Endpoint::parse)
        .limit(MAX_MEMBERS)
        .toList();
  }

  private static List<SocketAddress> resolve(Endpoint endpoint) {
    try {
      return endpoint.resolve();
    } catch (UnknownHostException e) {
      return List.of();
    }
  }
}
