package dev.trivet.plugin.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.swarm.docker.Daemon;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SurveyFileTest {
  private static final String VOLUMES = "/volumes?" + Daemon.filter("driver", "local");
  private static final String EXEC = "/containers/trivet-volume-driver/exec";

  private final TestEngine engine;
  private final SurveyFile survey;
  private Instant now = Instant.parse("2020-01-01T00:00:00Z");

  SurveyFileTest(@TempDir Path directory) throws IOException {
    Path socket = directory.resolve("docker.sock");
    engine = new TestEngine(socket);
    engine.tells("/info", "{Swarm: {NodeID: worker}}");
    engine.tells(VOLUMES, "{Volumes: null}");
    engine.tells("/images/json", "null");
    engine.tells("/containers/json", "[]");
    engine.tells(EXEC, "{Id: e}");
    engine.tells("/exec/e/json", "{ExitCode: 0}");
    survey = new SurveyFile(new DockerEngine(socket, Duration.ofMinutes(1)), () -> now);
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
  }

  @Test
  void theFileIsWrittenOnlyForAChangeOrAfterFiveMinutes() throws IOException {
    assertThat(writesAfterAnUpdate()).isEqualTo(1);

    engine.tells(VOLUMES, "{Volumes: [{Name: " + "ab".repeat(32) + "}]}");
    now = now.plusSeconds(299);
    assertThat(writesAfterAnUpdate()).as("an anonymous volume is no change").isEqualTo(1);

    now = now.plusSeconds(1);
    assertThat(writesAfterAnUpdate()).isEqualTo(2);

    engine.tells(VOLUMES, "{Volumes: [{Name: data}]}");
    assertThat(writesAfterAnUpdate()).isEqualTo(3);
  }

  @Test
  void aServerOutsideASwarmAndAManagerWithoutALeaderWriteNothing() throws IOException {
    engine.tells("/info", "{}");
    survey.update();
    engine.tells("/info", "{Swarm: {NodeID: manager, ControlAvailable: true}}");
    assertThatThrownBy(survey::update).hasMessageContaining("/nodes");

    assertThat(engine.asked()).isEmpty();
  }

  private long writesAfterAnUpdate() throws IOException {
    survey.update();
    return engine.asked().stream().filter(request -> request.contains(EXEC)).count();
  }
}
