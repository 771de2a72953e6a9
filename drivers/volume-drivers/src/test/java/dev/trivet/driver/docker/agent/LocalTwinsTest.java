package dev.trivet.driver.docker.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.model.DockerContainer;
import dev.trivet.docker.model.LocalVolume;
import dev.trivet.docker.model.MountSpec;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LocalTwinsTest {
  /** The Trivet volume was created at 100. */
  @ParameterizedTest
  @CsvSource({
    "'', true, true, 50, 50, REMOVE",
    "local, true, false, 200, 200, LEAVE",
    "'', false, false, 200, 200, STOP_CONTAINERS",
    "'', false, true, 200, 200, LEAVE",
    "'', false, false, 50, 200, LEAVE",
    "'', false, false, 200, 50, LEAVE"
  })
  void filesAreNeverRemovedAndAVolumeOfItsOwnIsLeft(
      String driver,
      boolean isEmpty,
      boolean hasLabels,
      long created,
      long started,
      LocalTwins.Action expected) {
    LocalVolume twin = new LocalVolume("v", Instant.ofEpochSecond(created), hasLabels, false);
    DockerContainer user =
        new DockerContainer(
            "id",
            "app",
            "",
            "",
            "",
            List.of(),
            Map.of(),
            new DockerContainer.State(
                "running", true, false, 0, Instant.ofEpochSecond(started), false),
            "",
            0,
            List.of(),
            List.of(new MountSpec("volume", "v", "/v", false, "", driver, Map.of(), Map.of())));

    assertThat(LocalTwins.decide(twin, List.of(user), isEmpty, Instant.ofEpochSecond(100)))
        .isEqualTo(expected);
  }
}
