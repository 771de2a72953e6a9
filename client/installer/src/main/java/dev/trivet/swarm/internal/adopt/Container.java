package dev.trivet.swarm.internal.adopt;

import dev.trivet.swarm.docker.Json;
import java.util.List;

/** An old container of a service, as Docker inspects it. */
public record Container(String service, Json json) {
  String id() {
    return json.text("Id");
  }

  String name() {
    return json.text("Name").replaceFirst("^/", "");
  }

  /** Also while it is paused or restarts. */
  boolean isRunning() {
    return json.flag("State", "Running");
  }

  /** Its volumes and bind mounts. */
  List<Json> mounts() {
    return json.list("Mounts").stream().filter(each -> !each.text("Type").equals("tmpfs")).toList();
  }

  static boolean isAnonymous(Json mount) {
    return mount.text("Name").matches("[0-9a-f]{64}");
  }
}
