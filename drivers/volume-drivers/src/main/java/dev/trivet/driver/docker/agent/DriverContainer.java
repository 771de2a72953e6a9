package dev.trivet.driver.docker.agent;

import dev.trivet.client.Endpoints;
import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.DockerContainer;
import dev.trivet.driver.docker.VolumePlugin;
import dev.trivet.driver.docker.failover.Evictions;
import dev.trivet.errors.TrivetException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The container that the driver runs in. A mount needs {@code /dev/fuse}, the capability SYS_ADMIN,
 * no AppArmor profile (Docker's forbids mount), a directory whose mounts the server sees (rshared),
 * and the directory in which Docker looks for the sockets of plugins.
 *
 * @param image the image, by a name, digest or id that the Docker daemon has
 * @param endpoints client addresses of the nodes, HOST:PORT, separated by commas
 * @param access its credentials for the nodes
 */
record DriverContainer(String image, String endpoints, Access access) {
  static final String NAME = "trivet-volume-driver";

  /** The name of the driver as stack files give it: the socket's name in the plugin directory. */
  static final String DRIVER = "trivet";

  /**
   * How long Docker waits for the driver to exit, also when the server shuts down. Longer than for
   * the containers that it serves.
   */
  static final int STOP_SECONDS = VolumePlugin.STOP_SECONDS;

  static final String PLUGINS = "/run/docker/plugins";
  static final String MOUNTS = "/var/lib/docker-plugins";

  /** For {@link ServerWatch}, and for spares, which ask the swarm whether they are still wanted. */
  private static final String DOCKER_SOCKET = "/var/run/docker.sock";

  /** Its value is a checksum of the container's settings. */
  private static final String LABEL = "dev.trivet.driver";

  /** Without it, the agent of 0.6.0 would not let this driver hand over on the way back. */
  private static final String HANDOVER_LABEL = "dev.trivet.handover";

  /** The image's entry point derives the JVM's sizes from this. */
  private static final long MEMORY_BYTES = 384L << 20;

  DriverContainer {
    if (image.isBlank()) {
      throw new IllegalArgumentException("the image has no name");
    }
    try {
      endpoints = Endpoints.parse(List.of(endpoints)).toString();
    } catch (TrivetException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("no endpoints are given");
    }
  }

  private List<String> command() {
    return List.of(
        "volume-plugin",
        "--take-over",
        "--for-agent",
        "--endpoints",
        endpoints,
        "--socket",
        PLUGINS + "/" + DRIVER + ".sock",
        "--mounts",
        MOUNTS + "/" + DRIVER);
  }

  /** The body of the request that creates the container. */
  String createBody() {
    return "{%s,\"Labels\":{\"%s\":\"%s\",\"%s\":\"1\"}}"
        .formatted(settings(), LABEL, label(), HANDOVER_LABEL);
  }

  /** Whether an inspected container was made from these settings. */
  boolean describes(DockerContainer container) {
    return container.label(LABEL).equals(label());
  }

  String label() {
    CRC32C sum = new CRC32C();
    sum.update(settings().getBytes(StandardCharsets.UTF_8));
    access.addFilesTo(sum);
    return "%08x".formatted(sum.getValue());
  }

  /**
   * The host's PID namespace lets a mount tell a killed caller from one that only got a signal, and
   * shows which containers have a mount. The tmpfs takes the place of the image's anonymous volume,
   * for which Docker would first ask this very driver. NET_ADMIN lets it abort Docker's connections
   * to a lost server, and SYS_PTRACE lets a mount read which system call a caller is in.
   */
  private String settings() {
    return """
    "Image":%s,"Cmd":%s,"Env":%s,"StopTimeout":%d,"HostConfig":{"NetworkMode":"host",\
    "PidMode":"host","UsernsMode":"host","CapAdd":["SYS_ADMIN","NET_ADMIN","SYS_PTRACE"],\
    "SecurityOpt":["apparmor=unconfined","label=disable"],"RestartPolicy":{"Name":"unless-stopped"},\
    "Memory":%d,"Devices":[{"PathOnHost":"/dev/fuse","PathInContainer":"/dev/fuse","CgroupPermissions":"rwm"}],\
    "LogConfig":{"Type":"json-file","Config":{"max-size":"10m","max-file":"3"}},\
    "Tmpfs":{"/var/lib/trivet":""},"Binds":["%s:%s","%s:%s:rshared","%s:%s","%s:%s"]}\
    """
        .formatted(
            Json.of(image),
            Json.of(command()),
            Json.of(access.variables()),
            STOP_SECONDS,
            MEMORY_BYTES,
            PLUGINS,
            PLUGINS,
            MOUNTS,
            MOUNTS,
            DOCKER_SOCKET,
            DOCKER_SOCKET,
            Evictions.CONTROL_DIRECTORY,
            Evictions.CONTROL_DIRECTORY);
  }
}
