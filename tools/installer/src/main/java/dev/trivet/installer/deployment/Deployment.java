package dev.trivet.installer.deployment;

import dev.trivet.docker.model.ContainerSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.ServiceSpec;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import dev.trivet.installer.stack.StackFiles;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What the swarm holds of Trivet at one moment.
 *
 * @param nodes the node services that exist, by number
 * @param secrets the names of all secrets
 */
public record Deployment(
    List<SwarmNode> servers,
    Map<Integer, Service> nodes,
    @Nullable Service agent,
    Set<String> secrets) {
  public static final Deployment EMPTY = new Deployment(List.of(), Map.of(), null, Set.of());

  /**
   * The nodes of the stack file, which clients use as endpoints. Added nodes have higher numbers.
   */
  public static final List<Integer> NUMBERS = List.of(1, 2, 3);

  /** The pattern of any node's number. */
  public static final String NUMBER = "[1-9]\\d{0,2}";

  public static final String STACK = "trivet";
  public static final String DRIVER_STACK = "trivet-driver";
  public static final String AGENT = DRIVER_STACK + "_agent";

  /** The server label that pins a node, and the name of the volume driver. */
  public static final String LABEL = "trivet";

  public static final String DRIVER = "trivet";

  /**
   * The server label with an added node's address, by which an installation after an uninstallation
   * finds it.
   */
  static final String ADDRESS_LABEL = "trivet.address";

  static final int CLIENT_PORT = 2379;

  /** In a node's container, and by default also on its server. */
  static final int S3_PORT = 9000;

  // The files under /run/secrets of a node.
  public static final String CA_FILE = "ca.pem";
  public static final String CERTIFICATE_FILE = "node.pem";
  static final String KEY_FILE = "node.key";
  public static final String ROOT_PASSWORD_FILE = "trivet-root-password";

  public static Deployment read(SwarmApi swarm) {
    Map<String, Service> services =
        swarm.services().stream().collect(Collectors.toMap(Service::name, service -> service));
    Map<Integer, Service> nodes = new TreeMap<>();
    String prefix = STACK + "_node-";
    services.forEach((name, service) -> {
      if (name.matches(prefix + NUMBER)) {
        nodes.put(Integer.parseInt(name.substring(prefix.length())), service);
      }
    });
    return new Deployment(swarm.nodes(), nodes, services.get(AGENT), swarm.secrets().keySet());
  }

  /**
   * Reads a deployment that must exist.
   *
   * @throws TrivetException CHECK_FAILED unless the daemon is a manager and all three node services
   *     exist
   */
  public static Deployment require(SwarmSession session) {
    session.requireManager();
    Deployment deployment = read(session.swarm());
    if (!deployment.hasFirstNodes()) {
      throw ErrorCode.CHECK_FAILED.exception(
          "this swarm has %d of Trivet's 3 node services; run 'trivet swarm install'"
              .formatted(NUMBERS.stream().filter(deployment.nodes::containsKey).count()));
    }
    return deployment;
  }

  public static String serviceName(int number) {
    return STACK + "_node-" + number;
  }

  public static String memberName(int number) {
    return "n" + number;
  }

  public static String volumeName(int number) {
    return STACK + "_data-" + number;
  }

  public static String endpointsOf(List<String> hosts) {
    return hosts.stream().map(host -> host + ":" + CLIENT_PORT).collect(Collectors.joining(","));
  }

  public boolean hasFirstNodes() {
    return nodes.keySet().containsAll(NUMBERS);
  }

  /** The numbers of all nodes that have a service, in order. */
  public List<Integer> numbers() {
    return nodes.keySet().stream().sorted().toList();
  }

  /** The address of each added node that has a labelled server but no service, by number. */
  public Map<Integer, String> uninstalledNodes() {
    Map<Integer, String> found = new TreeMap<>();
    for (SwarmNode server : servers) {
      if (server.label(LABEL).matches(NUMBER) && !server.label(ADDRESS_LABEL).isEmpty()) {
        found.put(Integer.parseInt(server.label(LABEL)), server.label(ADDRESS_LABEL));
      }
    }
    found.keySet().removeIf(number -> NUMBERS.contains(number) || nodes.containsKey(number));
    return found;
  }

  public Service node(int number) {
    return Objects.requireNonNull(nodes.get(number));
  }

  /** Any node, for the settings that all share. */
  public Service anyNode() {
    return nodes.values().iterator().next();
  }

  public String host(int number) {
    return node(number).variable("TRIVET_HOST");
  }

  public List<String> hosts() {
    return numbers().stream().map(this::host).toList();
  }

  /** Without a node, and without its server if that is down. */
  public Deployment without(int number) {
    Map<Integer, Service> others = new TreeMap<>(nodes);
    others.remove(number);
    return new Deployment(
        servers.stream()
            .filter(server -> !(server.isDown() && labelled(number).contains(server)))
            .toList(),
        others,
        agent,
        secrets);
  }

  /** The port on which the servers offer S3. */
  public int s3Port() {
    return nodes.values().stream()
        .flatMap(node -> node.spec().ports().stream())
        .filter(port -> port.target() == S3_PORT)
        .map(ServiceSpec.Port::published)
        .findFirst()
        .orElse(S3_PORT);
  }

  /**
   * The S3 port for an installation.
   *
   * @param wanted 0 for that of the nodes, or else the default
   * @throws TrivetException INVALID_ARGUMENT if it cannot be used
   */
  public int chooseS3Port(int wanted) {
    if (wanted == 0 || wanted == s3Port()) {
      return s3Port();
    }
    if (wanted < 0
        || wanted > 65_535
        || portsWith(S3_PORT).subList(0, 3).contains(wanted)
        || Requirements.SWARM_PORTS.contains(wanted)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--s3-port is %d; it must be from 1 to 65535, and none of 2377, 2379 to 2381 and 7946"
              .formatted(wanted));
    }
    if (!nodes.isEmpty()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the nodes offer S3 on port %d; to change that, run 'trivet swarm uninstall' first, which keeps the data"
              .formatted(s3Port()));
    }
    return wanted;
  }

  /** The ports that a node takes on its server. */
  static List<Integer> portsWith(int s3Port) {
    return List.of(CLIENT_PORT, 2380, 2381, s3Port);
  }

  public boolean hasTls() {
    return !anyNode().secret(CA_FILE).isEmpty();
  }

  /**
   * Lets a node keep starting that an older version has deployed without TLS or root's password.
   * Adding either would lock out its clients.
   */
  public static void keepInsecure(ServiceEditor node) {
    ContainerSpec container = node.spec().container();
    if (container.secret(CA_FILE).isEmpty() || container.secret(ROOT_PASSWORD_FILE).isEmpty()) {
      node.setVariable(StackFiles.INSECURE, "true");
    }
  }

  /** The servers with this node's label; there should be one. */
  public List<SwarmNode> labelled(int number) {
    return servers.stream()
        .filter(server -> server.label(LABEL).equals(Integer.toString(number)))
        .toList();
  }

  /**
   * The node's directory according to its server, which keeps the label when the service is
   * removed.
   */
  public Optional<DataDirectory> labelledDirectory(int number) {
    return labelled(number).stream().findFirst().flatMap(DataDirectory::of);
  }

  /** The node that is pinned to this server. */
  public Optional<Integer> numberOn(SwarmNode server) {
    return numbers().stream()
        .filter(number -> server.label(LABEL).equals(number.toString()))
        .findFirst();
  }

  /** Parses a node's name, such as n2, or its service's. */
  public static int numberOf(String node) {
    Matcher name =
        Pattern.compile("(?i)(?:n|(?:trivet_)?node-)?(" + NUMBER + ")").matcher(node.strip());
    if (!name.matches()) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'" + node + "' is not a node; write its name, such as n2");
    }
    return Integer.parseInt(name.group(1));
  }

  public void requireNode(int number) {
    if (!nodes.containsKey(number)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "there is no node " + memberName(number) + "; 'trivet swarm status' lists the nodes");
    }
  }

  /** The servers on which the swarm starts tasks. */
  public List<Server> usableServers() {
    return servers.stream().filter(SwarmNode::isUsable).map(Server::of).toList();
  }
}
