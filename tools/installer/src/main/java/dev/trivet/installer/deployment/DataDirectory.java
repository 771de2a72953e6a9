package dev.trivet.installer.deployment;

import dev.trivet.docker.http.Json;
import dev.trivet.docker.model.ContainerSpec;
import dev.trivet.docker.model.MountSpec;
import dev.trivet.docker.model.Service;
import dev.trivet.docker.model.ServiceEditor;
import dev.trivet.docker.model.SwarmNode;
import dev.trivet.docker.model.Task;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.stack.Stack;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A node's directory on a data disk, which its service mounts instead of a Docker volume.
 *
 * <p>It is one level below the disk's mount point, so it exists only while the disk is mounted.
 * Swarm rejects a task whose directory is missing and tries again. So the node waits for its disk,
 * and cannot start empty on the root file system.
 *
 * @param disk the mount point
 */
public record DataDirectory(String disk, int number) {
  /** The server label with the path, by which an installation after an uninstallation finds it. */
  public static final String LABEL = "trivet.data";

  /** The service label with the former volume or directory, while a move is unfinished. */
  public static final String MOVED_FROM_LABEL = "dev.trivet.moved-from";

  private static final String TARGET = "/var/lib/trivet";

  /** Stack files give colons and dollar signs a meaning, and docker's options commas. */
  private static final String DISK = "/[^:,$\\p{Cntrl}]+";

  private static final Pattern PATH =
      Pattern.compile("(" + DISK + ")/trivet-n(" + Deployment.NUMBER + ")");

  public DataDirectory {
    String given = disk;
    disk = given.strip().replaceAll("/+", "/").replaceFirst("/$", "");
    if (!disk.matches(DISK) || disk.matches(".*/\\.\\.?(/.*)?")) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "'%s' is not a data disk's mount point; write an absolute path such as /mnt/data, without '..', ':', ',' or '$'"
              .formatted(given));
    }
  }

  /** Empty for a volume, and for a directory that the installer did not name. */
  public static Optional<DataDirectory> parse(String source) {
    Matcher path = PATH.matcher(source);
    return path.matches()
        ? Optional.of(new DataDirectory(path.group(1), Integer.parseInt(path.group(2))))
        : Optional.empty();
  }

  public static Optional<DataDirectory> of(Service node) {
    return parse(sourceOf(node));
  }

  /** From the server's label. */
  public static Optional<DataDirectory> of(SwarmNode server) {
    return parse(server.label(LABEL));
  }

  /** The name of the node's volume, or the path of its directory. */
  public static String sourceOf(Service node) {
    return sourceIn(node.container());
  }

  public static String sourceOf(Task task) {
    return sourceIn(task.container());
  }

  private static String sourceIn(ContainerSpec container) {
    return container.mounts().stream()
        .filter(DataDirectory::isData)
        .map(MountSpec::source)
        .findFirst()
        .orElse("");
  }

  /** Mounts a volume or a directory as the stack file would. */
  public static void setSource(ServiceEditor node, String source) {
    for (Json mount : node.mounts(DataDirectory::isData)) {
      mount.put("Source", source);
      if (source.startsWith("/")) {
        mount.put("Type", "bind").remove("VolumeOptions");
      } else {
        mount
            .put("Type", "volume")
            .child("VolumeOptions", "Labels")
            .put(Stack.LABEL, Deployment.STACK);
      }
    }
  }

  private static boolean isData(MountSpec mount) {
    return mount.target().equals(TARGET);
  }

  /**
   * Whether a node's latest attempt to start failed for a missing directory. The tasks are newest
   * first.
   */
  public static boolean isAwaitedBy(List<Task> tasks) {
    return tasks.stream()
        .filter(task -> task.hasEnded() || task.isIn(Task.State.STARTING, Task.State.RUNNING))
        .limit(1)
        .anyMatch(task -> task.describe().contains("bind source path does not exist"));
  }

  public String name() {
    return "trivet-" + Deployment.memberName(number);
  }

  public String path() {
    return disk + "/" + name();
  }
}
