package dev.trivet.installer.deployment;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.SwarmSettings;
import dev.trivet.errors.ErrorCode;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Creates the swarm, and adds, labels and removes its servers. */
public final class SwarmSetup {
  private static final int PORT = 2377;

  private final SwarmSession session;

  public SwarmSetup(SwarmSession session) {
    this.session = session;
  }

  public void create(String address, Collection<String> addressesInUse) {
    Json request =
        Json.object()
            .put("ListenAddr", address + ":" + PORT)
            .put("AdvertiseAddr", address + ":" + PORT)
            .put("DefaultAddrPool", List.of(overlayPool(addressesInUse)))
            .put("SubnetSize", 24);
    session
        .progress()
        .change(
            "create a swarm on " + address, () -> session.manager().post("/swarm/init", request));
  }

  /**
   * Docker's default pool starts at 10.0.0.0, which hides servers with such addresses from
   * services.
   */
  static String overlayPool(Collection<String> addressesInUse) {
    return IntStream.rangeClosed(200, 255)
        .mapToObj(second -> "10." + second + ".")
        .filter(prefix -> addressesInUse.stream().noneMatch(address -> address.startsWith(prefix)))
        .findFirst()
        .orElse("10.199.")
        .concat("0.0/16");
  }

  /** Adds a server, as a manager while there are fewer than three. */
  public void join(Server server) {
    session
        .progress()
        .change(
            "add " + server + " to the swarm",
            () -> {
              Service agent = session.swarm().findService(Deployment.AGENT);
              if (agent != null) {
                EarlyDriver.start(session, agent, server);
              }
              List<SwarmNode> managers =
                  session.swarm().nodes().stream().filter(SwarmNode::isManager).toList();
              SwarmSettings settings = session.swarm().settings();
              String token = managers.size() < 3 ? settings.managerToken() : settings.workerToken();
              String remote = session.swarm().node(session.managerId()).managerAddress();
              Json request =
                  Json.object()
                      .put("ListenAddr", server.address() + ":" + PORT)
                      .put("AdvertiseAddr", server.address() + ":" + PORT)
                      .put("RemoteAddrs", List.of(remote))
                      .put("JoinToken", token);
              Daemon.Reply reply = session.daemonOf(server).send("POST", "/swarm/join", request);
              if (!reply.isOk()) {
                throw ErrorCode.DOCKER_FAILED.exception(
                    "%s cannot join the swarm at %s; is that port open in the firewall? Docker says: %s"
                        .formatted(server, remote, reply.message()));
              }
              session
                  .progress()
                  .await(
                      server + " is ready",
                      () -> nodeOf(server).isUsable() ? List.of() : List.of("it is not"));
            });
  }

  /** The swarm's description of a server, which may have joined only now. */
  public SwarmNode nodeOf(Server server) {
    String id = server.node() == null ? session.infoOf(server).swarm().nodeId() : server.id();
    return session.swarm().node(id);
  }

  public void label(Server server, int number) {
    SwarmNode node = server.node();
    Map<String, String> labels = new HashMap<>(Map.of(Deployment.LABEL, Integer.toString(number)));
    if (!Deployment.NUMBERS.contains(number)) {
      labels.put(Deployment.ADDRESS_LABEL, server.address());
    }
    if (node == null
        || !labels.keySet().stream().allMatch(name -> node.label(name).equals(labels.get(name)))) {
      session
          .progress()
          .change(
              "label %s with trivet=%d".formatted(server, number),
              () ->
                  session
                      .swarm()
                      .updateNode(
                          nodeOf(server).id(), spec -> labels.forEach(spec.child("Labels")::put)));
    }
  }

  public void unlabel(SwarmNode node) {
    session
        .progress()
        .change(
            "remove the label trivet from " + Server.of(node),
            () ->
                session
                    .swarm()
                    .updateNode(
                        node.id(),
                        spec ->
                            List.of(Deployment.LABEL, Deployment.ADDRESS_LABEL, DataDirectory.LABEL)
                                .forEach(spec.child("Labels")::remove)));
  }

  /** Records where the server's node has its data. A volume needs no label. */
  public void labelData(Server server, String source) {
    session
        .progress()
        .change(
            "record that the data of %s is in %s".formatted(server, source),
            () ->
                session
                    .swarm()
                    .updateNode(
                        nodeOf(server).id(),
                        spec -> {
                          if (source.startsWith("/")) {
                            spec.child("Labels").put(DataDirectory.LABEL, source);
                          } else {
                            spec.child("Labels").remove(DataDirectory.LABEL);
                          }
                        }));
  }

  /** Removes a server that is down. A manager must be demoted first. */
  public void remove(SwarmNode node) {
    session
        .progress()
        .change(
            "remove " + Server.of(node) + ", which is down, from the swarm",
            () -> {
              // After --force-new-cluster, a former manager has no status and cannot be demoted.
              if (!node.managerAddress().isEmpty()) {
                session.swarm().updateNode(node.id(), spec -> spec.put("Role", "worker"));
              }
              session
                  .progress()
                  .retry(
                      "the swarm has demoted it",
                      () -> session.manager().delete("/nodes/" + node.id() + "?force=1"));
            });
  }
}
