package dev.trivet.installer.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ScheduledRepositoryTest {
  @Test
  void theVariablesNameTheRepositoryAndOnlyTheOwnerReadsItsKeys(@TempDir Path directory)
      throws IOException {
    ScheduledRepository repository =
        new ScheduledRepository(
            List.of("--repo=s3://backups/a=b", "--region=eu", "--access-key-id=ID"),
            Map.of("secret-key-file", "it's $secret", "repo-key-file", "the repository's key"));

    Path variables = repository.writeVariables(directory);

    Path key = directory.resolve("repo-key-file");
    assertThat(Files.readAllLines(variables))
        .containsExactly(
            "export AWS_ACCESS_KEY_ID='ID'",
            "export AWS_SECRET_ACCESS_KEY='it'\\''s $secret'",
            "export TRIVET_REGION='eu'",
            "export TRIVET_REPO='s3://backups/a=b'",
            "export TRIVET_REPO_KEY_FILE='" + key + "'");
    assertThat(key).hasContent("the repository's key");
    for (Path each : List.of(variables, key)) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(each)))
          .isEqualTo("rw-------");
    }
  }
}
