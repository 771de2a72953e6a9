package dev.trivet.cli.output;

import static java.util.stream.Collectors.joining;

import com.google.common.primitives.Primitives;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.OverwrittenOptionException;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;

/** What is wrong with a command line, in the user's terms instead of the parser's. */
record UsageError(String message, String nextStep) {
  /** Commands that people look for in another place, and where they are. */
  private static final Map<String, String> ELSEWHERE =
      Map.of(
          "trivet snapshot (create|ls|list|rm|remove|delete|schedule|rollback)",
          "'trivet snapshot' saves the keys; for volumes, see 'trivet volume snapshot --help'",
          "trivet volume snapshot (restore|rollback|revert)",
          "see 'trivet volume rollback --help'",
          "trivet volume snapshot (clone|export)",
          "give VOLUME@NAME to 'trivet volume clone' or 'trivet volume export'",
          "trivet volume( snapshot)? (mount|umount|unmount)",
          "see 'trivet mount --help' and 'trivet umount --help'");

  /** Why picocli's own converter rejects a value. */
  private static final Map<Class<?>, String> PROBLEMS =
      Map.of(
          int.class, "is not a whole number, or is out of range",
          long.class, "is not a whole number, or is out of range",
          double.class, "is not a number such as 2 or 0.5",
          boolean.class, "is neither true nor false");

  static UsageError of(ParameterException error, List<String> arguments) {
    CommandSpec command = error.getCommandLine().getCommandSpec();
    if (error instanceof UnmatchedArgumentException unmatched
        && command.qualifiedName().equals("trivet access-key import")
        && !unmatched.getUnmatched().isEmpty()
        && !unmatched.getUnmatched().getFirst().matches("(?s)--[a-z-]+(=.*)?")) {
      // It may be the secret key.
      return new UsageError(
          "unexpected argument; the key is read from a file or standard input; " + usage(command),
          help(command));
    }
    if (error instanceof UnmatchedArgumentException unmatched
        && !unmatched.getUnmatched().isEmpty()) {
      return unmatched(command, unmatched).withoutSecrets(command);
    }
    return new UsageError(describe(command, error, arguments), help(command))
        .withoutSecrets(command);
  }

  /** A webhook's URL is a secret even where it was given in the wrong place. */
  private UsageError withoutSecrets(CommandSpec command) {
    return command.qualifiedName().startsWith("trivet webhook")
        ? new UsageError(message.replaceAll("://[^\\s']+", "://..."), nextStep)
        : this;
  }

  private static String describe(
      CommandSpec command, ParameterException error, List<String> arguments) {
    String parserText = String.valueOf(error.getMessage());
    if (error instanceof MissingParameterException missing) {
      String names = missing.getMissing().stream().map(UsageError::nameOf).collect(joining(", "));
      boolean lacksValue =
          missing.getMissing().stream()
              .allMatch(each -> each instanceof OptionSpec option && isGiven(option, arguments));
      return lacksValue ? names + " needs a value" : "missing " + names + "; " + usage(command);
    }
    if (error instanceof OverwrittenOptionException twice) {
      return nameOf(twice.getOverwritten()) + " is given more than once";
    }
    ArgSpec argument = error.getArgSpec();
    String value = error.getValue();
    if (argument != null && value != null) {
      boolean isSetting =
          argument.isOption() && arguments.stream().noneMatch(word -> word.contains(value));
      return nameOf(argument)
          + (isSetting ? " (from the environment or the settings file): " : ": ")
          + invalidValue(argument, value, error);
    }
    return parserText.equals("Missing required subcommand")
        ? "'" + command.qualifiedName() + "' needs a command: " + commands(command)
        : parserText;
  }

  private static String invalidValue(ArgSpec argument, String value, ParameterException error) {
    Class<?> type = argument.auxiliaryTypes()[0];
    if (type.isEnum()) {
      return "'%s' is not one of %s"
          .formatted(
              value,
              Stream.of(type.getEnumConstants())
                  .map(each -> each.toString().toLowerCase(Locale.ROOT))
                  .collect(joining(", ")));
    }
    String problem = PROBLEMS.get(Primitives.unwrap(type));
    if (problem != null && argument.converters().length == 0) {
      return "'" + value + "' " + problem;
    }
    return error.getCause() instanceof TypeConversionException cause
        ? String.valueOf(cause.getMessage())
        : "'" + value + "' is not a valid " + argument.paramLabel();
  }

  private static UsageError unmatched(CommandSpec command, UnmatchedArgumentException error) {
    String word = error.getUnmatched().getFirst();
    boolean hasCommands = !command.subcommands().isEmpty();
    if (error.isUnknownOption()) {
      // The value may be a password.
      String option = word.split("=", 2)[0];
      return new UsageError(
          hasCommands
              ? "'%s' has no option %s: options go after the whole command"
                  .formatted(command.qualifiedName(), option)
              : "unknown option " + option + suggestion(error),
          help(command));
    }
    if (!hasCommands) {
      return new UsageError("unexpected argument '" + word + "'; " + usage(command), help(command));
    }
    String typed = command.qualifiedName() + " " + word;
    return new UsageError(
        "unknown command '%s'; the commands are %s".formatted(typed, commands(command)),
        ELSEWHERE.entrySet().stream()
            .filter(place -> typed.matches(place.getKey()))
            .map(Map.Entry::getValue)
            .findFirst()
            .orElse(help(command)));
  }

  private static String suggestion(UnmatchedArgumentException error) {
    List<String> names = error.getSuggestions();
    return names.isEmpty() ? "" : "; did you mean " + String.join(" or ", names) + "?";
  }

  private static boolean isGiven(OptionSpec option, List<String> arguments) {
    return Stream.of(option.names()).anyMatch(arguments::contains);
  }

  /** An option's first long name is its current one; the others are aliases. */
  private static String nameOf(ArgSpec argument) {
    return argument instanceof OptionSpec option
        ? Stream.of(option.names())
            .filter(name -> name.startsWith("--"))
            .findFirst()
            .orElse(option.longestName())
        : argument.paramLabel();
  }

  private static String commands(CommandSpec command) {
    return command.subcommands().values().stream()
        .map(each -> each.getCommandName())
        .distinct()
        .collect(joining(", "));
  }

  private static String usage(CommandSpec command) {
    return "usage: " + command.commandLine().getHelp().synopsis(0).strip().replaceAll("\\s+", " ");
  }

  private static String help(CommandSpec command) {
    return "see '" + command.qualifiedName() + " --help'";
  }
}
