package dev.trivet.installer.commands;

import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Credentials;
import dev.trivet.installer.deployment.DataDirectory;
import dev.trivet.installer.deployment.DataDisk;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Drivers;
import dev.trivet.installer.deployment.FetchStatus;
import dev.trivet.installer.deployment.HelperTask;
import dev.trivet.installer.deployment.HostPrograms;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.Members;
import dev.trivet.installer.deployment.Nodes;
import dev.trivet.installer.deployment.Placement;
import dev.trivet.installer.deployment.Preflight;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.deployment.SwarmSetup;
import dev.trivet.installer.pki.CertificateAuthority;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code trivet swarm replace-server}: starts a lost node on another server, or on the same one
 * with an empty disk, and copies the data to it. The other nodes are not restarted.
 */
public final class ServerReplacement {
  private final SwarmSession session;
  private final Steps progress;
  private final int number;
  private final String member;

  /**
   * Prepares the replacement.
   *
   * @param node its name, such as n2
   */
  public ServerReplacement(SwarmSession session, String node) {
    this.session = session;
    this.progress = this.session.progress();
    this.number = Deployment.numberOf(node);
    this.member = Deployment.memberName(number);
  }

  /**
   * Replaces the server.
   *
   * @param serverName the new server; empty for the one at the node's present address
   * @param caKey null for the key in the swarm
   * @return the cluster's endpoints afterwards
   */
  public String run(String serverName, @Nullable Path caKey) {
    Deployment deployment = Deployment.require(session);
    deployment.requireNode(number);
    HelperTask.removeAbandoned(session);
    Credentials credentials = Credentials.read(session, deployment);
    Server server =
        session.find(
            serverName.isBlank() ? deployment.host(number) : serverName.strip(),
            deployment.servers());
    requireFree(deployment, server);
    List<String> hosts =
        Deployment.NUMBERS.stream()
            .map(each -> each == number ? server.address() : deployment.host(each))
            .toList();
    List<String> others = deployment.without(number).hosts();

    try (ClusterConnection cluster = new ClusterConnection(session, others, credentials)) {
      Nodes nodes = new Nodes(session, cluster);
      nodes.awaitLogin();
      nodes.awaitHealthyMembers(deployment.without(number).numbers());
      boolean isPlaced =
          deployment.host(number).equals(server.address())
              && deployment.labelled(number).stream()
                  .anyMatch(node -> node.id().equals(server.id()));
      ClusterStatusResponse status = cluster.status();
      boolean isWaiting = Members.isWaiting(status, number);
      boolean isReachable =
          Members.find(status, number).filter(MemberStatus::getIsReachable).isPresent();
      if (isPlaced && !isWaiting && !isReachable) {
        DataDirectory.of(deployment.node(number))
            .ifPresent(directory ->
                new DataDisk(session, server, Image.of(deployment.node(number)), directory)
                    .create());
        // Its list of the other members is stale if they were replaced.
        reconfigure(deployment, server, hosts, null).run();
      } else if (!isPlaced) {
        if (isReachable && !isWaiting) {
          throw ErrorCode.CHECK_FAILED.exception(
              "%s is running on %s; to move it all the same, drain or shut down that server first"
                  .formatted(member, deployment.host(number)));
        }
        place(deployment, credentials, server, hosts, caKey);
      }
      addMember(deployment, cluster, nodes);
    }
    new HostPrograms(session, Image.of(deployment.node(number))).installWrapper();
    if (deployment.agent() != null) {
      updateDrivers(hosts, server);
    }
    session.repositoryServices().useEndpoints(Deployment.endpointsOf(hosts));
    new ClientConfiguration(session.options().clientDirectory())
        .replaceEndpoints(others.getFirst(), hosts);
    return Deployment.endpointsOf(hosts);
  }

  private void requireFree(Deployment deployment, Server server) {
    SwarmNode node = server.node();
    for (int other : deployment.without(number).numbers()) {
      if (deployment.host(other).equals(server.address())
          || (node != null && deployment.labelled(other).contains(node))) {
        throw ErrorCode.CHECK_FAILED.exception(
            "%s runs %s; each node needs its own server"
                .formatted(server, Deployment.memberName(other)));
      }
    }
    server.requireUsable();
  }

