package dev.trivet.swarm.docker.internal.api;

import dev.trivet.swarm.docker.Json;

/** A managed plugin. */
public record DockerPlugin(String description, boolean isEnabled) {
  public static DockerPlugin parse(Json json) {
    Fields plugin = Fields.of("plugin", json);
    return new DockerPlugin(plugin.text("Config", "Description"), plugin.flag("Enabled"));
  }
}
