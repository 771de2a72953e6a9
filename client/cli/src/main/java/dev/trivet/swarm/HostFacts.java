package dev.trivet.swarm;

import java.util.List;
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
 */
record HostFacts(
    String kernel, boolean hasFuse, long freeBytes, Set<Integer> ports, Set<String> addresses) {
  /** Runs in the host's network namespace, with the host's /dev at /host-dev. */
  static final String SCRIPT =
      """
      b=/bin/busybox
      echo "kernel $($b uname -r)"
      echo "fuse $($b stat -c %t:%T /host-dev/fuse)"
      $b df -Pk / | $b awk 'NR == 2 {print "free", $4}'
      $b cat /proc/net/tcp /proc/net/tcp6 | $b awk '$4 == "0A" {print "listen", $2}'
      $b ip -o -4 address | $b awk '{print "address", $4}'
      echo done
      """;

  /** Major 10, minor 229. */
  private static final String FUSE_DEVICE = "a:e5";

  static HostFacts parse(List<String> lines) {
    return new HostFacts(
        values(lines, "kernel (\\S+)").findFirst().orElse(""),
        lines.contains("fuse " + FUSE_DEVICE),
        values(lines, "free (\\d{1,15})").mapToLong(Long::parseLong).findFirst().orElse(0) << 10,
        values(lines, "listen \\w+:(\\p{XDigit}{4})")
            .map(hex -> Integer.parseInt(hex, 16))
            .collect(Collectors.toSet()),
        values(lines, "address ([\\d.]+).*").collect(Collectors.toSet()));
  }

  private static Stream<String> values(List<String> lines, String pattern) {
    return lines.stream()
        .map(Pattern.compile(pattern)::matcher)
        .filter(Matcher::matches)
        .map(line -> line.group(1));
  }
}
