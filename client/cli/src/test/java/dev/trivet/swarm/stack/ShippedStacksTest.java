package dev.trivet.swarm.stack;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rules for the stack files that users deploy as they are. */
final class ShippedStacksTest {
  private static final Path ROOT = Path.of("../..");

  @Test
  void theQuickstartsDatabaseIsTheTestedExampleWithoutItsPort() throws IOException {
    List<String> example = settings("postgres");

    assertThat(settings("postgres-private"))
        .hasSizeLessThan(example.size())
        .isEqualTo(example.stream().filter(line -> !line.contains("ports:")).toList());
    assertThat(ROOT.resolve("docs/quickstart.md"))
        .content()
        .contains("-c deploy/examples/postgres-private.yml ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"README.md", "docs/quickstart.md", "docs/how-to/examples.md"})
  void noCommandHasAKnownPassword(String page) {
    assertThat(ROOT.resolve(page)).content().doesNotContainPattern("PASSWORD=['\"]?\\w");
  }

  private static List<String> settings(String stack) throws IOException {
    return Files.readAllLines(ROOT.resolve("deploy/examples/" + stack + ".yml")).stream()
        .filter(line -> !line.strip().startsWith("#"))
        .toList();
  }
}
