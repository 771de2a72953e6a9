package dev.trivet.client.internal.routing;

import io.grpc.ConnectivityState;
import io.grpc.ConnectivityStateInfo;
import io.grpc.EquivalentAddressGroup;
import io.grpc.LoadBalancer;
import io.grpc.Status;
import io.grpc.SynchronizationContext.ScheduledHandle;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A load balancer that sends a call to the leader named by {@link LeaderHint} if it is connected,
 * and otherwise round-robin to the connected endpoints.
 *
 * <p>All endpoints stay connected, so a failover needs no handshake. A hint is followed only if it
 * matches a configured endpoint or one of its addresses: the name that a node advertises may be
 * unreachable from here.
 *
 * <p>Invariant: {@code connections} has exactly the endpoints of the last resolution. Confined to
 * the channel's synchronization context, except for the immutable {@link Picker}.
 */
final class LeaderFirst extends LoadBalancer {
  /**
   * gRPC's own backoff grows to two minutes, for which a node that has returned would be unused.
   */
  private static final long MAX_BACKOFF_SECONDS = 5;

  private final Helper helper;
  private final Map<String, Connection> connections = new LinkedHashMap<>();

  LeaderFirst(Helper helper) {
    this.helper = helper;
  }

  @Override
  public Status acceptResolvedAddresses(ResolvedAddresses resolved) {
    Map<String, EquivalentAddressGroup> wanted = new LinkedHashMap<>();
    for (EquivalentAddressGroup group : resolved.getAddresses()) {
      String endpoint = group.getAttributes().get(EndpointResolver.ENDPOINT);
      if (endpoint != null) {
        wanted.put(endpoint, group);
      }
    }
    for (String endpoint : List.copyOf(connections.keySet())) {
      if (!wanted.containsKey(endpoint)) {
        Connection gone = connections.remove(endpoint);
        if (gone != null) {
          gone.close();
        }
      }
    }
    wanted.forEach(this::connect);
    publish();
    return Status.OK;
  }

  private void connect(String endpoint, EquivalentAddressGroup group) {
    Connection known = connections.get(endpoint);
    if (known != null) {
      known.addresses = texts(group);
      known.subchannel.updateAddresses(List.of(group));
      return;
    }
    open(endpoint, group, null);
  }

  private void open(String endpoint, EquivalentAddressGroup group, @Nullable Status failure) {
    Subchannel subchannel =
        helper.createSubchannel(
            CreateSubchannelArgs.newBuilder().setAddresses(List.of(group)).build());
    Connection connection = new Connection(subchannel, texts(group));
    connection.failure = failure;
    connections.put(endpoint, connection);
    subchannel.start(state -> changed(endpoint, connection, state));
    subchannel.requestConnection();
  }

  /** The addresses in the format that nodes advertise: host:port, with brackets around IPv6. */
  private static List<String> texts(EquivalentAddressGroup group) {
    return group.getAddresses().stream()
        .filter(InetSocketAddress.class::isInstance)
        .map(address -> NetUtil.toSocketAddressString((InetSocketAddress) address))
        .toList();
  }

  private void changed(String endpoint, Connection connection, ConnectivityStateInfo state) {
    if (!connection.equals(connections.get(endpoint))) {
      return;
    }
    connection.cancelReopening();
    switch (state.getState()) {
      case READY -> connection.failure = null;
      case TRANSIENT_FAILURE -> {
        connection.failure = state.getStatus();
        connection.reopening =
            helper
                .getSynchronizationContext()
                .schedule(
                    () -> reopen(endpoint, connection),
                    MAX_BACKOFF_SECONDS,
                    TimeUnit.SECONDS,
                    helper.getScheduledExecutorService());
        helper.refreshNameResolution();
      }
      case IDLE -> {
        helper.refreshNameResolution();
        connection.subchannel.requestConnection();
      }
      // Keep the failure while reconnecting, so that calls do not wait for a dead node.
      case CONNECTING, SHUTDOWN -> {}
    }
    connection.state = state.getState();
    publish();
  }

