package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class HelpTest {
  private static final String EXAMPLE = "Example: trivet ";
  private static final Pattern WORD = Pattern.compile("'([^']*)'|\"([^\"]*)\"|(\\S+)");

  @Test
  void everyCommandShowsAnExample() {
    List<String> without =
        Commands.below(Main.all())
            .filter(command -> command.getSubcommands().isEmpty())
            .filter(command -> !command.getUsageMessage().contains("Example: "))
            .map(command -> command.getCommandSpec().qualifiedName())
            .toList();

    assertThat(without).as("commands without a footer line '%s...'", EXAMPLE).isEmpty();
  }

  @Test
  void everyExampleParses() {
    List<String> examples =
        Commands.below(Main.all())
            .flatMap(command -> Stream.of(command.getCommandSpec().usageMessage().footer()))
            .filter(line -> line.startsWith(EXAMPLE))
            .map(line -> line.substring(EXAMPLE.length()))
            .toList();

    CommandLine root = Main.all();
    assertThat(examples).hasSizeGreaterThan(50);
    for (String example : examples) {
      assertThatCode(() -> root.parseArgs(words(example))).as(example).doesNotThrowAnyException();
    }
  }

  @Test
  void connectionOptionsAppearOnceAfterTheCommandsOwn() {
    CommandLine root = Main.all();
    Commands.below(root)
        .filter(command -> command.getCommandSpec().findOption("--endpoints") != null)
        .map(CommandLine::getUsageMessage)
        .forEach(help ->
            assertThat(help).containsOnlyOnce("--endpoints=").contains("Connection options:"));

    assertThat(root.getSubcommands())
        .extractingByKey("get")
        .extracting(get -> get.getUsageMessage())
        .asString()
        .containsSubsequence("--serializable", "Connection options:", "--cacert", "Example: ");
  }

  @Test
  void commandsAreGroupedByTaskAndEachIsListedOnce() {
    CommandLine root = Main.all();
    String help = root.getUsageMessage();

    assertThat(help)
        .containsSubsequence(
            "Install and run:\n  swarm ",
            "Volumes and buckets:\n  volume ",
            "Key-value store:\n  get ");
    for (CommandLine command : root.getSubcommands().values()) {
      assertThat(
              help.lines().filter(line -> line.matches("  " + command.getCommandName() + "[ ,].*")))
          .as(command.getCommandName())
          .hasSize(1);
    }
  }

  @Test
  void noArgumentShowsTheNameOfAJavaField() {
    List<String> unlabelled =
        Commands.below(Main.all())
            .flatMap(command -> command.getCommandSpec().args().stream())
            .filter(argument -> !argument.hidden() && argument.arity().max() > 0)
            .filter(argument -> argument.paramLabel().startsWith("<"))
            .map(argument -> argument.command().qualifiedName() + " " + argument.paramLabel())
            .toList();

    assertThat(unlabelled).as("arguments without a paramLabel").isEmpty();
  }

  @Test
  void anOptionsCurrentNameComesBeforeItsOldAlias() {
    assertThat(String.join("", helpOf(Main.all())))
        .contains(
            "--data-dir, --data=DIR",
            "--wait-healthy, --wait-whole=SECONDS",
            "--keep-last, --keep=N");
  }

  @Test
  void theLaunchersCommandsAreListed() {
    assertThat(Main.all().getUsageMessage())
        .contains("\n  test ", "\n  chaos ", "\n  aot-cache, rehearse ");
  }

  @Test
  void aCommandThatIsBuiltAloneHasTheSameSubcommandsAndOptions() {
    for (CommandLine command : Commands.below(Main.all()).toList()) {
      String path = command.getCommandSpec().qualifiedName().replace("trivet ", "");
      String[] words = path.split(" ", -1);
      CommandLine alone = Main.commandLineFor(words);
      for (String word : words) {
        alone = Objects.requireNonNull(alone.getSubcommands().get(word), path);
      }

      assertThat(helpOf(alone)).as(path).isEqualTo(helpOf(command));
    }
  }

  @Test
  void onlyHelpCompletionAndUnknownNamesBuildEveryCommand() {
    assertThat(Commands.below(Main.commandLineFor("--config", "file", "volume", "ls", "-o=json")))
        .map(CommandLine::getCommandName)
        .containsExactly("volume", "ls");
    assertThat(Commands.below(Main.commandLineFor("status")))
        .map(CommandLine::getCommandName)
        .containsExactly("cluster", "status");
    for (String name : List.of("--help", "completion", "volme")) {
      assertThat(Main.commandLineFor(name).getSubcommands()).as(name).containsKeys("get", "swarm");
    }
  }

  private static List<String> helpOf(@Nullable CommandLine command) {
    assertThat(command).isNotNull();
    return Stream.concat(Stream.of(command), Commands.below(command))
        .map(CommandLine::getUsageMessage)
        .toList();
  }

  /** Splits a command line as a shell does, up to the first pipe or redirection. */
  private static String[] words(String line) {
    return WORD.matcher(line)
        .results()
        .takeWhile(word -> !Set.of("|", "<", ">").contains(word.group()))
        .map(word ->
            Objects.requireNonNullElse(
                word.group(1), Objects.requireNonNullElse(word.group(2), word.group())))
        .toArray(String[]::new);
  }
}
