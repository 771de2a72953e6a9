package dev.trivet.swarm.docker;

/**
 * A server, as the swarm describes it.
 *
 * @deprecated Trivet uses the class of the same name in {@code internal.api}, which checks the
 *     responses.
 */
@Deprecated
public record SwarmNode(Json json) {
  public String id() {
    return json.text("ID");
  }

  public String hostname() {
    return json.text("Description", "Hostname");
  }

  /** A manager's status may say 0.0.0.0 or 127.0.0.1, so its advertised address comes first. */
  public String address() {
    String advertised = json.text("ManagerStatus", "Addr").replaceFirst(":\\d+$", "");
    return advertised.isEmpty() ? json.text("Status", "Addr") : advertised;
  }

  public boolean isManager() {
    return json.text("Spec", "Role").equals("manager");
  }

  public boolean isDown() {
    return json.text("Status", "State").equals("down");
  }

  /** Whether the swarm would start a task on it. */
  public boolean isUsable() {
    return state().equals("ready");
  }

  /** ready, down, unknown, disconnected, or for a ready node, pause or drain. */
  public String state() {
    String state = json.text("Status", "State");
    String availability = json.text("Spec", "Availability");
    return state.equals("ready") && !availability.equals("active") ? availability : state;
  }

  public String label(String name) {
    return json.text("Spec", "Labels", name);
  }

  public boolean hasVolumeDriver(String name) {
    return json.list("Description", "Engine", "Plugins").stream()
        .anyMatch(
            plugin -> plugin.text("Type").equals("Volume") && plugin.text("Name").equals(name));
  }
}
