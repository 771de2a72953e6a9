package dev.trivet.cli.settings;

import dev.trivet.client.internal.input.TextInput;
import dev.trivet.errors.ErrorCode;
import dev.trivet.localio.FileErrors;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IDefaultValueProvider;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Option values from the environment and the settings file. Installed before the command line is
 * parsed, so that the precedence is: flag, environment, file, default.
 */
public final class Settings implements IDefaultValueProvider {
  /** One option's value and where it is from. */
  public record Setting(String name, String value, String origin) {}

  /** An environment that sets nothing and disables the search for a file. */
  public static final Map<String, String> NO_ENVIRONMENT = Map.of("TRIVET_CONFIG", "/dev/null");

  private static final String PREFIX = "TRIVET_";

  /** Variables of the launcher, the nodes' containers and commands that run under a lock. */
  private static final Set<String> OTHERS =
      Set.of(
          "TRIVET_CONFIG",
          "TRIVET_JVM_COMPILER",
          "TRIVET_JVM_OPTIONS",
          "TRIVET_LIB",
          "TRIVET_INITIAL",
          "TRIVET_NAME",
          "TRIVET_HOST",
          "TRIVET_LOCK_KEY",
          "TRIVET_LOCK_TOKEN");

  /**
   * Variables of the stack files, and those that container engines set for a service named trivet.
   */
  private static final Pattern FOREIGN =
      Pattern.compile("TRIVET_STACK_.*|TRIVET_(.*_)?(SERVICE_HOST|SERVICE_PORT.*|PORT_\\d.*)");

  /**
   * The format in which container engines give a service's port. A bare number is an option's
   * value.
   */
  private static final Pattern ADDRESS = Pattern.compile("(tcp|udp|sctp)://.*");

  private final Map<String, String> environment;
  private final SettingsFile file;

  private Settings(Map<String, String> environment, SettingsFile file) {
    this.environment = Map.copyOf(environment);
    this.file = file;
  }

  /**
   * Reads file and environment, and gives both to the command line.
   *
   * @throws dev.trivet.errors.TrivetException INVALID_ARGUMENT for an unknown name, a name that is
   *     set twice, or a file that cannot be read
   */
  public static Settings apply(
      CommandLine commandLine, String[] arguments, Map<String, String> environment) {
    String named = fileOf(arguments);
    SettingsFile file =
        SettingsFile.find(
            named.isEmpty() ? environment.getOrDefault("TRIVET_CONFIG", "") : named, environment);
    Settings settings = new Settings(environment, file);
    settings.requireKnown();
    commandLine.setDefaultValueProvider(settings);
    CommandLine.IExecutionStrategy strategy = commandLine.getExecutionStrategy();
    commandLine.setExecutionStrategy(parsed -> {
      raiseFlags(parsed);
      requireNoTilde(parsed);
      return strategy.execute(parsed);
    });
    return settings;
  }

  /**
   * A flag without a value is true. The parser would give it the opposite of its default, which it
   * takes from the environment and the file.
   */
  private static void raiseFlags(ParseResult parsed) {
    List<String> given = parsed.originalArgs();
    for (ParseResult at = parsed; at != null; at = at.subcommand()) {
      for (OptionSpec option : at.matchedOptions()) {
        boolean hasValue =
            Stream.of(option.names())
                .anyMatch(name -> given.stream().anyMatch(word -> word.startsWith(name + "=")));
        if (option.typeInfo().isBoolean() && option.arity().max() == 0 && !hasValue) {
          option.setValue(true);
        }
      }
    }
  }

  /** The parser would replace the bytes of an {@code @FILE} that are not UTF-8. */
  public static void requireTextInArgumentFiles(String[] arguments) {
    for (String argument : arguments) {
      if (argument.startsWith("@") && Files.isRegularFile(Path.of(argument.substring(1)))) {
        try {
          var _ = TextInput.read(Path.of(argument.substring(1)));
        } catch (IOException e) {
          throw ErrorCode.INVALID_ARGUMENT.exception(
              "cannot read the arguments in " + argument + ": " + FileErrors.reason(e), e);
        }
      }
    }
  }

  /** The flag decides which file is read, so it is looked for before all others. */
  private static String fileOf(String[] arguments) {
    for (int i = 0; i < arguments.length && !arguments[i].equals("--"); i++) {
      if (arguments[i].startsWith("--config=")) {
        return arguments[i].substring("--config=".length());
      }
      if (arguments[i].equals("--config") && i + 1 < arguments.length) {
        return arguments[i + 1];
      }
    }
    return "";
  }

