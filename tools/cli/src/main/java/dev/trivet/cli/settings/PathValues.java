package dev.trivet.cli.settings;

import com.google.common.collect.ImmutableMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.OptionSpec;

/** Finds the paths in settings that a shell or another file format would read differently. */
final class PathValues {
  private static final Set<String> LABELS = Set.of("FILE", "DIR", "DIRECTORY", "LOCATION");
  private static final String INVISIBLE = "[\\p{Z}\\p{C}]";

  private static final Map<Pattern, String> PROBLEMS =
      ImmutableMap.of(
          Pattern.compile("^[\"'“‘„]"),
          "has quotation marks, which would be part of the name; remove them",
          Pattern.compile(INVISIBLE + "#"),
          "has a comment, which would be part of the name; put it on a line of its own",
          Pattern.compile("^~|\\$[{A-Za-z_]"),
          "has ~ or a variable, which only a shell expands; write the full path",
          Pattern.compile("^" + INVISIBLE + "|" + INVISIBLE + "$|[\\p{Cc}\\uFFFD]"),
          "has an invisible or undecodable character; type it again, and save it as UTF-8");

  private PathValues() {}

  static boolean isPath(OptionSpec option) {
    return LABELS.contains(option.paramLabel());
  }

  /** What is wrong with a path from the environment or the file. */
  static Optional<String> problem(String path) {
    return PROBLEMS.entrySet().stream()
        .filter(each -> each.getKey().matcher(path).find())
        .map(Map.Entry::getValue)
        .findFirst();
  }
}
