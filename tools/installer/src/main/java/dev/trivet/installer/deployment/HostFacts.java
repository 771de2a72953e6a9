package dev.trivet.installer.deployment;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What only a program on a server can find out about it.
 *
 * @param freeBytes on the disk of Docker's data
 * @param ports the TCP ports that something listens on
 * @param addresses the IPv4 addresses of its interfaces
 * @param mtus of each IPv4 address's interface
 */
public record HostFacts(
    String kernel,
    boolean hasFuse,
    long freeBytes,
    Set<Integer> ports,
    Set<String> addresses,
    Set<String> ipv6Addresses,
    Map<String, Integer> mtus) {
  /** Runs in the host's network namespace, with the host's /dev at /host-dev. */
  public static final String SCRIPT =
      """
      b=/bin/busybox
      echo "kernel $($b uname -r)"
      echo "fuse $($b stat -c %t:%T /host-dev/fuse)"
      $b df -Pk / | $b awk 'NR == 2 {print "free", $4}'
      $b cat /proc/net/tcp /proc/net/tcp6 | $b awk '$4 == "0A" {print "listen", $2}'
      $b ip -o -4 address | $b awk '{print "address", $4, $2}'
      $b ip -o -6 address | $b awk '{print "address6", $4}'
      $b ip -o link | $b awk '{print "link", $2, $4, $5}'
      echo done
      """;

  /** Major 10, minor 229. */
  private static final String FUSE_DEVICE = "a:e5";

  public static HostFacts parse(List<String> lines) {
    return new HostFacts(
        values(lines, "kernel (\\S+)").findFirst().orElse(""),
        lines.contains("fuse " + FUSE_DEVICE),
        values(lines, "free (\\d{1,15})").mapToLong(Long::parseLong).findFirst().orElse(0) << 10,
        ports(lines),
        values(lines, "address ([\\d.]+).*").collect(Collectors.toSet()),
        values(lines, "address6 ([\\p{XDigit}:]+).*").collect(Collectors.toSet()),
        mtus(lines));
  }

  private static Set<Integer> ports(List<String> lines) {
    return values(lines, "listen \\w+:(\\p{XDigit}{4})")
        .map(hex -> Integer.parseInt(hex, 16))
        .collect(Collectors.toSet());
  }

  private static Map<String, Integer> mtus(List<String> lines) {
    Map<String, Integer> byInterface = new HashMap<>();
    matches(lines, "link ([^@:]+)\\S* mtu (\\d{1,9})")
        .forEach(link -> byInterface.put(link.group(1), Integer.parseInt(link.group(2))));
    Map<String, Integer> byAddress = new HashMap<>();
    for (Matcher address : matches(lines, "address ([\\d.]+)\\S* (\\S+)").toList()) {
      Integer mtu = byInterface.get(address.group(2));
      if (mtu != null) {
        byAddress.put(address.group(1), mtu);
      }
    }
    return Map.copyOf(byAddress);
  }

  private static Stream<String> values(List<String> lines, String pattern) {
    return matches(lines, pattern).map(line -> line.group(1));
  }

  private static Stream<Matcher> matches(List<String> lines, String pattern) {
    return lines.stream().map(Pattern.compile(pattern)::matcher).filter(Matcher::matches);
  }
}
