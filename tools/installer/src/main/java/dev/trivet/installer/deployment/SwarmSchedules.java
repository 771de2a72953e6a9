package dev.trivet.installer.deployment;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import dev.trivet.common.ScheduleNames;
import dev.trivet.errors.ErrorCode;
import dev.trivet.proto.definitions.FurtherSchedules;
import dev.trivet.proto.definitions.RecoveryFileOrBuilder;
import dev.trivet.proto.definitions.StoredCommand;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A swarm's backup schedules. One service runs them in turn, so that they need the memory of one:
 * its command is that of the default schedule, and one of its files holds the others.
 *
 * @param byName has {@link ScheduleNames#DEFAULT} unless it is empty
 */
public record SwarmSchedules(SortedMap<String, StoredCommand> byName) {
  public static final SwarmSchedules NONE = new SwarmSchedules(new TreeMap<>());
  public static final String KEY_OPTION = "repo-key-file";

  private static final String FURTHER_OPTION = "further-schedules";

  public SwarmSchedules {
    byName = Collections.unmodifiableSortedMap(new TreeMap<>(byName));
  }

  public static SwarmSchedules read(SwarmSession session) {
    return StoredService.read(session, RepositoryServices.Kind.BACKUP)
        .map(service -> of(service.command()))
        .orElse(NONE);
  }

  public static SwarmSchedules of(RecoveryFileOrBuilder file) {
    return of(
        StoredCommand.newBuilder()
            .addAllArguments(file.getBackupCommandList())
            .putAllFiles(file.getBackupFilesMap())
            .build());
  }

  /** The inverse of {@link #forService}. */
  public static SwarmSchedules of(StoredCommand service) {
    SortedMap<String, StoredCommand> all =
        parseFurther(service.getFilesOrDefault(FURTHER_OPTION, "{}"));
    all.put(ScheduleNames.DEFAULT, service.toBuilder().removeFiles(FURTHER_OPTION).build());
    return new SwarmSchedules(all);
  }

  /** Throws INVALID_ARGUMENT, without quoting the text, unless it is a {@link FurtherSchedules}. */
  public static SortedMap<String, StoredCommand> parseFurther(String json) {
    FurtherSchedules.Builder further = FurtherSchedules.newBuilder();
    try {
      JsonFormat.parser().ignoringUnknownFields().merge(json, further);
    } catch (InvalidProtocolBufferException _) {
      throw ErrorCode.INVALID_ARGUMENT.exception("the further backup schedules are not valid JSON");
    }
    // The names become those of directories and files.
    further
        .getSchedulesMap()
        .forEach((name, command) -> {
          if (!ScheduleNames.isFurther(name)
              || !command.getFilesMap().keySet().stream()
                  .allMatch(each -> each.matches("[a-z-]+"))) {
            throw ErrorCode.INVALID_ARGUMENT.exception(
                "a further backup schedule or one of its files has an invalid name");
          }
        });
    return new TreeMap<>(further.getSchedulesMap());
  }

  /** The command that runs all schedules. */
  public StoredCommand forService() {
    StoredCommand.Builder service = require(ScheduleNames.DEFAULT).toBuilder();
    FurtherSchedules.Builder further =
        FurtherSchedules.newBuilder()
            .putAllSchedules(byName)
            .removeSchedules(ScheduleNames.DEFAULT);
    try {
      return further.getSchedulesCount() == 0
          ? service.build()
          : service.putFiles(FURTHER_OPTION, JsonFormat.printer().print(further)).build();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("schedules hold only text", e);
    }
  }

  /** Throws INVALID_ARGUMENT, with the names that exist, if there is no such schedule. */
  public StoredCommand require(String name) {
    StoredCommand command = byName.get(name);
    if (command == null) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          byName.isEmpty()
              ? "'trivet swarm backup' has set up no schedule"
              : "there is no backup schedule '%s', only %s"
                  .formatted(name, String.join(", ", byName.keySet())));
    }
    return command;
  }

  /**
   * Checks that a schedule of this name may have this repository. Two that shared one would prune
   * each other's backups.
   */
  public void requireRoom(String name, List<String> arguments) {
    if (byName.isEmpty() && !name.equals(ScheduleNames.DEFAULT)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "--name adds a further schedule; set up the first one without it");
    }
    if (!byName.containsKey(name) && byName.size() > ScheduleNames.MAX_FURTHER) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "a swarm has at most " + (ScheduleNames.MAX_FURTHER + 1) + " backup schedules");
    }
    byName.forEach((other, command) -> {
      if (!other.equals(name) && placeIn(command.getArgumentsList()).equals(placeIn(arguments))) {
        throw ErrorCode.INVALID_ARGUMENT.exception(
            "the schedule '%s' has this repository; to change '%s', give another --repo, or unset the other's TRIVET_REPO variables"
                .formatted(other, name));
      }
    });
  }

  private static Set<String> placeIn(List<String> arguments) {
    return arguments.stream()
        .filter(word -> word.matches("--repo(-endpoint)?=.*"))
        .map(word -> word.replaceFirst("/+$", ""))
        .collect(Collectors.toSet());
  }

  public SwarmSchedules with(String name, StoredCommand command) {
    SortedMap<String, StoredCommand> all = new TreeMap<>(byName);
    all.put(name, command);
    return new SwarmSchedules(all);
  }

  public SwarmSchedules without(String name) {
    SortedMap<String, StoredCommand> all = new TreeMap<>(byName);
    all.remove(name);
    return new SwarmSchedules(all);
  }

  /** Whether the operator has chosen to save no stacks. */
  public boolean omitsStacks() {
    return hasKey()
        && !require(ScheduleNames.DEFAULT)
            .getArgumentsList()
            .contains(RepositoryServices.READS_STACKS);
  }

  /** The choice holds for all schedules. Only an encrypted repository gets the stacks. */
  public SwarmSchedules withStacks(boolean areWanted) {
    StoredCommand first = require(ScheduleNames.DEFAULT);
    List<String> arguments = new ArrayList<>(first.getArgumentsList());
    arguments.remove(RepositoryServices.READS_STACKS);
    if (areWanted && hasKey()) {
      arguments.add(RepositoryServices.READS_STACKS);
    }
    return with(
        ScheduleNames.DEFAULT,
        first.toBuilder().clearArguments().addAllArguments(arguments).build());
  }

  private boolean hasKey() {
    return byName.values().stream().anyMatch(command -> command.containsFiles(KEY_OPTION));
  }

  @Override
  public String toString() {
    return byName.keySet().toString();
  }
}
