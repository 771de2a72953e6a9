package dev.trivet.driver.docker.failover;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerInfo;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.swarm.EvictionLabels;
import dev.trivet.duties.DutyRunner;
import dev.trivet.errors.TrivetException;
import dev.trivet.proto.services.Footprint;
import dev.trivet.proto.services.FootprintsRequest;
import dev.trivet.proto.services.ServicesGrpc;
import dev.trivet.proto.services.SilenceReport;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import jdk.net.ExtendedSocketOptions;

/**
 * The one rule for when a server is lost: a majority of the swarm's managers have had no response
 * from it for a set time. A probe is a TCP connection, which the kernel accepts or rejects however
 * busy the server's programs are. The managers compare their results through Trivet's leader, so
 * the rule also works while the swarm has none. Thread-safe.
 */
public final class LostServers implements EvictionSteps.Probes, AutoCloseable {
  /** A gap of five seconds stays below it, even if ARP needs another second afterwards. */
  public static final Duration DEFAULT_LIMIT = Duration.ofSeconds(6);

  static final int GOSSIP_PORT = 7946;

  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration DOCKER_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration CLUSTER_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration MANAGER_INTERVAL = Duration.ofSeconds(5);
  private static final Duration WORKER_INTERVAL = Duration.ofSeconds(15);

  /** Reports begin before they can count, which also finds a new leader of the cluster. */
  private static final Duration REPORTED_SILENCE = Duration.ofMillis(500);

  private static final Duration QUICK_INTERVAL = Duration.ofMillis(150);
  private static final Duration SLOW_INTERVAL = Duration.ofSeconds(1);
  private static final Duration REPORTS_VALID = Duration.ofMillis(2_500);

  /** The services of a server have moved this long after its loss. */
  private static final Duration FAILOVER = Duration.ofMinutes(2);

  private record Reports(List<SilenceReport> others, long requestedNanos) {}

  private final Path dockerSocket;
  private final Channel cluster;
  private final Duration limit;
  private final LongSupplier nanoTime;
  private final ProbeTracker silences = new ProbeTracker();
  private final DutyRunner duties = DutyRunner.standalone();
  private final AtomicBoolean isStarted = new AtomicBoolean();
  private volatile Members members = Members.NONE;
  private volatile Reports reports = new Reports(List.of(), 0);
  private volatile boolean hasReportedSilence;

  /**
   * @param limit how long a server must be silent
   */
  public LostServers(Path dockerSocket, Channel cluster, Duration limit, LongSupplier nanoTime) {
    this.dockerSocket = dockerSocket;
    this.cluster = cluster;
    this.limit = limit;
    this.nanoTime = nanoTime;
  }

  /** Docker gets no request before the first call. Later ones do nothing. */
  public void start() {
    if (isStarted.compareAndSet(false, true)) {
      duties.repeat("swarm-members", MANAGER_INTERVAL, this::readMembers);
      duties.repeat("server-probes", ProbeTracker.PROBE_INTERVAL, this::probeAll);
      duties.repeat("silence-reports", QUICK_INTERVAL, this::report);
      duties.repeat(
          "stale-connections", SLOW_INTERVAL, new StaleConnections(this, nanoTime)::abort);
    }
  }

  /**
   * Does not block. It is false as soon as the server responds, if the managers cannot agree, and
   * once swarm has shown that it still gets the server's heartbeats.
   */
  @Override
  public boolean isLost(String serverId) {
    Reports latest = reports;
    List<SilenceReport> all = new ArrayList<>(List.of(ownReport()));
    if (nanoTime.getAsLong() - latest.requestedNanos() < REPORTS_VALID.toNanos()) {
      all.addAll(latest.others());
    }
    return isSilent(serverId)
        && !members.isHidden(serverId)
        && members.isLost(serverId, all, limit);
  }

  /**
   * Whether the server responds to this one, and is not lost to the others. The cluster may be
   * unavailable until the server is back, so then this server decides alone.
   */
  @Override
  public boolean hasReturned(String serverId) {
    if (!serverId.equals(members.ownId()) && !silences.isResponding(serverId)) {
      return false;
    }
    try {
      return !members.isLost(serverId, exchange(ownReport()), limit);
    } catch (StatusRuntimeException _) {
      return true;
    }
  }

  @Override
  public Members members() {
    return members;
  }

  /** This server's id in the swarm, as of the last look; empty before the first. */
  public String ownId() {
    return members.ownId();
  }

  /** False until {@link #start}. */
  public boolean isManager() {
    return members.isManager();
  }

  boolean hasEverResponded(String serverId) {
    return silences.hasEverResponded(serverId);
  }

  boolean isResponding(String serverId) {
    return silences.isResponding(serverId);
  }

  /** Those that have not responded to this server for the set time. */
  Set<String> silentHosts() {
    return members.peers().stream()
        .filter(peer -> isSilent(peer.id()))
        .map(Members.Peer::host)
        .collect(Collectors.toSet());
  }