  private void place(
      Deployment deployment,
      Credentials credentials,
      Server server,
      List<String> hosts,
      @Nullable Path caKey) {
    CertificateAuthority.Issued issued = null;
    if (deployment.hasTls() && !deployment.host(number).equals(server.address())) {
      List<String> names =
          Stream.of(hosts, List.of(server.address()), Secrets.LOCAL_NAMES, credentials.names())
              .flatMap(List::stream)
              .collect(Collectors.toCollection(ArrayList::new));
      names.removeIf(deployment.host(number)::equals);
      issued = credentials.authority(caKey).issue(names, Instant.now());
    }
    Image image =
        new Preflight(session, Image.of(deployment.node(number)))
            .prepare(server, deployment.without(number));

    Optional<DataDisk> disk =
        DataDirectory.of(deployment.node(number))
            .map(directory -> new DataDisk(session, server, image, directory));
    disk.ifPresent(DataDisk::create);
    SwarmSetup setup = new SwarmSetup(session);
    for (SwarmNode old : deployment.labelled(number)) {
      if (old.isDown() || (server.node() == null && old.address().equals(server.address()))) {
        setup.remove(old);
      } else {
        setup.unlabel(old);
      }
    }
    if (server.node() == null) {
      setup.join(server);
    }
    session
        .swarm()
        .update(
            Deployment.serviceName(number),
            service -> service.setImage(image.name(), image.reference()));
    disk.ifPresent(DataDisk::label);
    // The label comes last: until then the swarm has no server on which to start the node.
    progress.change(
        "give " + member + " the address " + server.address(),
        reconfigure(deployment, server, hosts, issued));
    setup.label(new Server(server.address(), setup.nodeOf(server)), number);
  }

  private Runnable reconfigure(
      Deployment deployment,
      Server server,
      List<String> hosts,
      CertificateAuthority.@Nullable Issued issued) {
    Consumer<ServiceEditor> change =
        service -> {
          service.setVariable("TRIVET_HOST", server.address());
          service.setVariable("TRIVET_INITIAL", initialMembers(hosts));
        };
    if (issued != null) {
      Secrets secrets = new Secrets(session);
      Secrets.Pair pair = Secrets.nextPair(deployment.secrets());
      secrets.store(pair, () -> issued);
      change = change.andThen(secrets.using(pair));
    }
    Consumer<ServiceEditor> complete = change;
    return () -> session.swarm().update(Deployment.serviceName(number), complete);
  }

  static String initialMembers(List<String> hosts) {
    return Deployment.NUMBERS.stream()
        .map(each ->
            "%1$s=%2$s:2380/%2$s:2381/%2$s:2379"
                .formatted(Deployment.memberName(each), hosts.get(each - 1)))
        .collect(Collectors.joining(","));
  }

  /** Each round takes the next step that the status calls for, so an interrupted run continues. */
  private void addMember(Deployment deployment, ClusterConnection cluster, Nodes nodes) {
    Supplier<List<String>> running = nodes.watch(number);
    FetchStatus fetches = new FetchStatus(List.of(number));
    progress.await(
        member + " has joined",
        () -> {
          ClusterStatusResponse status = cluster.status();
          fetches.observe(status);
          try {
            if (Members.isWaiting(status, number)) {
              progress.change(
                  "copy the data to " + member,
                  () -> {
                    var _ =
                        status.hasLayout()
                            ? cluster.client().cluster().addStorage(member, "")
                            : cluster.client().cluster().add(member);
                  });
              return List.of("it was added as a learner");
            }
            Optional<MemberStatus> found =
                Members.find(status, number).filter(MemberStatus::getIsReachable);
            if (found.isEmpty()) {
              return Stream.concat(
                      Stream.of("it has not contacted the others"), running.get().stream())
                  .toList();
            }
            // With a layout, the leader decides who votes.
            if (!status.hasLayout() && !found.get().getRole().equals("VOTER")) {
              var _ = cluster.client().cluster().promote(member);
            }
            return List.of();
          } catch (TrivetException e) {
            if (Set.of(ErrorCode.LEARNER_NOT_READY, ErrorCode.COPIES_MISSING, ErrorCode.NO_NEWCOMER)
                .contains(e.code())) {
              return List.of(String.valueOf(e.getMessage()));
            }
            throw e;
          }
        },
        fetches::takeProgress);
    nodes.awaitRunning(number);
    nodes.awaitHealthy(List.of(number));
    nodes.awaitHealthyMembers(deployment.numbers());
    progress.say(member + " has joined and holds its data");
  }

  /** The endpoints are the agent's last argument. */
  private void updateDrivers(List<String> hosts, Server added) {
    List<String> arguments =
        new ArrayList<>(session.swarm().service(Deployment.AGENT).container().arguments());
    String endpoints = Deployment.endpointsOf(hosts);
    if (!arguments.isEmpty() && !arguments.getLast().equals(endpoints)) {
      arguments.set(arguments.size() - 1, endpoints);
      progress.change(
          "give the volume drivers the new address",
          () -> session.swarm().update(Deployment.AGENT, agent -> agent.setArguments(arguments)));
    }
    new Drivers(session)
        .await(server -> hosts.contains(server.address()) || Placement.isSame(server, added));
  }
}