  private void requireKnown() {
    Map<String, String> known = SettingNames.known();
    for (String key : unknownKeys(known)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "%s sets the unknown key '%s'; docs/reference/settings.md lists the keys"
              .formatted(file.name(), key));
    }
    for (String variable : unknownVariables(known)) {
      throw ErrorCode.INVALID_ARGUMENT.exception(
          "the environment sets the unknown variable %s; docs/reference/settings.md lists the variables"
              .formatted(variable));
    }
  }

  private List<String> unknownKeys(Map<String, String> known) {
    return file.values().keySet().stream().filter(key -> !known.containsKey(key)).sorted().toList();
  }

  private List<String> unknownVariables(Map<String, String> known) {
    return environment.keySet().stream()
        .filter(name -> name.startsWith(PREFIX))
        .filter(name -> !OTHERS.contains(name) && !isForeign(name))
        .filter(name -> !known.containsValue(name))
        .sorted()
        .toList();
  }

  private boolean isForeign(String name) {
    return FOREIGN.matcher(name).matches()
        || (name.endsWith("_PORT")
            && ADDRESS.matcher(environment.getOrDefault(name, "")).matches());
  }

  @Override
  public @Nullable String defaultValue(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option) || !SettingNames.isSetting(option)) {
      return null;
    }
    List<Setting> found = lookUp(option);
    if (found.stream().map(Setting::value).distinct().count() > 1) {
      throw new CommandLine.ParameterException(
          option.command().commandLine(),
          "%s and %s are the same setting but have different values"
              .formatted(found.getFirst().name(), found.getLast().name()));
    }
    if (found.isEmpty()) {
      return null;
    }
    Setting setting = found.getFirst();
    if (PathValues.isPath(option)) {
      PathValues.problem(setting.value())
          .ifPresent(problem -> {
            throw new CommandLine.ParameterException(
                option.command().commandLine(),
                "the path '%s' of %s (%s) %s"
                    .formatted(setting.value(), setting.name(), setting.origin(), problem));
          });
    }
    return setting.value();
  }

  /** A shell does not expand the tilde in {@code --repo=~/backups}, nor does an argument file. */
  private static void requireNoTilde(ParseResult parsed) {
    for (OptionSpec option : parsed.matchedOptions()) {
      if (PathValues.isPath(option)
          && option.stringValues().stream().anyMatch(value -> value.startsWith("~"))) {
        throw new CommandLine.ParameterException(
            option.command().commandLine(),
            "the path of %s begins with ~, which was not expanded; write the full path"
                .formatted(option.longestName()));
      }
    }
    parsed.subcommands().forEach(Settings::requireNoTilde);
  }

  /** The option's values under any of its names: from the environment, or else from the file. */
  private List<Setting> lookUp(OptionSpec option) {
    List<Setting> variables = new ArrayList<>();
    List<Setting> keys = new ArrayList<>();
    for (String key : SettingNames.keys(option)) {
      String variable = SettingNames.variable(key);
      String inEnvironment = inEnvironment(key);
      if (inEnvironment != null) {
        variables.add(new Setting(variable, inEnvironment, "environment " + variable));
      }
      String inFile = file.values().get(key);
      if (inFile != null) {
        keys.add(new Setting(key, inFile, "file " + file.name()));
      }
    }
    return variables.isEmpty() ? keys : variables;
  }

  /**
   * An option's value in the environment or the file, by its name in the file; null if it has none.
   */
  public @Nullable String valueOf(String key) {
    String variable = inEnvironment(key);
    return variable != null ? variable : file.values().get(key);
  }

  /** The settings file, if the value of this option of a parsed command is from there. */
  public Optional<Path> fileThatSets(OptionSpec option) {
    return origin(option.command().commandLine().getParseResult(), option).startsWith("file ")
        ? Optional.of(Path.of(file.name()))
        : Optional.empty();
  }

  /** The user that the settings file names; empty if it names none. */
  public String userInFile() {
    return file.values().getOrDefault("user", "").split(":", 2)[0];
  }

  private @Nullable String inEnvironment(String key) {
    String value = environment.get(SettingNames.variable(key));
    return value == null ? null : SettingsFile.trimmed(key, value);
  }

  /** Every option of the command that was parsed, in the order of their names. */
  public List<Setting> of(ParseResult parsed) {
    List<Setting> settings = new ArrayList<>();
    for (OptionSpec option : parsed.commandSpec().options()) {
      if (SettingNames.isSetting(option)) {
        Object value = option.getValue();
        settings.add(
            new Setting(
                SettingNames.of(option),
                value == null ? "" : value.toString(),
                origin(parsed, option)));
      }
    }
    settings.sort((a, b) -> a.name().compareTo(b.name()));
    return settings;
  }

  private String origin(ParseResult parsed, OptionSpec option) {
    if (parsed.hasMatchedOption(option)) {
      return "flag " + SettingNames.longNames(option).getFirst();
    }
    return lookUp(option).stream().map(Setting::origin).findFirst().orElse("default");
  }
}
