package dev.trivet.installer.commands;

import dev.trivet.common.ServedLevel;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Credentials;
import dev.trivet.installer.deployment.DataDirectory;
import dev.trivet.installer.deployment.DataDisk;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Drivers;
import dev.trivet.installer.deployment.HelperTask;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.Members;
import dev.trivet.installer.deployment.Nodes;
import dev.trivet.installer.deployment.Placement;
import dev.trivet.installer.deployment.Preflight;
import dev.trivet.installer.deployment.Secrets;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.deployment.SwarmSetup;
import dev.trivet.installer.pki.CertificateAuthority;
import dev.trivet.proto.api.ClusterStatusResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code trivet swarm add-node}: a further node, which holds a share of the data. Its service is a
 * copy of the first node's, with the operator's settings.
 */
public final class NodeAddition {
  private final SwarmSession session;

  public NodeAddition(SwarmSession session) {
    this.session = session;
  }

  /**
   * Adds the node, or continues an interrupted addition on that server.
   *
   * @param zone empty for none
   * @param caKey null for the key in the swarm
   * @return the node's name
   */
  public String run(String serverName, String zone, @Nullable Path caKey) {
    if (!zone.matches("[A-Za-z0-9._-]{0,63}")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a zone has up to 63 letters, digits, dots, hyphens and underscores, got '" + zone + "'");
    }
    Deployment deployment = Deployment.require(session);
    HelperTask.removeAbandoned(session);
    Server server = session.find(serverName, deployment.servers());
    Credentials credentials = Credentials.read(session, deployment);
    try (ClusterConnection cluster =
        new ClusterConnection(session, firstHosts(deployment), credentials)) {
      Nodes nodes = new Nodes(session, cluster);
      nodes.awaitLogin();
      int number = numberFor(server, deployment, cluster.status());
      SwarmSetup setup = new SwarmSetup(session);
      boolean isNew = !deployment.nodes().containsKey(number);
      if (isNew) {
        place(number, server, deployment, credentials, caKey);
      }
      // The label comes last: an interrupted run then finds the node by its service.
      setup.label(
          new Server(isNew ? server.address() : deployment.host(number), setup.nodeOf(server)),
          number);
      addMember(number, zone, cluster, nodes);
      if (deployment.agent() != null) {
        new Drivers(session).await(other -> Placement.isSame(other, server));
      }
      return Deployment.memberName(number);
    }
  }

  /**
   * The number of the added node on this server, or else the lowest that nothing uses.
   *
   * @throws TrivetException CHECK_FAILED if the server cannot get a node
   */
  static int numberFor(Server server, Deployment deployment, ClusterStatusResponse status) {
    ServedLevel.require(status.getFeatureLevel());
    SwarmNode node = server.node();
    server.requireUsable();
    for (int number : deployment.numbers()) {
      List<String> labelled = deployment.labelled(number).stream().map(SwarmNode::id).toList();
      if (deployment.host(number).equals(server.address()) || labelled.contains(server.id())) {
        if (Deployment.NUMBERS.contains(number)
            || node == null
            || !labelled.stream().allMatch(server.id()::equals)) {
          throw ErrorCode.CHECK_FAILED.exception(
              "%1$s is the server of %2$s; if that has lost its disk, run 'trivet swarm replace-server %2$s'"
                  .formatted(server, Deployment.memberName(number)));
        }
        return number;
      }
    }
    if (deployment.uninstalledNodes().containsValue(server.address())) {
      throw ErrorCode.CHECK_FAILED.exception(
          server
              + " has the label of a node without a service; start that with 'trivet swarm install', or remove the label trivet");
    }
    return IntStream.iterate(1, number -> number + 1)
        .filter(number ->
            !deployment.nodes().containsKey(number)
                && deployment.labelled(number).isEmpty()
                && Members.find(status, number).isEmpty())
        .findFirst()
        .orElseThrow();
  }

