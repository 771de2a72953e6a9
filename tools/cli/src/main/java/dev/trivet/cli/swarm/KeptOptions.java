package dev.trivet.cli.swarm;

import dev.trivet.cli.settings.Settings;
import dev.trivet.installer.commands.ScheduledRepository;
import dev.trivet.proto.definitions.StoredCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Gives the options that a user has left out the values that a service has now. */
final class KeptOptions {
  private static final List<String> ACCESS_KEY = List.of("--access-key-id", "--secret-key-file");

  private final CommandSpec command;
  private final Map<String, String> environment;

  KeptOptions(CommandSpec command, Map<String, String> environment) {
    this.command = command;
    this.environment = environment;
  }

  /** Whether a flag, a variable or the settings file has the option. */
  boolean isGiven(String name) {
    OptionSpec option = command.findOption(name);
    CommandLine line = command.commandLine();
    return line.getParseResult().hasMatchedOption(option)
        || (line.getDefaultValueProvider() instanceof Settings settings
            && settings.defaultValue(option) != null);
  }

  /**
   * @param directory where the files of the options are written
   */
  void takeFrom(StoredCommand stored, Path directory) {
    List<String> words = new ArrayList<>(stored.getArgumentsList());
    words.addAll(ScheduledRepository.of(stored).writeFiles(directory));
    Set<String> dropped = new HashSet<>();
    // An id and its secret key belong together.
    if (ACCESS_KEY.stream().anyMatch(this::isGiven)
        || !environment.getOrDefault("AWS_ACCESS_KEY_ID", "").isBlank()) {
      dropped.addAll(ACCESS_KEY);
    }
    // Another server's host key is in the user's file, and not in the stored copy.
    if (isGiven("--repo") && !words.contains("--repo=" + command.findOption("--repo").getValue())) {
      dropped.add("--repo-known-hosts");
    }
    for (String word : words) {
      String[] parts = word.split("=", 2);
      OptionSpec option = word.startsWith("--") ? command.findOption(parts[0]) : null;
      if (option != null && !dropped.contains(parts[0]) && !isGiven(parts[0])) {
        option.setValue(parts.length == 1 ? true : convert(option.type(), parts[1]));
      }
    }
  }

  private static Object convert(Class<?> type, String text) {
    if (type == Path.class) {
      return Path.of(text);
    }
    return type == Integer.class ? Integer.valueOf(text) : text;
  }
}