  /** A balancer cannot reset a subchannel's backoff, so it replaces the subchannel. */
  private void reopen(String endpoint, Connection waiting) {
    EquivalentAddressGroup group = waiting.subchannel.getAddresses();
    waiting.close();
    open(endpoint, group, waiting.failure);
  }

  private void publish() {
    Map<String, Subchannel> ready = new HashMap<>();
    List<Subchannel> inTurn = new ArrayList<>();
    Status failure = Status.UNAVAILABLE.withDescription("no endpoint could be reached");
    boolean hopeful = false;
    for (Map.Entry<String, Connection> entry : connections.entrySet()) {
      Connection connection = entry.getValue();
      Status failed = connection.failure;
      if (connection.state == ConnectivityState.READY) {
        connection.addresses.forEach(address -> ready.putIfAbsent(address, connection.subchannel));
        // A configured endpoint takes precedence over another endpoint's resolved address.
        ready.put(entry.getKey(), connection.subchannel);
        inTurn.add(connection.subchannel);
      } else if (failed == null) {
        hopeful = true;
      } else {
        failure =
            Status.UNAVAILABLE
                .withDescription(entry.getKey() + ": " + reason(failed))
                .withCause(failed.getCause());
      }
    }
    if (!inTurn.isEmpty()) {
      helper.updateBalancingState(ConnectivityState.READY, new Picker(ready, inTurn));
    } else if (hopeful) {
      helper.updateBalancingState(
          ConnectivityState.CONNECTING, new FixedResultPicker(PickResult.withNoResult()));
    } else {
      helper.updateBalancingState(
          ConnectivityState.TRANSIENT_FAILURE,
          new FixedResultPicker(PickResult.withError(failure)));
    }
  }

  private static @Nullable String reason(Status failed) {
    Throwable cause = failed.getCause();
    for (Throwable at = cause; at != null; at = at.getCause()) {
      if (at instanceof CertificateException) {
        return "TLS: the node's certificate is not trusted: "
            + at.getMessage()
            + " (--cacert must name the CA that signed it, and it must be valid for this host)";
      }
      if (at instanceof NotSslRecordException) {
        return "TLS: the node does not use TLS on this port (leave out https://, --cacert and --cert)";
      }
      if (at instanceof SSLException && !(at.getCause() instanceof Exception)) {
        return "TLS: " + at.getMessage();
      }
    }
    String reason = cause == null ? failed.getDescription() : cause.getMessage();
    // A TLS port gives a plain-text client no reason: it closes or resets the connection.
    return reason != null
            && (reason.startsWith("Network closed") || reason.contains("Connection reset"))
        ? "the node closed the connection; if it uses TLS, give its CA with --cacert ("
            + reason
            + ")"
        : reason;
  }

  @Override
  public void handleNameResolutionError(Status error) {
    if (connections.isEmpty()) {
      helper.updateBalancingState(
          ConnectivityState.TRANSIENT_FAILURE, new FixedResultPicker(PickResult.withError(error)));
    }
  }

  @Override
  public void requestConnection() {
    connections.values().forEach(connection -> connection.subchannel.requestConnection());
  }

  @Override
  public void shutdown() {
    connections.values().forEach(Connection::close);
    connections.clear();
  }

  /**
   * One endpoint. {@code addresses} are those that its name was last resolved to, {@code failure}
   * is why it was last lost, until it is ready again.
   */
  private static final class Connection {
    final Subchannel subchannel;
    List<String> addresses;
    ConnectivityState state = ConnectivityState.IDLE;
    @Nullable Status failure;
    @Nullable ScheduledHandle reopening;

    Connection(Subchannel subchannel, List<String> addresses) {
      this.subchannel = subchannel;
      this.addresses = addresses;
    }

    void cancelReopening() {
      if (reopening != null) {
        reopening.cancel();
        reopening = null;
      }
    }

    void close() {
      cancelReopening();
      subchannel.shutdown();
    }
  }
}
