package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.util.List;

/** A managed plugin. */
public record DockerPlugin(List<String> entrypoint, boolean isEnabled) {
  public static DockerPlugin parse(Json json) {
    Document plugin = Document.of("plugin", json);
    return new DockerPlugin(plugin.texts("Config", "Entrypoint"), plugin.flag("Enabled"));
  }
}
