package dev.trivet.installer.deployment;

import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The servers of an installation, checked and with the image, and the steps that make them a swarm.
 */
public final class ServerPlan {
  private final SwarmSession session;
  private final Preflight preflight;
  private final List<Server> nodeServers;
  private final List<Server> checked;
  private final @Nullable Server founder;
  private final Set<String> addressesInUse;
  private List<String> exposures = List.of();

  private ServerPlan(
      SwarmSession session,
      Preflight preflight,
      List<Server> nodeServers,
      List<Server> checked,
      @Nullable Server founder,
      Set<String> addressesInUse) {
    this.session = session;
    this.preflight = preflight;
    this.nodeServers = nodeServers;
    this.checked = checked;
    this.founder = founder;
    this.addressesInUse = addressesInUse;
  }

  /**
   * Chooses and checks the servers. A server that has no node and was not named may fail its check:
   * it then only gets no driver.
   *
   * @throws TrivetException CHECK_FAILED, with nothing changed
   */
  public static ServerPlan check(
      SwarmSession session, Deployment deployment, List<String> names, Image image, int s3Port) {
    Preflight preflight = new Preflight(session, image);
    preflight.setS3Port(s3Port);
    Set<String> addressesInUse = new HashSet<>(names);
    Server founder = null;
    if (!session.hasSwarm()) {
      names.forEach(SwarmSession::requireAddress);
      Set<String> own = preflight.ofManager().addresses();
      addressesInUse.addAll(own);
      founder = new Server(ownAddress(names, own), null);
      session.setManagerAddress(founder.address());
    }
    List<Server> named =
        names.stream().map(name -> session.find(name, deployment.servers())).toList();
    List<Server> nodeServers = Placement.choose(deployment, named);
    List<Server> checked = new ArrayList<>(nodeServers);
    named.stream().filter(server -> !contains(checked, server)).forEach(checked::add);
    List<Server> newNodes =
        Deployment.NUMBERS.stream()
            .filter(number -> !deployment.nodes().containsKey(number))
            .map(number -> nodeServers.get(number - 1))
            .toList();
    preflight.require(checked, newNodes);
    for (Server server : deployment.usableServers()) {
      if (!contains(checked, server)) {
        try {
          preflight.require(List.of(server), List.of());
          checked.add(server);
        } catch (TrivetException e) {
          session.progress().say("warning: " + server + " cannot use volumes: " + e.getMessage());
        }
      }
    }
    return new ServerPlan(session, preflight, nodeServers, checked, founder, addressesInUse);
  }

  private static String ownAddress(List<String> names, Set<String> own) {
    return names.stream()
        .filter(own::contains)
        .findFirst()
        .orElseThrow(() ->
            ErrorCode.CHECK_FAILED.exception(
                "none of the addresses is this server's, which has %s; run the command on one of the servers, or set DOCKER_HOST=ssh://SERVER"
                    .formatted(String.join(", ", new TreeSet<>(own)))));
  }

  private static boolean contains(List<Server> servers, Server server) {
    return servers.stream().anyMatch(other -> Placement.isSame(other, server));
  }

  /** Keeps the image on the servers, and returns it as services must name it. */
  public Image retainImage() {
    return preflight.retain(checked);
  }

  /** Closes Trivet's and swarm's ports to the public side, or all if that is wanted or in use. */
  public void protect(Deployment deployment, Image image, boolean wantsFirewall) {
    HostPrograms programs = new HostPrograms(session, image);
    if (wantsFirewall || programs.hasFirewall()) {
      programs.installFirewall(checked, deployment);
    } else {
      for (Server server : checked) {
        boolean hasNode =
            nodeServers.contains(server) || deployment.hosts().contains(server.address());
        preflight.closePorts(
            server, programs, hasNode, checked, deployment, /* isRequired= */ true);
      }
      exposures = preflight.exposures();
    }
  }

  /** Creates or extends the swarm, and labels the nodes' servers. */
  public void apply() {
    SwarmSetup setup = new SwarmSetup(session);
    if (founder != null) {
      setup.create(founder.address(), addressesInUse);
    }
    checked.stream()
        .filter(server -> server.node() == null && !server.equals(founder))
        .forEach(setup::join);
    Deployment.NUMBERS.forEach(number -> setup.label(nodeServers.get(number - 1), number));
    if (session.hasSwarm()
        && !session.progress().isDryRun()
        && session.swarm().nodes().stream().filter(SwarmNode::isManager).count() < 3) {
      session
          .progress()
          .say(
              "warning: with fewer than three managers, the swarm cannot move services when a manager is lost; see 'docker node promote'");
    }
  }

  public int mtu() {
    return preflight.mtu();
  }

  /** Reports public addresses and a low MTU, which the operator must act on. */
  public void warnAboutNetwork() {
    exposures.forEach(session.progress()::say);
    if (mtu() < Preflight.DEFAULT_MTU) {
      session
          .progress()
          .say(
              ("warning: the servers' MTU is %1$d; run 'export %2$s=%1$d' before you deploy an example."
                      + " For other networks, see docs/how-to/deploy-swarm.md#mtu")
                  .formatted(mtu(), StackVariables.MTU));
    }
  }

  public List<Server> nodeServers() {
    return nodeServers;
  }

  /** The addresses of the three nodes. */
  public List<String> hosts() {
    return nodeServers.stream().map(Server::address).toList();
  }

  public boolean isChecked(Server server) {
    return contains(checked, server);
  }
}
