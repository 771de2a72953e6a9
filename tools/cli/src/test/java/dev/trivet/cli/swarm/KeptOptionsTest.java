package dev.trivet.cli.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.proto.definitions.StoredCommand;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

final class KeptOptionsTest {
  private static final StoredCommand STORED =
      StoredCommand.newBuilder()
          .addAllArguments(
              List.of(
                  "backup",
                  "create",
                  "--every=1h",
                  "--keep-daily=7",
                  "--keep-last=4",
                  "--no-encryption",
                  "--repo=s3://a/b",
                  "--repo-endpoint=https://s3",
                  "--region=eu",
                  "--access-key-id=OLD"))
          .putFiles("secret-key-file", "old secret")
          .build();

  @TempDir private Path directory;

  @Test
  void whatIsLeftOutKeepsItsValue() {
    CommandSpec command = parse(Map.of(), "--keep", "2");

    assertThat(
            Stream.of(
                "--every",
                "--keep-daily",
                "--keep-last",
                "--no-encryption",
                "--region",
                "--access-key-id"))
        .map(name -> String.valueOf(command.findOption(name).<Object>getValue()))
        .containsExactly("1h", "7", "2", "true", "eu", "OLD");
    assertThat(command.findOption("--secret-key-file").<Path>getValue()).hasContent("old secret");
  }

  @Test
  void aNewAccessKeyNeverGetsHalfOfTheOldOne() {
    for (CommandSpec command :
        List.of(
            parse(Map.of("AWS_ACCESS_KEY_ID", "NEW")), parse(Map.of(), "--access-key-id", "NEW"))) {
      assertThat(command.findOption("--secret-key-file").<Path>getValue()).isNull();
      assertThat(command.findOption("--access-key-id").<String>getValue()).isNotEqualTo("OLD");
      assertThat(command.findOption("--every").<String>getValue()).isEqualTo("1h");
    }
  }

  private CommandSpec parse(Map<String, String> environment, String... arguments) {
    CommandLine line = new CommandLine(new SwarmBackupCommand());
    var _ = line.parseArgs(arguments);
    new KeptOptions(line.getCommandSpec(), environment).takeFrom(STORED, directory);
    return line.getCommandSpec();
  }
}
