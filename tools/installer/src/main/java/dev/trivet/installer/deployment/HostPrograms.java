package dev.trivet.installer.deployment;

import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.TrivetException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Installs the scripts of {@code deploy/host} from the image: the wrapper and the firewall. */
public final class HostPrograms {
  private static final String PRELUDE =
      """
      set -e
      b=/bin/busybox
      copy() {
        $b cp /opt/trivet/deploy/host/$1 $2/.$1.new
        $b chmod 755 $2/.$1.new
        $b sync $2/.$1.new
        $b mv $2/.$1.new $2/$1
        $b sync $2
      }
      """;

  private static final HostScript WRAPPER =
      new HostScript(
          PRELUDE
              + """
              if [ -e /host/trivet ] || [ -L /host/trivet ]; then
                $b grep -qs "^# Installed by 'trivet swarm'" /host/trivet ||
                  { echo "/usr/local/bin/trivet is another program, and stays"; exit 1; }
              fi
              copy trivet /host
              """,
          Map.of("/host", "/usr/local/bin"),
          List.of());

  private static final HostScript FIREWALL_CHECK =
      new HostScript(
          """
          state=/host/trivet/firewall.state
          [ ! -e $state ] || /bin/busybox grep -q '^port ' $state || echo installed
          """,
          Map.of("/host", "/etc"),
          List.of());

  private final SwarmSession session;
  private final Image image;

  public HostPrograms(SwarmSession session, Image image) {
    this.session = session;
    this.image = image;
  }

  /**
   * Gives each manager the {@code trivet} command. The cluster works without it, so a failure is a
   * warning.
   */
  public void installWrapper() {
    for (SwarmNode node : session.swarm().nodes()) {
      if (node.isManager() && node.isUsable()) {
        Server server = Server.of(node);
        try {
          session
              .progress()
              .change(
                  "install /usr/local/bin/trivet on " + server,
                  () -> WRAPPER.run(session, server, image));
        } catch (TrivetException e) {
          session.progress().say("warning: " + e.getMessage());
        }
      }
    }
  }

  /** Whether the manager has the firewall for all ports. All servers are then meant to have it. */
  boolean hasFirewall() {
    return image.nameOn(session.manager()).isPresent()
        && FIREWALL_CHECK.direct(session.manager(), image).contains("installed");
  }

  /**
   * Closes the public interfaces of these servers, and warns about the swarm's others. Call it
   * before a server joins: where the swarm uses a public interface, this also admits the new
   * server's address.
   */
  void installFirewall(List<Server> servers, Deployment deployment) {
    List<Server> swarm = deployment.servers().stream().map(Server::of).toList();
    HostScript script = firewallScript("", "install " + addresses(servers, deployment));
    Steps progress = session.progress();
    for (Server server : servers) {
      progress.change(
          "install the firewall on " + server,
          () ->
              script
                  .run(session, server, image)
                  .forEach(line -> progress.say(server + ": " + line)));
    }
    swarm.stream()
        .filter(other -> servers.stream().noneMatch(server -> Placement.isSame(server, other)))
        .forEach(other ->
            progress.say(
                "warning: the firewall of "
                    + other
                    + " was not set up or updated; run 'trivet swarm install' once it is ready"));
  }

  /**
   * Closes only these ports to a server's public side. Call it before the server joins.
   *
   * @param ports as in {@code 2379/tcp,4789/udp}
   * @param admitted the servers that may not be in the swarm yet
   * @param isRequired false to change only rules that exist, so that no client is locked out
   */
  void closePorts(
      Server server,
      String ports,
      List<Server> admitted,
      Deployment deployment,
      boolean isRequired) {
    String preconditions =
        (isRequired ? "" : "[ -e /host/etc/trivet/firewall.state ] || exit 0\n")
            + "closes_ports || { echo 'warning: this image is too old to close its ports'; exit 0; }";
    HostScript script =
        firewallScript(
            preconditions, "close-ports " + ports + " " + addresses(admitted, deployment));
    Steps progress = session.progress();
    progress.change(
        (isRequired
                ? "close Trivet's and swarm's ports to the public side of "
                : "admit the new server on ")
            + server,
        () ->
            script.run(session, server, image).forEach(line -> progress.say(server + ": " + line)));
  }

  private static String addresses(List<Server> servers, Deployment deployment) {
    return Stream.concat(
            Stream.concat(servers.stream(), deployment.servers().stream().map(Server::of))
                .map(Server::address),
            deployment.hosts().stream())
        .filter(SwarmSession::isAddress)
        .distinct()
        .collect(Collectors.joining(" "));
  }

  /**
   * Updates the firewall on each server that has it. The old rules stay after a failure, so that is
   * a warning.
   */
  public void updateFirewalls(List<Server> servers) {
    HostScript script =
        firewallScript(
            """
            [ -e /host/etc/trivet/firewall.state ] || exit 0
            closes_ports || ! $b grep -q '^port ' /host/etc/trivet/firewall.state || exit 0
            """,
            "update");
    for (Server server : servers) {
      try {
        script
            .run(session, server, image)
            .forEach(line -> session.progress().say("firewall of " + server + ": " + line));
      } catch (TrivetException e) {
        session.progress().say("warning: cannot update the firewall: " + e.getMessage());
      }
    }
  }

  /** The server's own iptables must write the rules, because it also does so at boot. */
  private static HostScript firewallScript(String preconditions, String arguments) {
    return new HostScript(
        PRELUDE
            + """
            closes_ports() { $b grep -qs close-ports /opt/trivet/deploy/host/trivet-firewall; }
            %s
            copy trivet-firewall /host/usr/local/sbin
            $b chroot /host /usr/local/sbin/trivet-firewall %s
            """
                .formatted(preconditions, arguments),
        Map.of("/host", "/"),
        List.of("CAP_NET_ADMIN"),
        /* callsSystemd= */ true);
  }
}
