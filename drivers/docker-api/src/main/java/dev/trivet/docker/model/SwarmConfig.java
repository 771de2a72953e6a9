package dev.trivet.docker.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.docker.http.Json;
import java.util.Base64;
import java.util.Map;

/**
 * A swarm config.
 *
 * @param version which an update must name
 * @param data in Base64
 * @param spec the body of a request that creates it again
 */
public record SwarmConfig(
    String id, long version, String name, Map<String, String> labels, String data, Document spec) {
  public static SwarmConfig parse(Json json) {
    Document config = Document.of("config", json);
    Document spec = config.object("Spec");
    return new SwarmConfig(
        config.text("ID"),
        config.number("Version", "Index"),
        spec.text("Name"),
        spec.textMap("Labels"),
        spec.text("Data"),
        spec);
  }

  public String content() {
    return new String(Base64.getDecoder().decode(data), UTF_8);
  }
}
