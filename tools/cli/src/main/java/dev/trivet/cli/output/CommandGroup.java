package dev.trivet.cli.output;

import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * The headings under which the help lists the top-level commands, in order. Add a new command's
 * name to its group. A command that no group names is listed under {@link #OTHER}.
 */
public enum CommandGroup {
  INSTALL(
      "Install and run", "swarm", "demo", "serve", "volume-plugin", "csi", "completion", "version"),
  STORAGE("Volumes and buckets", "volume", "mount", "umount", "bucket", "blob"),
  OPERATE(
      "Operate and back up",
      "cluster",
      "df",
      "top",
      "backup",
      "standby",
      "doctor",
      "scrub",
      "webhook"),
  ACCESS("Users and access", "login", "user", "role", "access-key", "auth"),
  KEYS(
      "Key-value store",
      "get",
      "put",
      "del",
      "txn",
      "watch",
      "lease",
      "lock",
      "elect",
      "compact",
      "snapshot"),

  OTHER("Other commands");

  private final String title;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  private final List<String> names;

  CommandGroup(String title, String... names) {
    this.title = title;
    this.names = List.of(names);
  }

  public String title() {
    return title;
  }

  /** Those of the command names that belong to this group, in the order of the help. */
  public List<String> select(Collection<String> commands) {
    return this == OTHER
        ? commands.stream().filter(name -> !isGrouped(name)).toList()
        : names.stream().filter(commands::contains).toList();
  }

  private static boolean isGrouped(String name) {
    return Stream.of(values()).anyMatch(group -> group.names.contains(name));
  }
}
