package dev.trivet.installer.deployment;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerInfo;
import dev.trivet.docker.model.SwarmApi;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.ErrorCode;
import dev.trivet.errors.TrivetException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What every operation works with: the manager's daemon, the ways to the other servers' daemons,
 * and the progress report. Connections are opened on first use.
 */
public final class SwarmSession implements AutoCloseable {
  /**
   * How to reach Docker and the cluster.
   *
   * @param daemons by a server's address or host name; the others are reached by ssh
   * @param sshUser empty for ssh's default
   * @param login for a cluster whose root password is not in the swarm
   * @param clientDirectory where the client configuration goes
   */
  public record Options(
      DaemonAddress manager,
      Map<String, DaemonAddress> daemons,
      String sshUser,
      @Nullable Account login,
      Path clientDirectory) {}

  private static final Pattern IPV4 =
      Pattern.compile("((25[0-5]|(2[0-4]|1\\d|[1-9])?\\d)\\.){3}(25[0-5]|(2[0-4]|1\\d|[1-9])?\\d)");

  private final Options options;
  private final Steps progress;
  private final Daemon manager;
  private final Map<DaemonAddress, Daemon> others = new HashMap<>();
  private final Set<String> reached = new HashSet<>();
  private final TaskLogs logs = new TaskLogs(this);
  private String managerAddress = "";

  public SwarmSession(Options options, Steps progress) {
    this.options = options;
    this.progress = progress;
    this.manager = new Daemon(options.manager());
  }

  public Options options() {
    return options;
  }

  public Steps progress() {
    return progress;
  }

  public Daemon manager() {
    return manager;
  }

  public RepositoryServices repositoryServices() {
    return new RepositoryServices(manager, progress::change);
  }

  /** The manager's own daemon. */
  public DockerApi docker() {
    return new DockerApi(manager);
  }

  public SwarmApi swarm() {
    return new SwarmApi(manager);
  }

  public TaskLogs logs() {
    return logs;
  }

  /** The manager's id in the swarm; empty if it is in none. */
  public String managerId() {
    return docker().info().swarm().nodeId();
  }

  /** Says which server the manager's daemon is on, before there is a swarm that knows. */
  void setManagerAddress(String address) {
    managerAddress = address;
  }

  public boolean hasSwarm() {
    return !docker().info().swarm().isInactive();
  }

  /**
   * Checks the daemon that the command talks to.
   *
   * @throws TrivetException CHECK_FAILED unless it is a working manager
   */
  public void requireManager() {
    DockerInfo info = docker().info();
    DockerInfo.Membership swarm = info.swarm();
    if (swarm.isManager()) {
      return;
    }
    String managers =
        swarm.managerAddresses().stream()
            .map(remote -> remote.replaceFirst(":\\d+$", ""))
            .sorted()
            .collect(Collectors.joining(", "));
    throw ErrorCode.CHECK_FAILED.exception(
        info.name()
            + switch (swarm.state()) {
              case "active" ->
                  " is a worker of the swarm; run this command on a manager: " + managers;
              case "inactive" -> " is not in a swarm; run this command on a swarm manager";
              default ->
                  " cannot manage its swarm, whose state is '%s'; see 'docker info'"
                      .formatted(swarm.state());
            });
  }

  /**
   * Finds a server by host name or address. One that the swarm does not list as up is asked itself.
   *
   * @throws TrivetException INVALID_ARGUMENT for an unknown name, CHECK_FAILED for a server that
   *     belongs to another swarm
   */
  public Server find(String name, List<SwarmNode> nodes) {
    List<SwarmNode> named =
        nodes.stream()
            .filter(node -> !node.isDown())
            .filter(node -> node.hostname().equals(name) || node.address().equals(name))
            .toList();
    if (named.size() == 1) {
      return Server.of(named.getFirst());
    }
    requireAddress(name);
    Server unlisted = new Server(name, null);
    DockerInfo.Membership swarm = infoOf(unlisted).swarm();
    for (SwarmNode node : nodes) {
      if (node.id().equals(swarm.nodeId())) {
        return new Server(name, node);
      }
    }
    if (!swarm.isInactive()) {
      throw ErrorCode.CHECK_FAILED.exception(
          name
              + " is in another swarm, or was removed from this one; run 'docker swarm leave --force' there to use it");
    }
    return unlisted;
  }

  static boolean isAddress(String name) {
    return IPV4.matcher(name).matches();
  }

  static void requireAddress(String name) {
    if (!isAddress(name)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'"
              + name
              + "' is neither an IPv4 address nor the unique host name of a server that is up in the swarm");
    }
  }

  /** Whether the server's daemon is known to be reachable, without trying ssh. */
  public boolean isDirect(Server server) {
    return server.node() == null
        || isManager(server)
        || named(server).isPresent()
        || reached.contains(server.address());
  }

  /**
   * The server's own daemon.
   *
   * @throws TrivetException DOCKER_FAILED if it cannot be reached, CHECK_FAILED if it is another
   *     server's
   */
  public Daemon daemonOf(Server server) {
    if (isManager(server)) {
      return manager;
    }
    String user = options.sshUser().isEmpty() ? "" : options.sshUser() + "@";
    DaemonAddress address =
        named(server).orElseGet(() -> DaemonAddress.parse("ssh://" + user + server.address()));
    Daemon daemon = others.computeIfAbsent(address, Daemon::new);
    DockerInfo info;
    try {
      info = new DockerApi(daemon).info();
    } catch (TrivetException e) {
      throw address instanceof DaemonAddress.Ssh ssh
          ? ErrorCode.DOCKER_FAILED.exception(
              "%s ('ssh %s docker version' must work without a prompt; see also --ssh-user and --daemon)"
                  .formatted(e.getMessage(), ssh.destination()),
              e)
          : e;
    }
    if (server.node() != null && !info.swarm().nodeId().equals(server.id())) {
      throw ErrorCode.CHECK_FAILED.exception(
          "the Docker daemon at %s is not that of %s".formatted(address, server));
    }
    reached.add(server.address());
    return daemon;
  }

  /** Asks the server's own daemon, and fails like {@link #daemonOf}. */
  DockerInfo infoOf(Server server) {
    return new DockerApi(daemonOf(server)).info();
  }

  private boolean isManager(Server server) {
    return server.node() == null
        ? server.address().equals(managerAddress)
        : server.id().equals(managerId());
  }

  private Optional<DaemonAddress> named(Server server) {
    SwarmNode node = server.node();
    return Optional.ofNullable(options.daemons().get(server.address()))
        .or(() ->
            Optional.ofNullable(node == null ? null : options.daemons().get(node.hostname())));
  }

  @Override
  public void close() {
    manager.close();
    others.values().forEach(Daemon::close);
  }
}
