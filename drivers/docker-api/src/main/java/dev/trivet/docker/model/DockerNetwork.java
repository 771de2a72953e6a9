package dev.trivet.docker.model;

import dev.trivet.docker.http.Json;
import java.util.List;
import java.util.Map;

/** A network. */
public record DockerNetwork(String id, Spec spec) {
  /**
   * The settings of a network.
   *
   * @param options those of its driver
   * @param subnets with their prefix lengths
   * @param configFrom the network on each server that has its addresses; empty if it has its own
   */
  public record Spec(
      String name,
      Map<String, String> labels,
      Map<String, String> options,
      List<String> subnets,
      String configFrom,
      Document document) {
    /** Parses the body of a request that creates a network. */
    public static Spec parse(Json json) {
      return parse(Document.of("network", json.copy()));
    }

    private static Spec parse(Document network) {
      return new Spec(
          network.text("Name"),
          network.textMap("Labels"),
          network.textMap("Options"),
          network.list(config -> config.textOrEmpty("Subnet"), "IPAM", "Config").stream()
              .filter(subnet -> subnet.contains("/"))
              .toList(),
          network.textOrEmpty("ConfigFrom", "Network"),
          network);
    }
  }

  public static DockerNetwork parse(Json json) {
    Document network = Document.of("network", json);
    return new DockerNetwork(network.text("Id"), Spec.parse(network));
  }

  public String name() {
    return spec.name();
  }
}
