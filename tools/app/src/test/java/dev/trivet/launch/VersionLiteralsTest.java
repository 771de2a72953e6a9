package dev.trivet.launch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Files that must spell out the version agree with the root pom. */
final class VersionLiteralsTest {
  private static final Path ROOT = Path.of("../..");
  private static final String IMAGE_TAG = "trivet:(\\d+(?:\\.\\d+)+(?:-\\w+)?)";

  /** An upgrade can go back to it. */
  private static final String PREVIOUS_RELEASE = "0.7.0";

  @ParameterizedTest
  @CsvSource({
    "README.md," + IMAGE_TAG,
    "Dockerfile," + IMAGE_TAG,
    "client/bom/pom.xml,^  <version>(.*)</version>",
    "client/testcontainers/src/main/java/dev/trivet/testcontainers/internal/Startup.java,"
        + IMAGE_TAG,
    "integration-tests/src/test/java/dev/trivet/installer/deployment/InstallerStepsIT.java,IMAGE = \"trivet:(.*)\"",
    "deploy/helm/values.yaml," + IMAGE_TAG,
    "client/examples/spring-boot/pom.xml,<trivet.version>(.*)</trivet.version>",
    "deploy/helm/Chart.yaml,^version: (.*)",
    "deploy/helm/Chart.yaml,^appVersion: \"(.*)\"",
    "deploy/host/trivet,^version=(\\S*)",
    "docs/quickstart.md," + IMAGE_TAG,
    "docs/how-to/recover.md," + IMAGE_TAG,
    "docs/how-to/java-client.md,<version>(.*)</version>",
    "docs/how-to/upgrade.md,^This manual describes (\\S*)\\."
  })
  void aFileNamesThePomsVersion(String file, String pattern) throws IOException {
    assertThat(find(ROOT.resolve(file), pattern)).as(file).containsOnly(version());
  }

  @Test
  void theManualNamesNoOtherImage() throws IOException {
    List<Path> files = new ArrayList<>();
    for (String directory : List.of("docs", "deploy/examples")) {
      try (Stream<Path> found = Files.walk(ROOT.resolve(directory))) {
        found.filter(file -> file.toString().matches(".*\\.(md|yml)")).forEach(files::add);
      }
    }

    assertThat(files)
        .isNotEmpty()
        .allSatisfy(
            file -> assertThat(find(file, IMAGE_TAG)).isSubsetOf(version(), PREVIOUS_RELEASE));
  }

  private static String version() throws IOException {
    return find(ROOT.resolve("pom.xml"), "^  <version>(.*)</version>").getFirst();
  }

  private static List<String> find(Path file, String pattern) throws IOException {
    return Pattern.compile(pattern, Pattern.MULTILINE)
        .matcher(Files.readString(file))
        .results()
        .map(match -> match.group(1))
        .toList();
  }
}
