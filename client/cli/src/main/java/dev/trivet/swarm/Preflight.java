package dev.trivet.swarm;

import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.swarm.docker.Daemon;
import dev.trivet.swarm.docker.Json;
import dev.trivet.swarm.docker.SwarmNode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Checks servers and gets the image to them. The two go together because the checks run in the
 * image. If a check fails, the copies that were made for it are removed again.
 */
final class Preflight {
  /** What Docker assumes of the network below an overlay network. */
  static final int DEFAULT_MTU = 1500;

  private final Session session;
  private final Image image;
  private final List<Daemon> received = new ArrayList<>();
  private final Map<Server, HostFacts> probed = new LinkedHashMap<>();

  Preflight(Session session, Image image) {
    this.session = session;
    this.image = image;
  }

  /**
   * Afterwards every server has the image, under a tag that no build moves, except in a dry run.
   *
   * @param newNodes those of the servers on which a node will start
   * @throws TrivetException CHECK_FAILED with the problems of all servers
   */
  void require(List<Server> servers, Collection<Server> newNodes) {
    String architecture =
        image.isInRegistry() || !session.manager().hasImage(image.reference())
            ? ""
            : session.manager().get("/images/" + image.reference() + "/json").text("Architecture");
    try {
      failOnProblems(servers, server -> Requirements.ofEngine(reportOf(server), architecture));
      failOnProblems(
          servers.stream()
              .filter(server -> server.node() == null || newNodes.contains(server))
              .filter(session::isDirect)
              .toList(),
          server -> Requirements.ofConfiguration(session.daemonOf(server).get("/info")));
      failOnProblems(servers, server -> checkHost(server, newNodes.contains(server)));
    } catch (TrivetException e) {
      received.forEach(daemon -> daemon.send("DELETE", "/images/" + image.reference(), null));
      throw e;
    } finally {
      received.clear();
    }
    image.retain(session, servers);
  }

  /** The facts of the manager's server, before it is in a swarm. */
  HostFacts ofManager() {
    // First, because the probe cannot start under userns-remap.
    Json info = session.manager().get("/info");
    failOnProblems(List.of(info.text("Name")), _ -> Requirements.ofConfiguration(info));
    if (image.isInRegistry() && !session.manager().hasImage(image.reference())) {
      session.progress().say("pull " + image);
      session.manager().pull(image.reference());
    }
    return Probe.direct(session.manager(), image);
  }

  /** A warning for each checked server that has a public address. */
  List<String> exposures(Collection<Server> nodeServers) {
    return probed.entrySet().stream()
        .flatMap(
            each ->
                Exposure.warning(
                    each.getKey(), each.getValue(), nodeServers.contains(each.getKey()))
                    .stream())
        .toList();
  }

  /** The lowest MTU at the checked servers' addresses, and at most the default. */
  int mtu() {
    return probed.entrySet().stream()
        .mapToInt(each -> each.getValue().mtus().getOrDefault(each.getKey().address(), DEFAULT_MTU))
        .reduce(DEFAULT_MTU, Math::min);
  }

  private List<String> checkHost(Server server, boolean getsNode) {
    Optional<HostFacts> found = probe(server);
    found.ifPresent(facts -> probed.put(server, facts));
    return found.map(facts -> Requirements.ofHost(server, facts, getsNode)).orElse(List.of());
  }

  private static <S> void failOnProblems(List<S> servers, Function<S, List<String>> check) {
    List<String> problems = new ArrayList<>();
    servers.forEach(
        server -> check.apply(server).forEach(problem -> problems.add(server + " " + problem)));
    if (!problems.isEmpty()) {
      throw ErrorCode.CHECK_FAILED.exception(String.join(". ", problems));
    }
  }

  private Json reportOf(Server server) {
    SwarmNode node = server.node();
    return node == null ? session.daemonOf(server).get("/info") : node.json().at("Description");
  }

  private Optional<HostFacts> probe(Server server) {
    session.progress().say("check " + server);
    if (!session.isDirect(server)) {
      Optional<HostFacts> facts = Probe.throughSwarm(session, server, image);
      if (facts.isPresent()) {
        return facts;
      }
    }
    Daemon daemon = session.daemonOf(server);
    if (!daemon.hasImage(image.reference())) {
      session
          .progress()
          .change(
              (image.isInRegistry() ? "pull %s on %s" : "copy %s to %s").formatted(image, server),
              () -> {
                image.deliver(session.manager(), daemon);
                received.add(daemon);
              });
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
    return Optional.of(Probe.direct(daemon, image));
  }
}
