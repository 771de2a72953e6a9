package dev.trivet.installer.commands;

import dev.trivet.common.ScheduleNames;
import dev.trivet.errors.ErrorCode;
import dev.trivet.installer.deployment.ClientConfiguration;
import dev.trivet.installer.deployment.SwarmSchedules;
import dev.trivet.proto.definitions.StoredCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The repository of {@code trivet swarm backup}, so that a manager needs no copy of its keys.
 *
 * @param arguments the repository's options that name no file
 * @param files by the name of an option, the content of the file that it names
 */
public record ScheduledRepository(List<String> arguments, Map<String, String> files) {
  private static final String OPTIONS = "--(repo[a-z-]*|region|access-key-id|secret-key-file)=.*";

  /** The file with a schedule's repository options, one a line. */
  private static final String OPTIONS_FILE = "options";

  public static ScheduledRepository of(StoredCommand command) {
    return new ScheduledRepository(
        command.getArgumentsList().stream()
            .filter(word -> word.matches(OPTIONS) && !word.startsWith("--repo-bandwidth="))
            .toList(),
        command.getFilesMap());
  }

  /**
   * Gives this machine's commands the repositories of all schedules, and returns {@code
   * backup.env}. The files of a former schedule stay, because they open its backups.
   */
  public static Path writeAll(SwarmSchedules schedules, Path clientDirectory) {
    schedules
        .byName()
        .forEach((name, command) -> {
          Path directory = directoryOf(clientDirectory, name);
          ScheduledRepository repository = of(command);
          List<String> options = new ArrayList<>(repository.arguments());
          options.addAll(repository.writeFiles(directory));
          var _ =
              ClientConfiguration.writePrivate(
                  directory.resolve(OPTIONS_FILE), String.join("\n", options) + "\n");
        });
    return of(schedules.require(ScheduleNames.DEFAULT)).writeVariables(clientDirectory);
  }

  /** The options that {@link #writeAll} has written for a schedule. */
  public static List<String> readOptions(Path clientDirectory, String name) {
    Path file = directoryOf(clientDirectory, name).resolve(OPTIONS_FILE);
    try {
      return Files.readAllLines(file);
    } catch (NoSuchFileException e) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "this machine does not know the backup schedule '%s'; on a manager, 'trivet swarm login' fetches all"
              .formatted(name),
          e);
    } catch (IOException e) {
      throw ErrorCode.LOCAL_IO.exception("cannot read " + file + ": " + e, e);
    }
  }

  public static Path directoryOf(Path clientDirectory, String name) {
    return clientDirectory.toAbsolutePath().resolve("schedules").resolve(name);
  }

  /** Returns the options that name the files. Only their owner can read those. */
  public List<String> writeFiles(Path directory) {
    List<String> options = new ArrayList<>();
    files.forEach((option, content) ->
        options.add(
            "--"
                + option
                + "="
                + ClientConfiguration.writePrivate(directory.resolve(option), content)));
    return options;
  }

  /**
   * Writes {@code backup.env}, whose variables give a shell's commands this repository, and the
   * files that they name. Only their owner can read them.
   */
  public Path writeVariables(Path clientDirectory) {
    Path directory = clientDirectory.toAbsolutePath();
    Map<String, String> variables = new TreeMap<>();
    for (String argument : arguments) {
      int equals = argument.indexOf('=');
      variables.put(
          variableOf(argument.substring("--".length(), equals)), argument.substring(equals + 1));
    }
    files.forEach((option, content) ->
        variables.put(
            variableOf(option),
            option.equals("secret-key-file")
                ? content
                : ClientConfiguration.writePrivate(directory.resolve(option), content).toString()));
    return ClientConfiguration.writePrivate(
        directory.resolve("backup.env"), ClientConfiguration.exports(variables));
  }

  /** Trivet's own variables for an access key would override the AWS ones that are set later. */
  private static String variableOf(String option) {
    return switch (option) {
      case "access-key-id" -> "AWS_ACCESS_KEY_ID";
      case "secret-key-file" -> "AWS_SECRET_ACCESS_KEY";
      default -> "TRIVET_" + option.toUpperCase(Locale.ROOT).replace('-', '_');
    };
  }

  @Override
  public String toString() {
    return arguments.toString();
  }
}
