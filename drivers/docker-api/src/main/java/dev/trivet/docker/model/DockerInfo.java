package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.time.Instant;
import java.util.List;

/**
 * What a daemon reports of itself.
 *
 * @param name the server's host name
 * @param systemTime the server's clock
 * @param rootDirectory where Docker keeps its data
 * @param firewallBackend such as iptables; empty before Docker 28
 * @param securityOptions such as name=userns
 * @param volumeDrivers those that it has used since its start, without managed plugins
 */
public record DockerInfo(
    String name,
    Platform platform,
    Instant systemTime,
    String rootDirectory,
    boolean hasContainerdImageStore,
    boolean hasLiveRestore,
    String firewallBackend,
    List<String> securityOptions,
    List<String> volumeDrivers,
    Membership swarm) {
  /**
   * The daemon's place in a swarm.
   *
   * @param state inactive, pending, active, error or locked
   * @param nodeId empty while it is in no swarm, or cannot start its part
   * @param isManager whether it serves the requests of {@link SwarmApi}
   * @param clusterId empty unless it is a manager of a swarm with a leader
   * @param managerAddresses as HOST:PORT
   */
  public record Membership(
      String state,
      String nodeId,
      boolean isManager,
      String clusterId,
      List<String> managerAddresses) {
    static Membership parse(Document swarm) {
      return new Membership(
          swarm.text("LocalNodeState"),
          swarm.text("NodeID"),
          swarm.flag("ControlAvailable"),
          swarm.textOrEmpty("Cluster", "ID"),
          swarm.list(manager -> manager.text("Addr"), "RemoteManagers"));
    }

    public boolean isActive() {
      return state.equals("active");
    }

    /** Whether it is in no swarm, not even one that has failed or is locked. */
    public boolean isInactive() {
      return state.equals("inactive");
    }
  }

  public static DockerInfo parse(Json json) {
    Document info = Document.of("info", json);
    return new DockerInfo(
        info.text("Name"),
        new Platform(
            info.text("ServerVersion"),
            info.text("OSType"),
            info.text("Architecture"),
            info.number("MemTotal")),
        info.time("SystemTime"),
        info.text("DockerRootDir"),
        info.list(pair -> pair.texts(), "DriverStatus").stream()
            .flatMap(List::stream)
            .anyMatch(text -> text.contains("io.containerd.snapshotter")),
        info.flagOrFalse("LiveRestoreEnabled"),
        info.textOrEmpty("FirewallBackend", "Driver"),
        info.texts("SecurityOptions"),
        info.texts("Plugins", "Volume"),
        Membership.parse(info.object("Swarm")));
  }
}
