package dev.trivet.installer.commands;

import dev.trivet.common.ServedLevel;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.docker.swarm.EvictionLabels;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.deployment.ClusterConnection;
import dev.trivet.installer.deployment.Credentials;
import dev.trivet.installer.deployment.DataDirectory;
import dev.trivet.installer.deployment.Deployment;
import dev.trivet.installer.deployment.Drivers;
import dev.trivet.installer.deployment.Image;
import dev.trivet.installer.deployment.Members;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.deployment.ServerCheck;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import dev.trivet.installer.pki.Pem;
import dev.trivet.proto.api.ClusterStatusResponse;
import dev.trivet.proto.api.MemberStatus;
import dev.trivet.proto.services.ServicesCheck;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * {@code trivet swarm status}: the swarm's view of the deployment next to the cluster's own.
 *
 * @param certificateExpiry of the node certificate that expires first; null without TLS
 * @param drivers the state of the volume driver, by server
 * @param problems empty if the deployment could lose a server now
 * @param firewalls on, off, unknown or a problem, by server
 * @param caFingerprint empty without TLS
 */
public record StatusReport(
    List<Node> nodes,
    Map<String, String> drivers,
    int featureLevel,
    boolean hasAuthentication,
    @Nullable Instant certificateExpiry,
    List<String> problems,
    Map<String, String> firewalls,
    String caFingerprint) {
  private static final Duration EXPIRY_WARNING = Duration.ofDays(90);

  /**
   * One node.
   *
   * @param task the state of its container
   * @param state leader, follower, learner, waiting, unreachable or unknown
   * @param data its Docker volume, or its directory on a data disk
   * @param encrypted whether that is on dm-crypt: yes, no or unknown
   */
  public record Node(
      String name,
      String server,
      String address,
      String task,
      String state,
      String image,
      String data,
      String encrypted) {}

  public static StatusReport collect(SwarmSession session) {
    return collect(session, _ -> {});
  }

  /**
   * The same, with the details of the services.
   *
   * @param services is not called if the cluster does not respond
   */
  public static StatusReport collect(SwarmSession session, Consumer<ServicesCheck> services) {
    Deployment deployment = Deployment.require(session);
    Credentials credentials = Credentials.read(session, deployment);
    List<String> problems = new ArrayList<>();
    ClusterStatusResponse status = ClusterStatusResponse.getDefaultInstance();
    boolean hasAuthentication = false;
    try (ClusterConnection cluster =
        new ClusterConnection(session, deployment.hosts(), credentials)) {
      hasAuthentication = cluster.logIn();
      status = cluster.status();
      ServedLevel.require(status.getFeatureLevel());
      problems.addAll(Members.problems(status, deployment.numbers(), 0));
      if (!hasAuthentication && deployment.hasTls() && !credentials.rootPassword().isEmpty()) {
        problems.add("authentication is off; 'trivet swarm install' turns it on");
      }
      ServicesCheck check = ServiceStatus.check(session.manager(), cluster.client());
      services.accept(check);
      problems.addAll(ServiceStatus.problems(check));
    } catch (TrivetException e) {
      if (!Steps.isTransient(e.code())) {
        throw e;
      }
      problems.add("the cluster does not respond: " + e.getMessage());
    }
    problems.addAll(ServiceOutages.problems(new DockerApi(session.manager())));
    Heartbeat.problem(session).ifPresent(problems::add);
    Map<String, String> firewalls = new LinkedHashMap<>();
    Map<Integer, String> encrypted = new HashMap<>();
    for (SwarmNode server : session.swarm().nodes()) {
      ServerCheck check = ServerCheck.of(session, deployment, server);
      // A lost server may have the name and the address of its replacement.
      firewalls.merge(
          Server.of(server).toString(),
          check.firewall(),
          (other, own) -> server.isDown() ? other : own);
      deployment.numberOn(server).ifPresent(number -> encrypted.put(number, check.encryption()));
    }
    Map<String, String> checked = new LinkedHashMap<>(firewalls);
    checked.keySet().retainAll(deployment.usableServers().stream().map(Server::toString).toList());
    problems.addAll(ServerCheck.firewallProblems(checked));
    List<Node> nodes = new ArrayList<>();
    for (int number : deployment.numbers()) {
      nodes.add(
          describe(
              session,
              deployment,
              status,
              number,
              encrypted.getOrDefault(number, ServerCheck.UNKNOWN),
              problems));
    }
    if (!deployment.nodes().values().stream()
        .map(Image::of)
        .allMatch(Image.of(deployment.anyNode())::isSame)) {
      problems.add("the nodes run different images; finish with 'trivet swarm upgrade'");
    }
    Optional<Instant> expiry =
        credentials.certificates().stream()
            .map(certificate -> certificate.getNotAfter().toInstant())
            .min(Comparator.naturalOrder());
    expiry
        .filter(end -> end.isBefore(Instant.now().plus(EXPIRY_WARNING)))
        .ifPresent(end ->
            problems.add(
                "the nodes' certificate is valid only until "
                    + end
                    + "; run 'trivet swarm rotate-certs'"));
    return new StatusReport(
        nodes,
        drivers(session, deployment, problems),
        status.getFeatureLevel(),
        hasAuthentication,
        expiry.orElse(null),
        problems,
        firewalls,
        credentials.ca().isEmpty() ? "" : Pem.fingerprint(Pem.certificate(credentials.ca())));
  }

  private static Node describe(
      SwarmSession session,
      Deployment deployment,
      ClusterStatusResponse status,
      int number,
      String encrypted,
      List<String> problems) {
    String name = Deployment.memberName(number);
    Service service = deployment.node(number);
    List<SwarmNode> servers = deployment.labelled(number);
    String task =
        session.swarm().tasks(service).stream().findFirst().map(Task::describe).orElse("none");
    if (servers.size() != 1) {
      problems.add("%d servers have the label trivet=%d".formatted(servers.size(), number));
    } else if (servers.getFirst().state().equals("drain")) {
      task = "server is drain";
      problems.add(
          "the server of %s is drained; 'trivet swarm maintenance end %s' brings it back"
              .formatted(name, servers.getFirst().address()));
    } else if (EvictionLabels.isEvicted(servers.getFirst())) {
      task = "server is " + servers.getFirst().state();
      problems.add(
          "the server of %s does not respond; if it is lost for good, run 'trivet swarm replace-server %s SERVER'"
              .formatted(name, name));
    } else if (!servers.getFirst().isUsable()) {
      task = "server is " + servers.getFirst().state();
      problems.add(
          "the server of %s is '%s'; if it is lost, run 'trivet swarm replace-server %s SERVER'"
              .formatted(name, servers.getFirst().state(), name));
    } else if (service.spec().hasLabel(DataDirectory.MOVED_FROM_LABEL)) {
      problems.add(
          "the move of %s's data is unfinished; if it was interrupted, run 'trivet swarm move-data' again"
              .formatted(name));
    } else if (DataDirectory.isAwaitedBy(session.swarm().tasks(service))) {
      task = "waiting for its disk";
      problems.add(
          "%1$s waits for %2$s; mount its disk, or if that is lost, mount a new one and run 'trivet swarm replace-server %1$s'"
              .formatted(name, DataDirectory.sourceOf(service)));
    }
    String state =
        Members.isWaiting(status, number)
            ? "waiting"
            : Members.find(status, number).map(StatusReport::stateOf).orElse("unknown");
    String server = servers.isEmpty() ? "-" : servers.getFirst().hostname();
    return new Node(
        name,
        server,
        deployment.host(number),
        task,
        state,
        Image.of(service).toString(),
        DataDirectory.sourceOf(service),
        encrypted);
  }

  private static String stateOf(MemberStatus member) {
    if (!member.getIsReachable()) {
      return "unreachable";
    }
    if (!member.getRole().equals("VOTER")) {
      return member.getRole().toLowerCase(Locale.ROOT);
    }
    return member.getIsLeader() ? "leader" : "follower";
  }

  private static Map<String, String> drivers(
      SwarmSession session, Deployment deployment, List<String> problems) {
    Map<String, String> drivers = new LinkedHashMap<>();
    if (deployment.agent() == null) {
      problems.add("the volume driver is not deployed; run 'trivet swarm install'");
      return drivers;
    }
    new Drivers(session)
        .states()
        .forEach((server, state) -> {
          drivers.put(server.toString(), state);
          if (state.startsWith(ServerCheck.UNKNOWN)) {
            problems.add("the state of the volume driver on " + server + " is " + state);
          } else if (state.contains("No such image")) {
            problems.add(server + " does not have the image; 'trivet swarm install' copies it");
          } else if (!Drivers.isServing(state)) {
            problems.add("the volume driver on " + server + " is not ready");
          }
        });
    return drivers;
  }
}
