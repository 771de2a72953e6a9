package dev.trivet.launch;

import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.CommandGroup;
import dev.trivet.cli.output.OptionNames;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Renders docs/reference/cli.md from the commands' annotations. */
final class CliReference {
  private static final Set<String> GLOBAL = Set.of("--help", "--config", "--output");
  private static final String EXAMPLE = "Example: ";

  /** Older forms of bucket commands. Their sections only name the current one. */
  private static final Map<String, String> SUCCESSORS =
      Map.of(
          "trivet blob mb", "create",
          "trivet blob rb", "rm",
          "trivet blob update", "update",
          "trivet blob chown", "update");

  /**
   * Options that many commands share are described once. A group is the mixin that has this option.
   */
  private record OptionGroup(String title, String option) {
    String link() {
      return "[%s](#%s)".formatted(title, title.toLowerCase(Locale.ROOT).replace(' ', '-'));
    }

    List<OptionSpec> in(CommandSpec command) {
      return command.mixins().values().stream()
          .filter(mixin -> !(mixin.userObject() instanceof Connection))
          .filter(mixin -> mixin.optionsMap().containsKey(option))
          .filter(mixin -> !connectionOptions(mixin).contains(mixin.findOption(option)))
          .flatMap(mixin -> mixin.options().stream())
          .toList();
    }
  }

  private static final List<OptionGroup> GROUPS =
      List.of(
          new OptionGroup("Swarm options", "--docker-host"),
          new OptionGroup("Login options", "--password-file"),
          new OptionGroup("Repository options", "--repo"),
          new OptionGroup("Retention options", "--keep-daily"));

  private final StringBuilder page = new StringBuilder();
  private final CommandLine root = Main.all();

  /** A command that has all shared options, to describe them once. */
  private final CommandSpec get =
      Objects.requireNonNull(root.getSubcommands().get("get")).getCommandSpec();

  private CliReference() {}

  static String render() {
    return new CliReference().page();
  }

  private String page() {
    page.append(
        """
        # Command line

        <!-- Generated from the code by ReferencePagesTest. Do not edit. -->

        Every command, with the same text as `trivet COMMAND --help`. See also [output and exit codes](scripting.md), [settings](settings.md) and
        [error codes](errors.md).
        """);
    List<String> names =
        root.getSubcommands().values().stream()
            .map(CommandLine::getCommandName)
            .distinct()
            .toList();
    for (CommandGroup group : CommandGroup.values()) {
      page.append("\n| %s | |\n|---|---|\n".formatted(group.title()));
      group
          .select(names)
          .forEach(name -> summary(Objects.requireNonNull(root.getSubcommands().get(name))));
    }
    page.append(
        "\n## Shared options\n\nEvery command takes `--help` and `--config`, and most take `--output`.\n");
    table(get.options().stream().filter(option -> GLOBAL.contains(option.longestName())).toList());
    page.append(
        "\n## Connection options\n\nEvery command that connects to a cluster takes these.\n");
    table(connectionOptions(get));
    CommandSpec hasAllGroups =
        Objects.requireNonNull(
                Objects.requireNonNull(root.getSubcommands().get("swarm"))
                    .getSubcommands()
                    .get("backup"))
            .getCommandSpec();
    for (OptionGroup group : GROUPS) {
      page.append("\n## ").append(group.title()).append('\n');
      table(group.in(hasAllGroups));
    }
    Commands.below(root).forEach(this::section);
    return page.toString();
  }

  private void summary(CommandLine command) {
    String name = command.getCommandName();
    String purpose = command.getCommandSpec().usageMessage().description()[0];
    page.append("| [`%s`](#trivet-%s) | %s |\n".formatted(name, name, escape(purpose)));
  }

