package dev.trivet;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The event ids of a release are part of its interface: alerts and scripts match them. */
final class LogEventIdsTest {
  private static final Pattern MARKER = Pattern.compile("getMarker\\(\\s*\"([^\"]+)\"");

  /** Failures that cannot occur separately with the mount's journal. Their ids are not reused. */
  private static final Set<String> OBSOLETE =
      Set.of(
          "FileRequests.inode-could-not-be-written-back-yet",
          "OpenFiles.inode-goes-away-when-the-session-ends");

  @ParameterizedTest
  @ValueSource(strings = {"542c8b9e", "7730cef0", "d611d8b1", "0dea66f9", "1d047b93"})
  void everyReleasedEventIdIsStillLogged(String release) throws IOException {
    Set<String> current = new HashSet<>();
    for (String module :
        List.of(
            "server",
            "client/files",
            "client/nio",
            "client/fuse",
            "client/drivers",
            "client/backup",
            "client/cli",
            "app")) {
      try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          MARKER.matcher(Files.readString(file)).results().forEach(id -> current.add(id.group(1)));
        }
      }
    }

    assertThat(current).doesNotContainAnyElementsOf(OBSOLETE);
    current.addAll(OBSOLETE);
    assertThat(Files.readAllLines(Path.of("src/test/resources/upgrade/events-" + release + ".txt")))
        .isNotEmpty()
        .isSubsetOf(current);
  }
}
