package dev.trivet.installer.deployment;

import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.errors.TrivetException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * What {@code trivet swarm status} finds out on one server.
 *
 * @param firewall on, own ports, off, a problem, or why it is unknown
 * @param encryption of its node's disk: yes, no or unknown
 */
public record ServerCheck(String firewall, String encryption) {
  public static final String UNKNOWN = "unknown";
  private static final String ON = "on";
  private static final String OWN_PORTS = "own ports";
  private static final String OFF = "off";

  /**
   * A shell function: whether dm-crypt is on every path from a block device in sysfs down to a
   * disk.
   */
  static final String IS_ENCRYPTED =
      """
      is_encrypted() (
        if [ -r "$1/dm/uuid" ]; then
          read -r uuid <"$1/dm/uuid"
          case $uuid in CRYPT-LUKS* | CRYPT-PLAIN*) exit 0 ;; esac
        fi
        for lower in "$1"/slaves/*; do
          [ -d "$lower" ] && is_encrypted "$lower" || exit 1
        done
      )
      """;

  /** Btrfs and ZFS report a device that sysfs does not have, so they stay unknown. */
  private static final String SCRIPT =
      IS_ENCRYPTED
          + """
          b=/bin/busybox
          firewall=/usr/local/sbin/trivet-firewall
          if [ ! -e /host/etc/trivet/firewall.state ]; then
            echo "firewall off"
          elif $b grep -qs 'trivet-firewall check' /host$firewall; then
            result=$($b chroot /host $firewall check 2>&1 | $b tail -n 1)
            echo "firewall ${result#trivet-firewall: }"
          else
            echo "firewall it is too old to check or restore its rules; run 'trivet swarm upgrade'"
          fi
          number=$(%s 2>/dev/null) || exit 0
          device=/sys/dev/block/$(((number >> 8) & 0xfff)):$(((number & 0xff) | ((number >> 12) & 0xfff00)))
          [ -d $device ] || exit 0
          if is_encrypted $device; then echo "encryption yes"; else echo "encryption no"; fi
          """;

  /** Never uses ssh unless the session already does, and reports a failure as unknown. */
  public static ServerCheck of(SwarmSession session, Deployment deployment, SwarmNode node) {
    if (!node.isUsable()) {
      return unknown("the server is '" + node.state() + "'");
    }
    Optional<Service> own = deployment.numberOn(node).map(deployment::node);
    Image image =
        Image.of(own.orElse(Objects.requireNonNullElse(deployment.agent(), deployment.anyNode())));
    HostScript script = scriptFor(own.map(DataDirectory::sourceOf).orElse(""));
    Server server = Server.of(node);
    try {
      return session.isDirect(server)
          ? parse(script.direct(session.daemonOf(server), image))
          : script
              .throughSwarm(session, server, image)
              .map(ServerCheck::parse)
              .orElse(unknown("the server does not have the image"));
    } catch (TrivetException e) {
      return unknown(String.valueOf(e.getMessage()));
    }
  }

  /**
   * A directory is not mounted, because Docker would reject the script while its disk is missing.
   */
  private static HostScript scriptFor(String source) {
    boolean isVolume = !source.isEmpty() && !source.startsWith("/");
    return new HostScript(
        SCRIPT.formatted(
            isVolume
                ? "$b stat -c %d /data"
                : "$b chroot /host /usr/bin/env stat -Lc %d " + HostScript.quote(source)),
        isVolume ? Map.of("/host", "/", "/data", source) : Map.of("/host", "/"),
        List.of("CAP_NET_ADMIN"));
  }

  private static ServerCheck parse(List<String> lines) {
    return new ServerCheck(value(lines, "firewall "), value(lines, "encryption "));
  }

  private static String value(List<String> lines, String prefix) {
    return lines.stream()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .findFirst()
        .orElse(UNKNOWN);
  }

  private static ServerCheck unknown(String reason) {
    return new ServerCheck(UNKNOWN + ": " + reason, UNKNOWN);
  }

  /**
   * If one server has the firewall, it must work on all.
   *
   * @param firewalls the state of each server's
   */
  public static List<String> firewallProblems(Map<String, String> firewalls) {
    if (firewalls.values().stream()
        .allMatch(state -> isPartial(state) || state.startsWith(UNKNOWN))) {
      return List.of();
    }
    boolean isAnyOn = firewalls.containsValue(ON);
    return firewalls.entrySet().stream()
        .filter(each -> !each.getValue().equals(ON) && (isAnyOn || !isPartial(each.getValue())))
        .map(each ->
            isPartial(each.getValue())
                ? each.getKey()
                    + " has no firewall, but other servers do; run 'trivet swarm install --firewall'"
                : "the firewall of " + each.getKey() + ": " + each.getValue())
        .toList();
  }

  private static boolean isPartial(String state) {
    return state.equals(OFF) || state.equals(OWN_PORTS);
  }
}
