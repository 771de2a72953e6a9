package dev.trivet.node;

import dev.trivet.api.admin.NodeReportService;
import dev.trivet.api.monitor.RecentActivity;
import dev.trivet.api.port.grpc.PortCredentials;
import dev.trivet.peer.PeerServer;
import dev.trivet.replicate.server.Replica;
import io.grpc.BindableService;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node that serves the other members on its peer port, with all layers below the client API.
 *
 * @param report its status, for itself and the others
 */
public record PeerLayer(
    StorageLayer storage,
    ReplicationLayer replication,
    DataLayer data,
    NodeReportService report,
    RecentActivity recent) {
  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  /**
   * Opens the peer port.
   *
   * @param joinServices those that also serve nodes which are not members
   */
  public static PeerLayer start(
      NodeContext node,
      NodeOptions options,
      StorageLayer storage,
      ReplicationLayer replication,
      DataLayer data,
      List<BindableService> joinServices)
      throws IOException {
    Replica replica = replication.replica();
    NodeReportService report =
        new NodeReportService(
            replica,
            data.extents(),
            storage.disk(),
            options.isPeerPortOpen(),
            () ->
                new NodeReportService.Damage(
                    storage.fetcher().lostCount(), data.scrub().lastReport()));
    report.add(fields -> fields.addAllDuties(node.runner().statuses()));
    RecentActivity recent = new RecentActivity(node.self().name(), InstantSource.system());
    if (options.isPeerPortOpen()) {
      LOG.warn(
          "the peer ports listen beyond loopback without authentication: anyone who reaches them"
              + " has full access. Set --secret, or --peer-cert, --peer-key and --peer-ca");
    }
    node.own(
        PeerServer.start(
            options.bind(options.addresses().peer()),
            node.trust(),
            node.identity().clusterId(),
            node.self(),
            List.of(
                replica.peerService(),
                replication.lessor().peerService(),
                replication.locks().peerService(),
                data.journals().service(),
                data.extentService(),
                data.scrub(),
                recent,
                report),
            joinServices,
            new PeerServer.Framed(
                data.extentService()::newConnection, PortCredentials::ofPeerPort)));
    return new PeerLayer(storage, replication, data, report, recent);
  }
}
