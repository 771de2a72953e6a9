package dev.trivet.launch;

import java.util.stream.Stream;
import picocli.CommandLine;

/** Walks the command tree. */
final class Commands {
  private Commands() {}

  /** All visible commands below {@code parent}, depth first, without the aliases. */
  static Stream<CommandLine> below(CommandLine parent) {
    return parent.getSubcommands().values().stream()
        .distinct()
        .filter(command -> !command.getCommandSpec().usageMessage().hidden())
        .flatMap(command -> Stream.concat(Stream.of(command), below(command)));
  }
}
