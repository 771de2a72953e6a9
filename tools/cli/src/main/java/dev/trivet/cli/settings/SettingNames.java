package dev.trivet.cli.settings;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The names of options in files and in the environment: {@code get --limit} is {@code get.limit}
 * and {@code TRIVET_GET_LIMIT}. Options that commands share, such as {@code --endpoints}, have no
 * command prefix; those that are {@link CommandScoped} do.
 */
public final class SettingNames {
  private SettingNames() {}

  /** The option's main key, which {@code --print-config} shows: that of its first long name. */
  static String of(OptionSpec option) {
    return keys(option).getFirst();
  }

  /** One key for each long name of the option. */
  static List<String> keys(OptionSpec option) {
    CommandSpec command = option.command();
    String prefix = isShared(command, option) ? "" : path(command);
    return longNames(option).stream().map(name -> prefix + name.substring(2)).toList();
  }

  static List<String> longNames(OptionSpec option) {
    return Stream.of(option.names()).filter(name -> name.startsWith("--")).toList();
  }

  static String variable(String key) {
    return "TRIVET_" + key.replace('.', '_').replace('-', '_').toUpperCase(Locale.ROOT);
  }

  /**
   * The key of every option of every command, with its variable. They come from {@code
   * settings.txt}, which {@code ReferencePagesTest} generates, so no other command is built.
   */
  static Map<String, String> known() {
    Map<String, String> names = new HashMap<>();
    try {
      for (String key :
          Resources.readLines(Resources.getResource(SettingNames.class, "settings.txt"), UTF_8)) {
        if (!key.startsWith("#")) {
          names.put(key, variable(key));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return names;
  }

  /** The keys of a command's own options. */
  public static Stream<String> keysOf(CommandSpec command) {
    return command.options().stream()
        .filter(SettingNames::isSetting)
        .flatMap(option -> keys(option).stream());
  }

  /** All options are settings, except for help and those that select or print the configuration. */
  static boolean isSetting(OptionSpec option) {
    return !option.usageHelp()
        && option.longestName().startsWith("--")
        && !option.longestName().equals("--config")
        && !option.longestName().equals("--print-config");
  }

  private static boolean isShared(CommandSpec command, OptionSpec option) {
    return command.mixins().values().stream()
        .filter(mixin -> !(mixin.userObject() instanceof CommandScoped))
        .anyMatch(mixin -> mixin.findOption(option.longestName()) != null);
  }

  private static String path(CommandSpec command) {
    List<String> names = new ArrayList<>();
    for (CommandSpec at = command; at.parent() != null; at = at.parent()) {
      names.addFirst(at.name());
    }
    return names.isEmpty() ? "" : String.join(".", names) + ".";
  }
}
