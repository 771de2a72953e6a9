package dev.trivet.driver.docker.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.trivet.docker.http.Daemon;
import dev.trivet.docker.model.DockerApi;
import dev.trivet.proto.services.ServerReport;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SurveyReporterTest {
  private static final String VOLUMES = "/volumes?" + Daemon.filter("driver", "local");

  private final TestEngine engine;
  private final SurveyReporter reporter;
  private final List<ServerReport> reports = new ArrayList<>();
  private List<String> awaited = List.of();
  private boolean isClusterUp = true;
  private Instant now = Instant.parse("2020-01-01T00:00:00Z");

  SurveyReporterTest(@TempDir Path directory) throws IOException {
    Path socket = directory.resolve("docker.sock");
    engine = new TestEngine(socket);
    engine.tells("/info", "{Swarm: {NodeID: worker}}");
    engine.tells(VOLUMES, "{Volumes: null}");
    engine.tells("/images/json", "null");
    engine.tellsOfEvents(false);
    engine.tells("/containers/json", "[]");
    reporter =
        new SurveyReporter(
            DockerApi.ofOldestVersion(Daemon.connectingEachTime(socket, Duration.ofMinutes(1))),
            () -> ServerReport.newBuilder().addAllAwaitedVolumes(awaited).build(),
            this::accept,
            () -> now);
  }

  private void accept(ServerReport report) {
    if (!isClusterUp) {
      throw Status.UNAVAILABLE.asRuntimeException();
    }
    reports.add(report);
  }

  @AfterEach
  void stop() throws IOException {
    engine.close();
  }

  @Test
  void aReportIsSentOnlyForAChangeOrAfterFiveMinutes() {
    assertThat(reportsAfter(0)).isEqualTo(1);

    engine.tells(VOLUMES, "{Volumes: [{Name: " + "ab".repeat(32) + "}]}");
    assertThat(reportsAfter(299)).as("an anonymous volume is no change").isEqualTo(1);
    assertThat(reportsAfter(1)).isEqualTo(2);

    engine.tells(VOLUMES, "{Volumes: [{Name: data}]}");
    assertThat(reportsAfter(15)).isEqualTo(3);

    awaited = List.of("db");
    assertThat(reportsAfter(0)).isEqualTo(4);
    assertThat(reports.getLast().getAwaitedVolumesList()).containsExactly("db");
  }

  @Test
  void theImagesAreListedOnlyAfterAnEventOrAQuarterOfAnHour() {
    assertThat(reportsAfter(0)).isEqualTo(1);
    engine.tells("/images/json", "[{Id: first}]");
    assertThat(reportsAfter(15)).isEqualTo(1);

    engine.tellsOfEvents(true);
    assertThat(reportsAfter(15)).isEqualTo(2);

    engine.tellsOfEvents(false);
    engine.tells("/images/json", "[{Id: first}, {Id: second}]");
    engine.tells("/info", "{Swarm: {NodeID: worker}, SystemTime: '2020-01-01T00:16:00Z'}");
    assertThat(reportsAfter(15)).isEqualTo(3);
    assertThat(reports.getLast().getImagesCount()).isEqualTo(2);
  }

  @Test
  void aRejectedReportIsSentAgain() {
    isClusterUp = false;
    assertThat(reporter.report()).isFalse();

    isClusterUp = true;
    assertThat(reportsAfter(0)).isEqualTo(1);
  }

  @Test
  void aServerOutsideASwarmAndAManagerWithoutALeaderReportNothing() {
    assertThat(reportsAfter(0)).isEqualTo(1);

    engine.tells("/info", "{Swarm: {NodeID: manager, ControlAvailable: true}}");
    assertThatThrownBy(() -> reportsAfter(300)).hasMessageContaining("/nodes");
    assertThat(reportsAfter(0)).isEqualTo(1);

    engine.tells("/info", "{}");
    assertThat(reportsAfter(300)).isEqualTo(1);
  }

  private int reportsAfter(int seconds) {
    now = now.plusSeconds(seconds);
    assertThat(reporter.report()).isTrue();
    return reports.size();
  }
}
