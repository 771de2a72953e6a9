package dev.trivet.node;

import dev.trivet.api.auth.TokenKind;
import dev.trivet.api.edge.RequestLimits;
import dev.trivet.api.metrics.NamedTraffic;
import dev.trivet.api.port.http.CrossOrigin;
import dev.trivet.api.s3.S3Options;
import dev.trivet.node.bootstrap.InitialMember;
import dev.trivet.peer.ClusterSecret;
import dev.trivet.peer.PeerTrust;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A node's startup options.
 *
 * @param name unique among the members
 * @param data the node's data directory
 * @param addresses the addresses that this node advertises
 * @param bindHost the host to bind the ports to; empty for the host of each address
 * @param secret the cluster's shared secret
 * @param initial the initial members; only read when the data directory is new
 * @param limits the request limits
 * @param space the limits at which the node rejects further growth
 * @param tls the certificates of its ports
 * @param tokens the kind of tokens that it issues, which must be the same on all members
 * @param metricNameLimit how many volumes and buckets the metrics name; null for the default
 * @param origins the origins of web pages that may use its client port
 * @param s3 null if the node does not serve S3
 * @param accessKeySecret what the secret keys of S3 access keys are derived from
 * @param keyRetention how much key history it keeps while it is the leader
 */
public record NodeOptions(
    String name,
    Path data,
    InitialMember.Addresses addresses,
    String bindHost,
    ClusterSecret secret,
    List<InitialMember> initial,
    RequestLimits limits,
    SpaceLimits space,
    NodeTls tls,
    TokenKind tokens,
    @Nullable Integer metricNameLimit,
    CrossOrigin origins,
    @Nullable S3Options s3,
    ClusterSecret accessKeySecret,
    KeyRetention keyRetention) {
  public NodeOptions {
    if (data.toAbsolutePath().toString().contains(",")) {
      throw new IllegalArgumentException(
          "the data directory "
              + data
              + " has a comma in its path, which Ratis does not support; choose another path");
    }
    if (metricNameLimit != null
        && (metricNameLimit < 0 || metricNameLimit > NamedTraffic.MAX_NAMES)) {
      throw new IllegalArgumentException(
          "--metrics-name-limit must be from 0 to "
              + NamedTraffic.MAX_NAMES
              + ", got "
              + metricNameLimit);
    }
    initial = List.copyOf(initial);
    Set<String> names = new HashSet<>();
    for (InitialMember initialMember : initial) {
      if (!names.add(initialMember.name())) {
        throw new IllegalArgumentException("member " + initialMember.name() + " is named twice");
      }
    }
  }

  /** Uses defaults for the rest: no TLS, simple tokens, and no web page. */
  public NodeOptions(
      String name,
      Path data,
      InitialMember.Addresses addresses,
      String bindHost,
      ClusterSecret secret,
      List<InitialMember> initial) {
    this(
        name,
        data,
        addresses,
        bindHost,
        secret,
        initial,
        RequestLimits.DEFAULT,
        SpaceLimits.DEFAULT,
        NodeTls.NONE,
        TokenKind.SIMPLE,
        null,
        CrossOrigin.NONE,
        null,
        secret,
        new KeyRetention.All());
  }

  /** A copy with other space limits. */
  public NodeOptions with(SpaceLimits other) {
    return new NodeOptions(
        name,
        data,
        addresses,
        bindHost,
        secret,
        initial,
        limits,
        other,
        tls,
        tokens,
        metricNameLimit,
        origins,
        s3,
        accessKeySecret,
        keyRetention);
  }

  /** A copy with other certificates. */
  public NodeOptions with(NodeTls other) {
    return new NodeOptions(
        name,
        data,
        addresses,
        bindHost,
        secret,
        initial,
        limits,
        space,
        other,
        tokens,
        metricNameLimit,
        origins,
        s3,
        accessKeySecret,
        keyRetention);
  }

  /** A copy with an S3 port. */
  public NodeOptions with(S3Options other) {
    return new NodeOptions(
        name,
        data,
        addresses,
        bindHost,
        secret,
        initial,
        limits,
        space,
        tls,
        tokens,
        metricNameLimit,
        origins,
        other,
        accessKeySecret,
        keyRetention);
  }

  /** The credentials that the ports between nodes require. */
  PeerTrust trust() {
    return new PeerTrust(secret, tls.peer());
  }

  /** Whether other hosts can reach a port for nodes that requires no secret or certificate. */
  boolean isPeerPortOpen() {
    return secret.isNone() && tls.peer() == null && servesRemotePeers();
  }

  /** Whether the Raft port or the peer port listens beyond loopback. */
  public boolean servesRemotePeers() {
    return !(isLoopback(addresses.peer()) && isLoopback(addresses.raft()));
  }

  /** Whether the client port or the S3 port listens beyond loopback. */
  public boolean servesRemoteClients() {
    return !(isLoopback(addresses.client()) && (s3 == null || isLoopback(s3.address())));
  }

  private boolean isLoopback(String address) {
    InetSocketAddress bound = bind(address);
    return !bound.isUnresolved() && bound.getAddress().isLoopbackAddress();
  }

  /** Where to bind a port that others reach at {@code address}, host:port. */
  InetSocketAddress bind(String address) {
    int colon = address.lastIndexOf(':');
    String host = bindHost.isEmpty() ? address.substring(0, colon) : bindHost;
    return new InetSocketAddress(host, Integer.parseInt(address.substring(colon + 1)));
  }
}
