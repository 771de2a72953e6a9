package dev.trivet.driver.docker.agent;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.docker.model.DockerPlugin;
import dev.trivet.errors.TrivetException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Installs the keeper as a managed plugin, the only kind of program that Docker starts before it
 * restores volumes and containers. It is not a volume driver itself, so no volume depends on it and
 * it can be replaced or removed at any time.
 */
final class KeeperPlugin {
  static final String NAME = "trivet-keeper";

  private static final String PLUGIN = "/plugins/" + NAME;
  private static final Duration FIRST_BACKOFF = Duration.ofSeconds(5);
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(10);

  /** Packs the plugin. */
  interface Packer {
    /** Returns a tar file with {@code config.json} and {@code rootfs}, which the caller deletes. */
    Path pack(String config) throws IOException;
  }

  private final DockerApi docker;
  private final Packer packer;
  private final Consumer<String> log;
  private long backoffNanos = FIRST_BACKOFF.toNanos();
  private long nextAttemptNanos = System.nanoTime();

  KeeperPlugin(DockerApi docker, Packer packer, Consumer<String> log) {
    this.docker = docker;
    this.packer = packer;
    this.log = log;
  }

  /** Whether a keeper of any version is running. */
  boolean isRunning() {
    DockerPlugin found = docker.findPlugin(NAME);
    return found != null && found.isEnabled();
  }

  /**
   * Installs, replaces or enables the plugin as needed. The driver must be running: it has made the
   * plugin's directories, and gives a new keeper its descriptors. It also works without a keeper,
   * so a failure is only reported.
   *
   * @param mayReplace whether a driver has all descriptors and is not about to hand them over
   * @return whether the keeper of this version is running
   */
  boolean install(BooleanSupplier mayReplace) {
    if (System.nanoTime() - nextAttemptNanos < 0) {
      return false;
    }
    try {
      DockerPlugin found = docker.findPlugin(NAME);
      boolean isCurrent = found != null && found.entrypoint().contains(KeeperFiles.CLASS_PATH);
      if (!isCurrent) {
        if (found != null && found.isEnabled() && !mayReplace.getAsBoolean()) {
          return false;
        }
        log.accept("installing the plugin " + NAME);
        create(found != null);
      }
      if (found == null || !isCurrent || !found.isEnabled()) {
        docker.change(PLUGIN + "/enable?timeout=0", null);
      }
      if (backoffNanos > FIRST_BACKOFF.toNanos()) {
        // The installer reports the warning below until another line names the plugin.
        log.accept("installed the plugin " + NAME);
      }
      backoffNanos = FIRST_BACKOFF.toNanos();
      return true;
    } catch (IOException | TrivetException e) {
      nextAttemptNanos = System.nanoTime() + backoffNanos;
      backoffNanos = Math.min(2 * backoffNanos, MAX_BACKOFF.toNanos());
      log.accept(
          "WARNING: failed to install the plugin %s, so mounts end with the driver: %s"
              .formatted(NAME, e.getMessage()));
      return false;
    }
  }

  /** The old keeper stays as long as it can, because mounts end with a driver that has none. */
  private void create(boolean replaces) throws IOException {
    Path tar = packer.pack(config());
    try (InputStream content = Files.newInputStream(tar)) {
      if (replaces) {
        docker.delete(PLUGIN + "?force=1");
      }
      docker.upload("POST", "/plugins/create?name=" + NAME, content, Files.size(tar));
    } finally {
      Files.deleteIfExists(tar);
    }
  }

  /** The binds are private and not recursive, so the plugin never holds a copy of a mount. */
  private static String config() {
    List<String> command = new ArrayList<>(KeeperFiles.COMMAND);
    command.add("--docker");
    command.add("/plugins/" + DriverContainer.DRIVER + ".sock");
    command.add("/mounts/" + DriverContainer.DRIVER);
    command.add("/run/docker/plugins/keeper.sock");
    return """
    {"description":"Keeps Trivet's mounts across driver restarts",
     "documentation":"docs/reference/docker-driver.md",
     "interface":{"types":["trivet.keeper/1.0"],"socket":"keeper.sock"},
     "network":{"type":"none"},
     "entrypoint":%s,
     "env":[{"name":"MALLOC_ARENA_MAX","value":"1"}],
     "mounts":[
      {"source":"%s","destination":"/plugins","type":"bind","options":["bind","rprivate"]},
      {"source":"%s","destination":"/mounts","type":"bind","options":["bind","rprivate","ro"]}]}
    """
        .formatted(Json.of(command), DriverContainer.PLUGINS, DriverContainer.MOUNTS);
  }
}
