package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.util.List;
import java.util.Map;

/**
 * A server, as the swarm describes it.
 *
 * @param hostname empty until the server has reported for the first time
 * @param role manager or worker
 * @param availability active, pause or drain
 * @param status ready, down, unknown or disconnected
 * @param statusAddress from which it reports; empty until it has
 * @param managerAddress as HOST:PORT; empty unless it is a member of the managers' Raft group
 * @param platform its components are empty or zero until the server has reported
 * @param nanoCpus in billionths of a core
 * @param plugins as TYPE/NAME, such as Volume/local
 */
public record SwarmNode(
    String id,
    String hostname,
    String role,
    String availability,
    String status,
    String statusAddress,
    String managerAddress,
    boolean isReachableManager,
    Map<String, String> labels,
    Map<String, String> engineLabels,
    Platform platform,
    long nanoCpus,
    List<String> plugins) {
  public static SwarmNode parse(Json json) {
    Document node = Document.of("node", json);
    Document description = node.objectOrEmpty("Description");
    return new SwarmNode(
        node.text("ID"),
        description.textOrEmpty("Hostname"),
        node.text("Spec", "Role"),
        node.text("Spec", "Availability"),
        node.text("Status", "State"),
        node.textOrEmpty("Status", "Addr"),
        node.textOrEmpty("ManagerStatus", "Addr"),
        node.textOrEmpty("ManagerStatus", "Reachability").equals("reachable"),
        node.textMap("Spec", "Labels"),
        description.textMap("Engine", "Labels"),
        new Platform(
            description.textOrEmpty("Engine", "EngineVersion"),
            description.textOrEmpty("Platform", "OS"),
            description.textOrEmpty("Platform", "Architecture"),
            description.numberOrZero("Resources", "MemoryBytes")),
        description.numberOrZero("Resources", "NanoCPUs"),
        description.list(
            plugin -> plugin.textOrEmpty("Type") + "/" + plugin.textOrEmpty("Name"),
            "Engine",
            "Plugins"));
  }

  /** A manager's status may say 0.0.0.0 or 127.0.0.1, so its advertised address comes first. */
  public String address() {
    String advertised = managerAddress.replaceFirst(":\\d+$", "");
    return advertised.isEmpty() ? statusAddress : advertised;
  }

  public boolean isManager() {
    return role.equals("manager");
  }

  public boolean isDown() {
    return status.equals("down");
  }

  /** Whether the swarm would start a task on it. */
  public boolean isUsable() {
    return state().equals("ready");
  }

  /** ready, down, unknown, disconnected, or for a ready node, pause or drain. */
  public String state() {
    return status.equals("ready") && !availability.equals("active") ? availability : status;
  }

  /** Empty if the label is not set. */
  public String label(String name) {
    return labels.getOrDefault(name, "");
  }

  public boolean hasVolumeDriver(String name) {
    return hasPlugin("Volume", name);
  }

  public boolean hasPlugin(String type, String name) {
    return plugins.contains(type + "/" + name);
  }
}
