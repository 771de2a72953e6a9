package dev.trivet.driver.docker.agent;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The driver's credentials, which are those of the agent. The driver gets the {@code TRIVET_*}
 * variables and the swarm secrets of the agent's service, at the same paths, because Docker gives
 * secrets only to services.
 *
 * @param settings environment variables and their values
 * @param files contents by name, below {@link #DIRECTORY}
 */
record Access(Map<String, String> settings, Map<String, byte[]> files) {
  /** Where a swarm puts secrets, from the root. */
  static final String DIRECTORY = "run/secrets";

  private static final String PREFIX = "TRIVET_";

  Access {
    settings = Map.copyOf(settings);
    files = Map.copyOf(files);
  }

  /** For nodes that require no credentials. */
  static Access free() {
    return new Access(Map.of(), Map.of());
  }

  /**
   * Reads this process's credentials.
   *
   * @param root the parent of {@link #DIRECTORY}, which need not exist
   */
  static Access given(Map<String, String> environment, Path root) throws IOException {
    Map<String, String> settings = new TreeMap<>(environment);
    settings.keySet().removeIf(name -> !name.startsWith(PREFIX));
    Path directory = root.resolve(DIRECTORY);
    Map<String, byte[]> files = new TreeMap<>();
    if (Files.isDirectory(directory)) {
      try (Stream<Path> found = Files.list(directory)) {
        for (Path file : found.toList()) {
          files.put(file.getFileName().toString(), Files.readAllBytes(file));
        }
      }
    }
    return new Access(settings, files);
  }

  /** The settings in Docker's format: {@code NAME=VALUE}, sorted by name. */
  List<String> variables() {
    return new TreeMap<>(settings)
        .entrySet().stream().map(entry -> entry.getKey() + "=" + entry.getValue()).toList();
  }

  /** Adds the files to a checksum. Anyone who can read the checksum may read the files too. */
  void addFilesTo(CRC32C sum) {
    new TreeMap<>(files)
        .forEach((name, content) -> {
          sum.update(name.getBytes(UTF_8));
          sum.update(0);
          sum.update(content);
        });
  }
}
