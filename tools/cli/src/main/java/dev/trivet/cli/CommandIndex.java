package dev.trivet.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Builds one command without loading the classes of the others, which would take longer than most
 * commands run. It reads {@code commands.txt}, which {@code ReferencePagesTest} generates.
 */
final class CommandIndex {
  private static final int MAX_DEPTH = 4;

  private CommandIndex() {}

  /**
   * The top-level command with only the subcommands that the words name; null if they name none.
   *
   * @param words the arguments, from the command's name on
   */
  static @Nullable CommandLine build(List<String> words) {
    Map<String, String> targets = read();
    for (int depth = Math.min(words.size(), MAX_DEPTH); depth > 0; depth--) {
      String target = targets.get(String.join(" ", words.subList(0, depth)));
      if (target != null) {
        return build(words.subList(0, depth), target);
      }
    }
    return null;
  }

  /**
   * @param target a class, or {@code CLASS#METHOD} for a method of the parent command
   */
  private static CommandLine build(List<String> path, String target) {
    String[] parts = target.split("#", -1);
    Class<?> type = load(parts[0]);
    boolean isMethod = parts.length > 1;
    CommandLine command =
        new CommandLine(isMethod ? CommandLine.getCommandMethods(type, parts[1]).getFirst() : type);
    Object owner = isMethod ? type : null;
    for (String name : path.subList(0, path.size() - 1).reversed()) {
      // A parent's annotation names all its subcommands, so it is not read.
      CommandSpec parent = CommandSpec.wrapWithoutInspection(owner).name(name);
      command = new CommandLine(parent).addSubcommand(command);
      owner = null;
    }
    return command;
  }

  private static Class<?> load(String name) {
    try {
      return Class.forName(name);
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException("commands.txt names the missing class " + name, e);
    }
  }

  private static Map<String, String> read() {
    Map<String, String> targets = new HashMap<>();
    try {
      for (String line :
          Resources.readLines(Resources.getResource(CommandIndex.class, "commands.txt"), UTF_8)) {
        int separator = line.indexOf('=');
        if (separator > 0) {
          targets.put(line.substring(0, separator), line.substring(separator + 1));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return targets;
  }
}