  private void place(
      int number,
      Server server,
      Deployment deployment,
      Credentials credentials,
      @Nullable Path caKey) {
    // First, because a missing CA key must stop the command before any change.
    List<String> names =
        Stream.of(credentials.names(), Secrets.LOCAL_NAMES, List.of(server.address()))
            .flatMap(List::stream)
            .toList();
    CertificateAuthority.Issued issued =
        deployment.hasTls() ? credentials.authority(caKey).issue(names, Instant.now()) : null;
    Image image = new Preflight(session, Image.of(deployment.node(1))).prepare(server, deployment);
    Optional<DataDisk> disk =
        DataDirectory.of(deployment.node(1))
            .map(first ->
                new DataDisk(session, server, image, new DataDirectory(first.disk(), number)));
    disk.ifPresent(DataDisk::requireUnused);
    disk.ifPresent(DataDisk::create);
    if (server.node() == null) {
      new SwarmSetup(session).join(server);
    }
    new SwarmSetup(session)
        .labelData(
            server, disk.map(own -> own.directory().path()).orElse(Deployment.volumeName(number)));
    Consumer<ServiceEditor> certificate = _ -> {};
    if (issued != null) {
      Secrets secrets = new Secrets(session);
      Secrets.Pair pair = Secrets.nextPair(deployment.secrets());
      secrets.store(pair, () -> issued);
      certificate = secrets.using(pair);
    }
    deploy(
        session,
        number,
        server.address(),
        image,
        disk.map(DataDisk::directory).orElse(null),
        certificate);
  }

  /** Creates an added node's service, with a Docker volume if the directory is null. */
  static void deploy(
      SwarmSession session,
      int number,
      String host,
      Image image,
      @Nullable DataDirectory directory,
      Consumer<ServiceEditor> certificate) {
    ServiceEditor service = serviceFor(number, host, Deployment.read(session.swarm()));
    service.setImage(image.name(), image.reference());
    if (directory != null) {
      DataDirectory.setSource(service, directory.path());
    }
    certificate.accept(service);
    session
        .progress()
        .change(
            "deploy %s on %s".formatted(Deployment.memberName(number), host),
            () -> session.swarm().create(service.json()));
  }

  static ServiceEditor serviceFor(int number, String host, Deployment deployment) {
    ServiceEditor service = deployment.node(1).spec().edit();
    service.json().put("Name", Deployment.serviceName(number));
    service.setReplicas(1);
    service.setConstraints(List.of("node.labels." + Deployment.LABEL + " == " + number));
    service
        .json()
        .list("TaskTemplate", "Networks")
        .forEach(network -> network.put("Aliases", List.of("node-" + number)));
    service
        .mounts(mount -> mount.source().equals(Deployment.volumeName(1)))
        .forEach(mount -> mount.put("Source", Deployment.volumeName(number)));
    if (DataDirectory.of(deployment.node(1)).isPresent()) {
      DataDirectory.setSource(service, Deployment.volumeName(number));
    }
    service.removeLabel(DataDirectory.MOVED_FROM_LABEL);
    service.setVariable("TRIVET_NAME", Deployment.memberName(number));
    service.setVariable("TRIVET_HOST", host);
    service.setVariable("TRIVET_INITIAL", ServerReplacement.initialMembers(firstHosts(deployment)));
    return service;
  }

  private static List<String> firstHosts(Deployment deployment) {
    return Deployment.NUMBERS.stream().map(deployment::host).toList();
  }

  private void addMember(int number, String zone, ClusterConnection cluster, Nodes nodes) {
    String name = Deployment.memberName(number);
    Supplier<List<String>> running = nodes.watch(number);
    session.progress().say("add " + name + " to the cluster");
    session
        .progress()
        .await(
            name + " is a member",
            () -> {
              if (Members.find(cluster.status(), number).isEmpty()) {
                return Stream.concat(
                        Stream.of("it has not contacted the others"), running.get().stream())
                    .toList();
              }
              try {
                var _ = cluster.client().cluster().addStorage(name, zone);
                return List.of();
              } catch (TrivetException e) {
                if (e.code() != ErrorCode.NO_NEWCOMER) {
                  throw e;
                }
                return List.of(String.valueOf(e.getMessage()));
              }
            });
    nodes.awaitRunning(number);
  }
}
