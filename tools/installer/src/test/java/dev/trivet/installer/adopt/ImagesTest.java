package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;

import dev.trivet.docker.http.Json;
import dev.trivet.installer.deployment.ScriptedDaemon;
import dev.trivet.installer.deployment.Server;
import dev.trivet.installer.deployment.Steps;
import dev.trivet.installer.deployment.SwarmSession;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ImagesTest {
  @Test
  void aLocalImageIsCopiedOnceAndAFailedPullOnlyWarns(@TempDir Path directory) throws IOException {
    List<String> sent = new CopyOnWriteArrayList<>();
    List<String> loaded = new CopyOnWriteArrayList<>();
    List<String> printed = new CopyOnWriteArrayList<>();
    List<Server> servers = List.of(new Server("10.0.0.2", null));
    try (ScriptedDaemon manager =
            new ScriptedDaemon(
                directory.resolve("1"),
                (method, path, _) -> {
                  sent.add(method + " " + path);
                  return Json.of("layers");
                });
        ScriptedDaemon other =
            new ScriptedDaemon(
                directory.resolve("2"),
                (_, path, body) -> {
                  if (path.startsWith("/images/load")) {
                    loaded.add(body);
                  }
                  return path.equals("/info") || (!loaded.isEmpty() && !path.contains("redis"))
                      ? Json.object()
                      : null;
                });
        SwarmSession session =
            new SwarmSession(
                new SwarmSession.Options(
                    manager.address(), Map.of("10.0.0.2", other.address()), "", null, directory),
                new Steps(printed::add, Duration.ofMinutes(1), false))) {
      Images.copy(session, servers, Map.of("localhost:65536/app:1", "sha256:1"));
      Images.copy(session, servers, Map.of("localhost:65536/app:1", "sha256:1"));
      Images.pull(session, servers, List.of("redis"));
    }

    assertThat(sent)
        .startsWith(
            "POST /images/sha256:1/tag?repo=localhost:65536/app&tag=1",
            "GET /images/localhost:65536/app:1/get");
    assertThat(loaded).containsExactly("\"layers\"");
    assertThat(printed.getLast()).contains("warning: a failover to 10.0.0.2 must first pull redis");
  }
}
