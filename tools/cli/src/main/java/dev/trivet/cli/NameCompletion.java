package dev.trivet.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashSet;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * The part of the completion script that completes names. What an argument takes follows from its
 * label in the help, so a new command needs no entry here.
 */
final class NameCompletion {
  private NameCompletion() {}

  static String script(CommandSpec root) {
    Set<String> cases = new LinkedHashSet<>();
    root.subcommands().values().forEach(command -> addCases(command.getCommandSpec(), cases));
    try {
      return Resources.toString(
              Resources.getResource(NameCompletion.class, "completion.bash"), UTF_8)
          .replace("    # CASES\n", String.join("", cases));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A command's cases follow those of its subcommands, and its options come first. */
  private static void addCases(CommandSpec command, Set<String> cases) {
    command.subcommands().values().forEach(child -> addCases(child.getCommandSpec(), cases));
    String path = command.qualifiedName().substring(command.root().name().length() + 1);
    for (OptionSpec option : command.options()) {
      String name = option.longestName();
      String kinds = name.matches("--(volume|bucket|snapshot)") ? name.substring(2) + "s" : "";
      if (!kinds.isEmpty() && option.arity().max() > 0) {
        cases.add("    '%s '*'%s ') echo %s ;;\n".formatted(path, name, kinds));
      }
    }
    if (command.subcommands().isEmpty() && !command.positionalParameters().isEmpty()) {
      PositionalParamSpec first = command.positionalParameters().getFirst();
      String kinds = kindsOf(path, first.paramLabel());
      if (!kinds.isEmpty()) {
        cases.add(
            "    '%s '%s) echo %s ;;\n".formatted(path, first.isMultiValue() ? "*" : "", kinds));
      }
    }
  }

  /** Empty if the argument names nothing that exists. */
  private static String kindsOf(String path, String label) {
    if (path.matches("(volume|bucket) create")) {
      return "";
    }
    if (label.contains("STACK") || path.matches("swarm (restore|drill)")) {
      return path.equals("swarm adopt") ? "" : "stacks";
    }
    if (label.startsWith("BUCKET") || (path.startsWith("bucket ") && label.equals("NAME"))) {
      return "buckets";
    }
    return label.startsWith("VOLUME")
            || (path.startsWith("volume ") && label.matches("NAME|SOURCE"))
        ? "volumes"
        : "";
  }
}