  /** Whether a server has gone silent lately, so that its services may be moving. */
  boolean isFailingOver() {
    return members.peers().stream()
        .map(peer -> silences.of(peer.id()))
        .anyMatch(silence -> !silence.isZero() && silence.compareTo(limit.plus(FAILOVER)) < 0);
  }

  /** Whether a server is silent that swarm has not given up, so that it may have to be evicted. */
  boolean mayHaveToEvict() {
    return members.servers().stream()
        .filter(server -> !server.isDown() && !EvictionLabels.isHidden(server))
        .anyMatch(server -> !silences.of(server.id()).isZero());
  }

  /** Throws {@link StatusRuntimeException} unless a cluster with a quorum responds. */
  public Map<String, Footprint> readFootprints() {
    return ServicesGrpc.newBlockingStub(cluster)
        .withDeadlineAfter(CLUSTER_TIMEOUT)
        .listFootprints(FootprintsRequest.newBuilder().setNeedsQuorum(true).build())
        .getByServiceIdMap();
  }

  /** A new client, for one thread. It needs no close. */
  public DockerApi docker() {
    return new DockerApi(Daemon.connectingEachTime(dockerSocket, DOCKER_TIMEOUT));
  }

  private boolean isSilent(String serverId) {
    return silences.of(serverId).compareTo(limit) >= 0;
  }

  /** The last list stays while the swarm has no leader. */
  private Duration readMembers() {
    if (members.isManager() && tryReadServers(members.ownId())) {
      return MANAGER_INTERVAL;
    }
    // This request is expensive, because Docker runs programs for it.
    DockerInfo.Membership swarm = docker().info().swarm();
    if (swarm.isManager()) {
      var _ = tryReadServers(swarm.nodeId());
      return MANAGER_INTERVAL;
    }
    members = Members.ofWorker(swarm.nodeId(), swarm.managerAddresses());
    return swarm.isActive() || swarm.isInactive() ? WORKER_INTERVAL : MANAGER_INTERVAL;
  }

  private boolean tryReadServers(String ownId) {
    try {
      List<SwarmNode> servers = docker().swarm().nodes();
      if (servers.stream().noneMatch(server -> server.id().equals(ownId))) {
        return false;
      }
      members = Members.ofManager(ownId, servers);
      return true;
    } catch (TrivetException _) {
      return false;
    }
  }

  /** Probes overlap, so a slow response counts too. Each ends within its timeout. */
  private Duration probeAll() {
    List<Members.Peer> peers = members.peers();
    silences.retain(peers.stream().map(Members.Peer::id).collect(Collectors.toSet()));
    for (Members.Peer peer : peers) {
      // A worker's firewall may drop connections to the managers' port.
      boolean isInDoubt = !silences.isResponding(peer.id());
      silences.recordProbe(peer.id());
      for (int port : isInDoubt ? List.of(peer.port(), GOSSIP_PORT) : List.of(peer.port())) {
        Thread.ofVirtual().name("server-probe").start(() -> probe(peer, port));
      }
    }
    return ProbeTracker.PROBE_INTERVAL;
  }

  private void probe(Members.Peer peer, int port) {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      // Docker logs each connection that it accepts. With these options, a reset takes the place of
      // the handshake's last packet, so it never sees one.
      socket.setOption(ExtendedSocketOptions.TCP_QUICKACK, false);
      socket.setSoLinger(true, 0);
      socket.connect(new InetSocketAddress(peer.host(), port), (int) PROBE_TIMEOUT.toMillis());
      silences.recordResponse(peer.id());
    } catch (ConnectException _) {
      // The server has rejected it, as it does while Docker restarts.
      silences.recordResponse(peer.id());
    } catch (IOException _) {
      // The probe gets no response.
    }
  }

  private SilenceReport ownReport() {
    Members known = members;
    SilenceReport.Builder report = SilenceReport.newBuilder().setServerId(known.ownId());
    for (Members.Peer peer : known.peers()) {
      Duration silence = silences.of(peer.id());
      if (silence.compareTo(REPORTED_SILENCE) >= 0) {
        report.putSilentMillis(peer.id(), silence.toMillis());
      }
    }
    return report.build();
  }

  private Duration report() {
    SilenceReport own = ownReport();
    if (members.isManager() && (own.getSilentMillisCount() > 0 || hasReportedSilence)) {
      long requested = nanoTime.getAsLong();
      reports = new Reports(exchange(own), requested);
      hasReportedSilence = own.getSilentMillisCount() > 0;
    }
    return isFailingOver() ? QUICK_INTERVAL : SLOW_INTERVAL;
  }

  private List<SilenceReport> exchange(SilenceReport own) {
    return ServicesGrpc.newBlockingStub(cluster)
        .withDeadlineAfter(CLUSTER_TIMEOUT)
        .exchangeSilences(own)
        .getOthersList();
  }

  @Override
  public void close() {
    duties.closeAll();
  }
}
