package dev.trivet.installer.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.DaemonAddress;
import dev.trivet.docker.http.Json;
import dev.trivet.installer.commands.Heartbeat;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HeartbeatTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({"1,10", "2,10", "5,10", "10,10", "30,30"})
  void aShortHeartbeatIsReportedAndRaisedAndALongerOneStays(long before, long after)
      throws IOException {
    Path socket = directory.resolve("socket");
    try (FakeManager manager = new FakeManager(socket);
        SwarmSession session =
            new SwarmSession(
                new SwarmSession.Options(
                    new DaemonAddress.Unix(socket), Map.of(), "", null, directory),
                new Steps(_ -> {}, Duration.ofMinutes(1), false))) {
      Json swarm = Json.object();
      swarm
          .child("Spec", "Dispatcher")
          .put("HeartbeatPeriod", Duration.ofSeconds(before).toNanos());
      manager.objects.put("/swarm", swarm);
      manager.objects.put("/info", Json.parse("{Swarm: {LocalNodeState: active}}"));
      assertThat(Heartbeat.problem(session).isPresent()).isEqualTo(before != after);

      Heartbeat.raise(session);

      assertThat(session.manager().get("/swarm").number("Spec", "Dispatcher", "HeartbeatPeriod"))
          .isEqualTo(Duration.ofSeconds(after).toNanos());
      assertThat(Heartbeat.problem(session)).isEmpty();
    }
  }
}
