package dev.trivet.launch;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Command lines as people type them. They are parsed, but no command runs. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class UsageErrorsTest {
  private static final String PARSER_WORDS =
      "Unmatched|Unknown option|Missing required|Expected parameter|Invalid value|should be"
          + "|is not an? (int|long|double|boolean)|cannot convert|Exception|java\\.";

  private final StringWriter err = new StringWriter();
  private @Nullable CommandSpec parsed;
  private final CommandLine root =
      Main.all().setErr(new PrintWriter(err)).setExecutionStrategy(this::record);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "volume create v --shared=TRUE | volume create | --shared | true",
        "volume update v --shared=false | volume update | --shared | false",
        "backup prune --repo r --keep-daily 7 | backup prune | --keep-daily | 7"
      })
  void aClearMeaningIsAccepted(String line, String command, String option, String value) {
    assertThat(run(line)).as(err.toString()).isZero();

    assertThat(requireNonNull(parsed).qualifiedName()).isEqualTo("trivet " + command);
    assertThat(parsed.findOption(option).<Object>getValue()).hasToString(value);
  }

  @Test
  void aLineThatParsesIsNotReinterpreted() {
    assertThat(run("get --prefix false")).isZero();

    assertThat(requireNonNull(parsed).findOption("--prefix").<Boolean>getValue()).isTrue();
    assertThat(parsed.positionalParameters().getFirst().stringValues()).containsExactly("false");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "volme ls | unknown command 'trivet volme'; the commands are ",
        "rm data | unknown command 'trivet rm'",
        "volume | 'trivet volume' needs a command: ",
        "volume snapshot db s | the commands are create, ls, rm, schedule",
        "snapshot create db s | see 'trivet volume snapshot --help'",
        "snapshot list | see 'trivet volume snapshot --help'",
        "volume snapshot restore db@s | see 'trivet volume rollback --help'",
        "--endpoints a:1 get k | has no option --endpoints: options go after",
        "volume create | missing NAME; usage: trivet volume create [OPTIONS] NAME",
        "volume create a b | unexpected argument 'b'; usage: ",
        "volume create a --quoat=secret | unknown option --quoat; did you mean --quota?",
        "volume create a --shared true | unexpected argument 'true'",
        "volume list | the commands are ",
        "volume create a --quota | --quota needs a value",
        "volume create a --quota --shared | --quota needs a value",
        "volume create a --quota 1g --quota 2g | --quota is given more than once",
        "volume create a --shared=maybe | --shared: 'maybe' is neither true nor false",
        "volume ls -o xml | --output: 'xml' is not one of table, json, yaml, value",
        "backup prune --repo r --keep-daily 2w | --keep-daily: '2w' is not a whole number",
        "backup prune --repo r --keep-last 10000000000 | or is out of range",
        "get k --limit 1.000 | '1.000' is not a whole number",
        "lease grant soon | 'soon' is not a duration"
      })
  void anythingElseNamesTheCause(String line, String message) {
    assertThat(run(line)).isEqualTo(2);

    assertThat(err.toString()).contains(message).doesNotContain("secret").hasLineCount(2);
  }

  @Test
  void noCommandAnswersInTheParsersWords() {
    int rejected = 0;
    for (CommandLine command : Commands.below(root).toList()) {
      String name = command.getCommandSpec().qualifiedName().substring("trivet ".length());
      for (String rest : List.of("", " --no-such-option", " a b c d e f")) {
        rejected += rejectsPlainly(name + rest);
      }
      for (OptionSpec option : command.getCommandSpec().options()) {
        boolean isText = option.type() == String.class || option.type() == Path.class;
        rejected += rejectsPlainly(name + " " + option.longestName() + (isText ? "" : "=?"));
      }
    }
    assertThat(rejected).isGreaterThan(1_000);
  }

  /** Returns 1 if the line is rejected, and 0 if it parses. */
  private int rejectsPlainly(String line) {
    int code = run(line);
    assertThat(err.toString()).as(line).doesNotContainPattern(PARSER_WORDS);
    assertThat(code).as(line).isIn(0, 2);
    return code / 2;
  }

  private int run(String line) {
    err.getBuffer().setLength(0);
    return root.execute(line.split(" "));
  }

  private int record(ParseResult result) {
    parsed = result.asCommandLineList().getLast().getCommandSpec();
    // For a group of commands, picocli's own strategy only reports that one is missing.
    return parsed.subcommands().isEmpty() || parsed.userObject() instanceof Callable
        ? 0
        : new CommandLine.RunLast().execute(result);
  }
}
