package dev.trivet.cli.output;

import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Orders an option's names for display. The declarations keep their own order, because it decides
 * which name takes precedence as a setting.
 */
public final class OptionNames {
  private static final Set<String> OLD_ALIASES =
      Set.of("--data", "--folder", "--initial", "--wait-whole");

  private OptionNames() {}

  /** The declared names, with old aliases last. */
  public static List<String> currentFirst(OptionSpec option) {
    return Stream.of(option.names()).sorted(Comparator.comparing(OLD_ALIASES::contains)).toList();
  }
}
