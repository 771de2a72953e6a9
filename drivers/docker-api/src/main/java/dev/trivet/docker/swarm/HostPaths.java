package dev.trivet.docker.swarm;

import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;

/** Tells a server's own files from an application's data. */
public final class HostPaths {
  /** Applications also keep their data below these. */
  private static final Set<String> EXACT =
      Set.of("/", "/etc", "/home", "/tmp", "/usr", "/usr/src", "/var", "/var/lib", "/var/log");

  private static final String TREES =
      """
      /bin /boot /dev /lib /lib64 /proc /run /sbin /sys /tmp/.X11-unix /usr/bin /usr/lib /usr/sbin
      /usr/share/ca-certificates /usr/share/fonts /usr/share/zoneinfo /var/lib/containerd
      /var/lib/docker/containers /var/log/auth.log /var/log/journal /var/log/syslog /var/run
      /etc/group /etc/hostname /etc/hosts /etc/localtime /etc/machine-id /etc/os-release
      /etc/passwd /etc/resolv.conf /etc/shadow /etc/ssl/certs /etc/timezone
      """;

  private HostPaths() {}

  /** Whether this is one of the system's directories below which applications keep data too. */
  public static boolean mayHoldData(Path path) {
    return EXACT.contains(path.normalize().toString());
  }

  /** Whether a container that mounts this path wants that of whichever server it runs on. */
  public static boolean isSystem(Path path) {
    String text = path.normalize().toString();
    return EXACT.contains(text)
        || text.matches("/var/lib/docker(/volumes)?|.*/docker\\.sock")
        || (!text.startsWith("/run/media/")
            && Stream.of(TREES.strip().split("\\s+", -1)).anyMatch(path.normalize()::startsWith));
  }
}
