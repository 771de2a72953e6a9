package dev.trivet.cli;

import com.google.common.base.Strings;
import dev.trivet.cli.options.Connection;
import dev.trivet.cli.output.CommandGroup;
import dev.trivet.cli.output.OptionNames;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Lays out {@code --help}: a short synopsis, the command's options, then the connection options.
 */
final class CommandHelp extends Help {
  static final int WIDTH = 100;
  private static final int NAME_WIDTH = 13;
  private static final int LONG_NAME_COLUMN = 3;

  CommandHelp(CommandSpec command, ColorScheme colors) {
    super(command, colors);
    if (!(command.userObject() instanceof Callable)) {
      command.usageMessage().synopsisSubcommandLabel("COMMAND");
    }
  }

  @Override
  public String synopsis(int headingLength) {
    return commandSpec().usageMessage().customSynopsis().length > 0
        ? customSynopsis()
        : abbreviatedSynopsis();
  }

  @Override
  public String parameterListHeading(Object... parameters) {
    return commandSpec().positionalParameters().isEmpty() ? "" : createHeading("%nArguments:%n");
  }

  @Override
  public String optionListHeading(Object... parameters) {
    return createHeading("%nOptions:%n");
  }

  @Override
  public String commandListHeading(Object... parameters) {
    return subcommands().isEmpty() || isRoot() ? "" : createHeading("%nCommands:%n");
  }

  @Override
  public String commandList() {
    if (!isRoot()) {
      return super.commandList();
    }
    Map<String, Help> byName = new LinkedHashMap<>();
    subcommands().values().forEach(help -> byName.put(help.commandSpec().name(), help));
    StringBuilder text = new StringBuilder();
    for (CommandGroup group : CommandGroup.values()) {
      Map<String, Help> members = new LinkedHashMap<>();
      for (String name : group.select(byName.keySet())) {
        Help help = Objects.requireNonNull(byName.get(name));
        // picocli sizes the first column by the longest key, so padding aligns the groups.
        members.put(
            Strings.padEnd(help.commandNamesText(", ").plainString(), NAME_WIDTH, ' '), help);
      }
      if (!members.isEmpty()) {
        text.append(createHeading(text.isEmpty() ? "%n%s:%n" : "%s:%n", group.title()))
            .append(commandList(members));
      }
    }
    return text.toString();
  }

  private boolean isRoot() {
    return commandSpec().parent() == null;
  }

  /** picocli would show the shortest of several long names first, which is often an old alias. */
  @Override
  public IOptionRenderer createDefaultOptionRenderer() {
    IOptionRenderer standard = super.createDefaultOptionRenderer();
    return (option, labels, colors) -> {
      Ansi.Text[][] rows = standard.render(option, labels, colors);
      List<String> names =
          OptionNames.currentFirst(option).stream().filter(name -> name.startsWith("--")).toList();
      if (names.size() > 1) {
        rows[0][LONG_NAME_COLUMN] =
            colors
                .optionText(String.join(", ", names))
                .concat(
                    labels.renderParameterLabel(option, colors.ansi(), colors.optionParamStyles()));
      }
      return rows;
    };
  }

  @Override
  public String optionList() {
    Set<String> names = connectionOptions(commandSpec());
    List<OptionSpec> own = new ArrayList<>();
    List<OptionSpec> connection = new ArrayList<>();
    for (OptionSpec option : commandSpec().options()) {
      if (option.group() == null && !option.hidden()) {
        (names.contains(option.longestName()) ? connection : own).add(option);
      }
    }
    String text = optionListExcludingGroups(own) + optionListGroupSections();
    return connection.isEmpty()
        ? text
        : text + createHeading("%nConnection options:%n") + optionListExcludingGroups(connection);
  }

  @Override
  public String footerHeading(Object... parameters) {
    String heading = super.footerHeading(parameters);
    String[] footer = commandSpec().usageMessage().footer();
    boolean needsGap = heading.isEmpty() && footer.length > 0 && !footer[0].isEmpty();
    return needsGap ? System.lineSeparator() : heading;
  }

  private static Set<String> connectionOptions(CommandSpec command) {
    Set<String> names = new HashSet<>();
    for (CommandSpec mixin : command.mixins().values()) {
      if (mixin.userObject() instanceof Connection) {
        mixin.options().forEach(option -> names.add(option.longestName()));
      } else {
        names.addAll(connectionOptions(mixin));
      }
    }
    return names;
  }
}
