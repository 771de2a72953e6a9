package dev.trivet.cli.swarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

final class SourceOptionsTest {
  private static final String ID = "20270109T140000Z-0a1b2c3d";

  @ParameterizedTest
  @CsvSource({
    "--snapshot, good, SNAPSHOT good [] []",
    "--snapshot, latest, SNAPSHOT latest [] []",
    "--snapshot, db@good, SNAPSHOT good [db] []",
    "--snapshot, db@" + ID + ":/a, BACKUP " + ID + " [db] [db:/a]",
    "--backup, db@good:/a b, SNAPSHOT good [db] [db:/a b]",
    "--backup, 2027010, BACKUP 2027010 [] []",
    "--backup, yesterday, BACKUP yesterday [] []",
    "--at, 2027-01-09T14:00, EITHER 2027-01-09T14:00 [] []",
    "--at, db@2027-01-09T14:00:/a, EITHER 2027-01-09T14:00 [db] [db:/a]",
    "--at, db@2027-01-09T14:00:02Z, EITHER 2027-01-09T14:00:02Z [db] []"
  })
  void eachOptionTakesEveryAddress(String option, String value, String expected) {
    SourceOptions.Choice choice = parse(option, value);

    assertThat(
            "%s %s %s %s"
                .formatted(
                    choice.source().kind(),
                    choice.source().text(),
                    choice.volumes(),
                    choice.paths()))
        .isEqualTo(expected);
  }

  @Test
  void twoSourcesOrAWordThatIsNoTimeAreRejected() {
    assertThatThrownBy(() -> parse("--at", "tuesday")).hasMessageContaining("--at takes a time");
    assertThatThrownBy(() -> parse("--at", "yesterday", "--backup", "latest"))
        .hasMessageContaining("only one of");
    assertThatThrownBy(() -> parse("--snapshot", "db@")).hasMessageContaining("names no snapshot");
  }

  private static SourceOptions.Choice parse(String... arguments) {
    return CommandLine.populateCommand(new SourceOptions(), arguments).choice("");
  }
}
