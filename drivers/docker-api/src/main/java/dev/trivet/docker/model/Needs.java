package dev.trivet.docker.model;

import java.util.List;

/**
 * What swarm's scheduler requires of a task's server, apart from constraints, ports and networks.
 *
 * @param nanoCpus reserved, in billionths of a core
 * @param memoryBytes reserved
 * @param hasGenericResources whether it reserves something else, such as a GPU
 * @param platforms those of its image; empty for any
 * @param logDriver empty for the server's default
 */
public record Needs(
    long nanoCpus,
    long memoryBytes,
    boolean hasGenericResources,
    List<ImagePlatform> platforms,
    String logDriver) {
  /** A platform for which an image was built. An empty component matches any server. */
  public record ImagePlatform(String system, String architecture) {
    public boolean runsOn(Platform server) {
      return (system.isEmpty() || system.equals(server.system()))
          && (architecture.isEmpty() || inGo(architecture).equals(inGo(server.architecture())));
    }

    private static String inGo(String architecture) {
      return architecture.replace("x86_64", "amd64").replace("aarch64", "arm64");
    }
  }

  static Needs parse(Document taskSpec) {
    Document reserved = taskSpec.objectOrEmpty("Resources", "Reservations");
    return new Needs(
        reserved.numberOrZero("NanoCPUs"),
        reserved.numberOrZero("MemoryBytes"),
        !reserved.list(item -> item, "GenericResources").isEmpty(),
        taskSpec.list(
            each -> new ImagePlatform(each.textOrEmpty("OS"), each.textOrEmpty("Architecture")),
            "Placement",
            "Platforms"),
        taskSpec.textOrEmpty("LogDriver", "Name"));
  }
}
