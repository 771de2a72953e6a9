package dev.trivet.installer.deployment;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.DockerInfo;
import dev.trivet.docker.model.Platform;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Checks servers and gets the image to them. The two go together because the checks run in the
 * image. If a check fails, the copies that were made for it are removed again.
 */
public final class Preflight {
  /** What Docker assumes of the network below an overlay network. */
  static final int DEFAULT_MTU = 1500;

  private static final HostScript PROBE =
      new HostScript(HostFacts.SCRIPT, Map.of("/host-dev", "/dev"), List.of());

  private final SwarmSession session;
  private final Image image;
  private final Map<Daemon, List<String>> received = new HashMap<>();
  private final Map<Server, HostFacts> probed = new LinkedHashMap<>();
  private List<Integer> nodePorts = Deployment.portsWith(Deployment.S3_PORT);
  private boolean hasOtherId;

  public Preflight(SwarmSession session, Image image) {
    this.session = session;
    this.image = image;
  }

  /** Checks the servers of new nodes for this S3 port instead of the default. */
  void setS3Port(int port) {
    nodePorts = Deployment.portsWith(port);
  }

  /**
   * Afterwards every server has the image, except in a dry run.
   *
   * @param newNodes those of the servers on which a node will start
   * @throws TrivetException CHECK_FAILED with the problems of all servers
   */
  public void require(List<Server> servers, Collection<Server> newNodes) {
    String architecture =
        image
            .nameOn(session.manager())
            .filter(_ -> !image.isInRegistry())
            .map(name -> session.docker().image(name).architecture())
            .orElse("");
    try {
      failOnProblems(servers, server -> Requirements.ofEngine(platformOf(server), architecture));
      failOnProblems(
          servers.stream()
              .filter(server -> server.node() == null || newNodes.contains(server))
              .filter(session::isDirect)
              .toList(),
          server -> Requirements.ofConfiguration(session.infoOf(server)));
      failOnProblems(servers, server -> checkHost(server, newNodes.contains(server)));
    } catch (TrivetException e) {
      received.forEach(
          (daemon, names) -> names.forEach(name -> daemon.send("DELETE", "/images/" + name, null)));
      throw e;
    } finally {
      received.clear();
    }
  }

  /**
   * Gives the image its fixed tag on these servers, once all checks have passed.
   *
   * @return the image as services must name it
   * @throws TrivetException DOCKER_FAILED if services need the tag and a server cannot get it
   */
  public Image retain(List<Server> servers) {
    Image result = hasOtherId ? image.byFixedTag() : image;
    for (Server server : servers) {
      try {
        image.retain(session, server);
      } catch (TrivetException e) {
        if (!result.equals(image)) {
          throw e.code()
              .exception(
                  "the servers use different image stores, so the image needs a tag on %s: %s"
                      .formatted(server, e.getMessage()),
                  e);
        }
        if (!image.isByFixedTag()) {
          session
              .progress()
              .say(
                  "warning: unless you have run 'docker tag %s %s' on %s, a build there may delete the image: %s"
                      .formatted(
                          image.reference(),
                          image.byFixedTag().reference(),
                          server,
                          e.getMessage()));
        }
      }
    }
    return result;
  }

  /**
   * Readies a server for one more node of a deployment: the checks, the image and the firewall.
   *
   * @param deployment without a server that this one replaces
   * @return the image as that node's service must name it
   */
  public Image prepare(Server server, Deployment deployment) {
    setS3Port(deployment.s3Port());
    require(List.of(server), List.of(server));
    List<Server> servers =
        Stream.concat(
                Stream.of(server),
                deployment.usableServers().stream()
                    .filter(other -> !Placement.isSame(other, server)))
            .toList();
    Image result = retain(hasOtherId ? servers : List.of(server));
    HostPrograms programs = new HostPrograms(session, result);
    if (programs.hasFirewall()) {
      programs.installFirewall(servers, deployment);
    } else {
      for (Server each : servers) {
        boolean isNew = each.equals(server);
        boolean hasNode = isNew || deployment.hosts().contains(each.address());
        closePorts(each, programs, hasNode, servers, deployment, isNew);
      }
      exposures().forEach(session.progress()::say);
    }
    new Drivers(session).useFixedTag(deployment, result);
    return result;
  }

