package dev.trivet.chaos.environment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * A cgroup that limits one process's CPU time or memory: of version 1, or of version 2 where its
 * controllers may be used.
 */
public final class ControlGroup {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");
  private static final boolean IS_VERSION_2 = Files.exists(ROOT.resolve("cgroup.controllers"));
  private static final long PERIOD_MICROS = 100_000;

  private final Path group;
  private final Resource resource;

  private ControlGroup(Path group, Resource resource) {
    this.group = group;
    this.resource = resource;
  }

  /** What is limited. */
  public enum Resource {
    CPU("cpu.cfs_quota_us", "cpu.max"),
    MEMORY("memory.limit_in_bytes", "memory.max");

    private final String limit;

    Resource(String version1Limit, String version2Limit) {
      this.limit = IS_VERSION_2 ? version2Limit : version1Limit;
    }

    private Path parent() {
      return IS_VERSION_2 ? ROOT : ROOT.resolve(name().toLowerCase(Locale.ROOT));
    }
  }

  /** Why cgroups cannot be used; empty if they can. In version 2, this enables the controllers. */
  public static String obstacle() {
    for (Resource resource : Resource.values()) {
      if (!Files.isWritable(resource.parent().resolve("cgroup.procs"))) {
        return resource.parent() + " is not a control group that may be written";
      }
    }
    if (IS_VERSION_2) {
      try {
        Files.writeString(ROOT.resolve("cgroup.subtree_control"), "+cpu +memory");
      } catch (IOException e) {
        return "cannot enable the controllers of %s (%s); in a container, run .ci/prepare-cgroups first"
            .formatted(ROOT, e.getMessage());
      }
    }
    return "";
  }

  /**
   * Puts a process into a group of its own.
   *
   * @param limit of memory in bytes, or of CPU in thousandths of a core
   */
  public static ControlGroup around(LocalNode node, Resource resource, long limit)
      throws IOException {
    ControlGroup created = create(node.name(), resource, limit);
    Files.writeString(created.group.resolve("cgroup.procs"), Long.toString(node.pid()));
    return created;
  }

  /** Creates an empty group, with a limit as for {@link #around}. */
  public static ControlGroup create(String name, Resource resource, long limit) throws IOException {
    String obstacle = obstacle();
    if (!obstacle.isEmpty()) {
      throw new IOException(obstacle);
    }
    Path group = resource.parent().resolve("trivet-chaos-" + name);
    Files.createDirectories(group);
    String value =
        Long.toString(
            switch (resource) {
              case CPU -> PERIOD_MICROS * limit / 1_000;
              case MEMORY -> limit;
            });
    Files.writeString(group.resolve(resource.limit), value);
    return new ControlGroup(group, resource);
  }

  /** The words before a command that make it run in this group. */
  public List<String> prefix() {
    return List.of(
        "sh", "-ec", "echo $$ >\"$0\"; exec \"$@\"", group.resolve("cgroup.procs").toString());
  }

  /** How often the limit was hit. */
  public long met() throws IOException {
    return switch (resource) {
      case CPU -> counter("cpu.stat", "nr_throttled ");
      case MEMORY ->
          IS_VERSION_2 ? counter("memory.events", "max ") : counter("memory.failcnt", "");
    };
  }

  private long counter(String file, String prefix) throws IOException {
    return Long.parseLong(valueIn(group.resolve(file), prefix));
  }

  private static String valueIn(Path file, String prefix) throws IOException {
    return Files.readAllLines(file).stream()
        .filter(line -> line.startsWith(prefix))
        .findFirst()
        .orElseThrow(() -> new IOException(file + " has no line that starts with '" + prefix + "'"))
        .substring(prefix.length());
  }

  /** Moves all processes out and removes the group. */
  public void remove() throws IOException {
    // In version 2, a container's root group takes no processes once it has controllers.
    Path outside =
        IS_VERSION_2
            ? Path.of(ROOT.toString(), valueIn(Path.of("/proc/self/cgroup"), "0::"))
            : resource.parent();
    for (String pid : Files.readAllLines(group.resolve("cgroup.procs"))) {
      Files.writeString(outside.resolve("cgroup.procs"), pid);
    }
    Files.deleteIfExists(group);
  }
}