  private void section(CommandLine command) {
    CommandSpec spec = command.getCommandSpec();
    page.append(root.equals(command.getParent()) ? "\n## " : "\n### ");
    page.append(spec.qualifiedName()).append("\n\n");
    page.append(escape(String.join(" ", spec.usageMessage().description()))).append('\n');
    if (spec.aliases().length > 0) {
      page.append("\nAlias: `").append(String.join("`, `", spec.aliases())).append("`.\n");
    }
    String successor = SUCCESSORS.get(spec.qualifiedName());
    if (successor != null) {
      page.append("\nSee [`trivet bucket %1$s`](#trivet-bucket-%1$s).\n".formatted(successor));
      return;
    }
    if (spec.qualifiedName().startsWith("trivet bench ")) {
      page.append("\nIts `--help` lists the options.\n");
      return;
    }
    List<String> footer =
        Stream.of(spec.usageMessage().footer()).filter(line -> !line.isBlank()).toList();
    if (command.getSubcommands().isEmpty()) {
      String synopsis = command.getHelp().synopsis(0).strip().replaceAll("\\s+", " ");
      page.append("\n```text\n").append(synopsis).append("\n```\n");
    }
    List<ArgSpec> arguments = new ArrayList<>(spec.positionalParameters());
    List<OptionGroup> groups = GROUPS.stream().filter(group -> !group.in(spec).isEmpty()).toList();
    List<OptionSpec> shared = new ArrayList<>(connectionOptions(spec));
    groups.forEach(group -> shared.addAll(group.in(spec)));
    spec.options().stream()
        .filter(option -> !GLOBAL.contains(option.longestName()) && !shared.contains(option))
        .forEach(arguments::add);
    table(arguments);
    if (!groups.isEmpty()) {
      page.append(
          groups.stream()
              .map(OptionGroup::link)
              .collect(Collectors.joining(", ", "\nAlso takes: ", ".\n")));
    }
    List<String> notes = footer.stream().filter(line -> !line.startsWith(EXAMPLE)).toList();
    if (notes.stream().anyMatch(line -> line.contains("  "))) {
      // Markdown would join aligned columns into one paragraph.
      page.append("\n```text\n").append(String.join("\n", notes)).append("\n```\n");
    } else if (!notes.isEmpty()) {
      page.append('\n').append(escape(String.join("\n", notes))).append('\n');
    }
    footer.stream()
        .filter(line -> line.startsWith(EXAMPLE))
        .forEach(line ->
            page.append("\nExample: `").append(line.substring(EXAMPLE.length())).append("`\n"));
  }

  private void table(List<? extends ArgSpec> arguments) {
    List<? extends ArgSpec> visible =
        arguments.stream().filter(argument -> !argument.hidden()).toList();
    if (visible.isEmpty()) {
      return;
    }
    page.append("\n| Argument | Meaning |\n|---|---|\n");
    // Reflection does not guarantee the order of fields, so sort: positional arguments first.
    visible.stream()
        .sorted(Comparator.comparing(CliReference::sortKey))
        .forEach(argument ->
            page.append(
                "| %s | %s |\n"
                    .formatted(
                        label(argument).replace("|", "\\|"),
                        escape(String.join(" ", argument.description())))));
  }

  private static String sortKey(ArgSpec argument) {
    return argument instanceof OptionSpec option
        ? "option " + option.longestName()
        : "argument " + ((PositionalParamSpec) argument).index().min();
  }

  private static String label(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option)) {
      return "`" + argument.paramLabel() + "`";
    }
    String value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
    return "`" + String.join("`, `", OptionNames.currentFirst(option)) + value + "`";
  }

  private static List<OptionSpec> connectionOptions(CommandSpec command) {
    return command.mixins().values().stream()
        .flatMap(mixin ->
            mixin.userObject() instanceof Connection
                ? mixin.options().stream()
                : connectionOptions(mixin).stream())
        .toList();
  }

  /** Keeps help text from being read as Markdown. */
  static String escape(String text) {
    return text.replaceAll("[|*<\\[$]", "\\\\$0");
  }
}