  /** The facts of the manager's server, before it is in a swarm. */
  HostFacts ofManager() {
    // First, because the probe cannot start under userns-remap.
    DockerInfo info = session.docker().info();
    failOnProblems(List.of(info.name()), _ -> Requirements.ofConfiguration(info));
    if (image.isInRegistry() && !session.manager().hasImage(image.reference())) {
      session.progress().say("pull " + image);
      session.manager().pull(image.reference());
    }
    return parse(PROBE.direct(session.manager(), image));
  }

  /**
   * See {@link HostPrograms#closePorts}. A server without a public address may lack what that
   * needs.
   *
   * @throws TrivetException CHECK_FAILED if the ports of a public server would stay open
   */
  void closePorts(
      Server server,
      HostPrograms programs,
      boolean hasNode,
      List<Server> admitted,
      Deployment deployment,
      boolean isRequired) {
    try {
      programs.closePorts(
          server,
          Exposure.ownPorts(hasNode ? nodePorts : List.of()),
          admitted,
          deployment,
          isRequired);
    } catch (TrivetException e) {
      HostFacts facts = probed.get(server);
      String problem = "cannot close the ports of %s: %s".formatted(server, e.getMessage());
      if (facts != null && Exposure.warning(server, facts).isPresent()) {
        throw ErrorCode.CHECK_FAILED.exception(problem, e);
      }
      session.progress().say("warning: " + problem);
    }
  }

  /** A warning for each checked server that has a public address. */
  List<String> exposures() {
    return probed.entrySet().stream()
        .flatMap(each -> Exposure.warning(each.getKey(), each.getValue()).stream())
        .toList();
  }

  /** The lowest MTU at the checked servers' addresses, and at most the default. */
  public int mtu() {
    return probed.entrySet().stream()
        .mapToInt(each -> each.getValue().mtus().getOrDefault(each.getKey().address(), DEFAULT_MTU))
        .reduce(DEFAULT_MTU, Math::min);
  }

  private List<String> checkHost(Server server, boolean getsNode) {
    Optional<HostFacts> found = probe(server);
    found.ifPresent(facts -> probed.put(server, facts));
    return found
        .map(facts -> Requirements.ofHost(server, facts, getsNode ? nodePorts : List.of()))
        .orElse(List.of());
  }

  private static <S> void failOnProblems(List<S> servers, Function<S, List<String>> check) {
    List<String> problems = new ArrayList<>();
    servers.forEach(
        server -> check.apply(server).forEach(problem -> problems.add(server + " " + problem)));
    if (!problems.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(String.join(". ", problems));
    }
  }

  private Platform platformOf(Server server) {
    SwarmNode node = server.node();
    return node == null ? session.infoOf(server).platform() : node.platform();
  }

  private Optional<HostFacts> probe(Server server) {
    session.progress().say("check " + server);
    if (!session.isDirect(server)) {
      Optional<HostFacts> facts = PROBE.throughSwarm(session, server, image).map(Preflight::parse);
      if (facts.isPresent()) {
        return facts;
      }
    }
    Daemon daemon = session.daemonOf(server);
    if (image.nameOn(daemon).isEmpty()) {
      session
          .progress()
          .change(
              (image.isInRegistry() ? "pull %s on %s" : "copy %s to %s").formatted(image, server),
              () -> received.put(daemon, image.deliver(session.manager(), daemon)));
      if (session.progress().isDryRun()) {
        session
            .progress()
            .say(
                "the kernel, FUSE, disk and ports of "
                    + server
                    + " cannot be checked without the image");
        return Optional.empty();
      }
    }
    hasOtherId |= !daemon.hasImage(image.reference());
    return Optional.of(parse(PROBE.direct(daemon, image)));
  }

  private static HostFacts parse(List<String> lines) {
    if (!lines.contains("done")) {
      throw ErrorCode.DOCKER_FAILED.exception(
          "the check of a server did not finish: " + String.join(" ", lines));
    }
    return HostFacts.parse(lines);
  }
}
