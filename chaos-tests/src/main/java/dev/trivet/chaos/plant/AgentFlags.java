package dev.trivet.chaos.plant;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/** The JVM flags that inject a bug into a node. */
public final class AgentFlags {
  private AgentFlags() {}

  /**
   * Writes the agent's jar, which only names the class: the nodes of a run have this process's
   * class path.
   *
   * @param directory the run's directory
   */
  public static List<String> of(Plant plant, Path directory) throws IOException {
    Path jar = Files.createDirectories(directory).resolve("plant-agent.jar");
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest.getMainAttributes().putValue("Premain-Class", PlantAgent.class.getName());
    try (OutputStream file = Files.newOutputStream(jar);
        JarOutputStream out = new JarOutputStream(file, manifest)) {
      out.finish();
    }
    return List.of(
        "-javaagent:%s=%s".formatted(jar, plant.name()),
        // An AOT cache would hold the unmodified classes.
        "-XX:AOTMode=off",
        // Without it, a node compiles for longer than such a run lasts.
        "-XX:TieredStopAtLevel=1");
  }
}
