package dev.trivet.installer.deployment;

import dev.trivet.docker.model.DockerInfo;
import dev.trivet.docker.model.Platform;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What Trivet needs of a server. Each problem is a phrase that follows the server's name. */
final class Requirements {
  /** A server that is sold with 1 GB reports a little less. */
  private static final long MIN_MEMORY_BYTES = 900L << 20;

  private static final long MIN_FREE_BYTES = 2L << 30;
  static final List<Integer> SWARM_PORTS = List.of(2377, 7946);
  private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})");

  private Requirements() {}

  /**
   * Checks what Docker reports, as the daemon's info or as the swarm's description of the server.
   *
   * @param architecture of the image; empty if it may have several
   */
  static List<String> ofEngine(Platform platform, String architecture) {
    List<String> problems = new ArrayList<>();
    String version = platform.dockerVersion();
    String system = platform.system();
    String machine = platform.architecture();
    long memory = platform.memoryBytes();
    if (isOlder(version, 20, 10)) {
      problems.add("runs Docker " + version + "; install 20.10 or later");
    }
    if (!system.equals("linux")) {
      problems.add("runs " + system + "; Trivet needs Linux");
    }
    if (!architecture.isEmpty()
        && !machine.replace("x86_64", "amd64").replace("aarch64", "arm64").equals(architecture)) {
      problems.add("is " + machine + ", but the image is for " + architecture);
    }
    if (memory < MIN_MEMORY_BYTES) {
      problems.add("has %d MiB of memory; it needs at least 1 GB".formatted(memory >> 20));
    }
    return problems;
  }

  /** Checks the daemon's configuration, which only its own info shows. */
  static List<String> ofConfiguration(DockerInfo info) {
    List<String> problems = new ArrayList<>();
    String remedy = " from /etc/docker/daemon.json and restart Docker";
    if (!info.swarm().isActive()) {
      if (info.hasLiveRestore()) {
        problems.add("uses live-restore, which swarm rejects; remove 'live-restore'" + remedy);
      }
      if (info.firewallBackend().startsWith("nftables")) {
        problems.add(
            "uses Docker's nftables backend, which swarm rejects; remove 'firewall-backend'"
                + remedy);
      }
    }
    if (info.rootDirectory().startsWith("/var/snap/")) {
      problems.add(
          "runs Docker as a snap, which confines the volume driver; install docker-ce or docker.io instead");
    }
    if (info.securityOptions().contains("name=userns")) {
      problems.add(
          "remaps user ids, which keeps the driver's agent from Docker's socket; remove 'userns-remap'"
              + remedy);
    }
    if (info.securityOptions().contains("name=selinux")) {
      problems.add(
          "labels containers for SELinux, which keeps the driver's agent from Docker's socket; start Docker without 'selinux-enabled'");
    }
    if (info.securityOptions().contains("name=rootless")) {
      problems.add(
          "runs rootless Docker, which can neither mount volumes nor create overlay networks; run Docker as root");
    }
    return problems;
  }

  /**
   * Checks what the probe found.
   *
   * @param nodePorts with that of S3 last; empty unless a node will be added; only then does the
   *     disk matter
   */
  static List<String> ofHost(Server server, HostFacts facts, List<Integer> nodePorts) {
    List<String> problems = new ArrayList<>();
    if (isOlder(facts.kernel(), 5, 10)) {
      problems.add("runs Linux " + facts.kernel() + "; volumes need 5.10 or later");
    }
    if (!facts.hasFuse()) {
      problems.add("has no /dev/fuse; run 'modprobe fuse' there");
    }
    if (!nodePorts.isEmpty() && facts.freeBytes() < MIN_FREE_BYTES) {
      problems.add(
          "has %d MiB free for Docker's data; a node needs at least 2 GiB"
              .formatted(facts.freeBytes() >> 20));
    }
    if (server.node() == null && !facts.addresses().contains(server.address())) {
      problems.add(
          "is not an address of the server that its Docker daemon runs on; use the address of a network interface");
    }
    Stream.of(nodePorts, server.node() == null ? SWARM_PORTS : List.<Integer>of())
        .flatMap(List::stream)
        .filter(facts.ports()::contains)
        .forEach(port ->
            problems.add(
                "already uses port "
                    + port
                    + "; stop the process that 'ss -ltnp' shows there"
                    + (!nodePorts.isEmpty() && nodePorts.getLast().equals(port)
                        ? ", or install with another --s3-port"
                        : "")));
    return problems;
  }

  /** A development build has no number, and passes. */
  private static boolean isOlder(String version, int major, int minor) {
    Matcher found = VERSION.matcher(version);
    return found.lookingAt()
        && Arrays.compare(
                new int[] {Integer.parseInt(found.group(1)), Integer.parseInt(found.group(2))},
                new int[] {major, minor})
            < 0;
  }
}
