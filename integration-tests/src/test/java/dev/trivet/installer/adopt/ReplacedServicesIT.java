package dev.trivet.installer.adopt;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A service on an exclusive volume without spares, whose container is slow to stop. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ReplacedServicesIT {
  private static final String FUNCTIONS =
      """
      within() {
        local end=$((SECONDS + 90))
        until eval "$1" >/dev/null; do ((SECONDS < end)) || { echo "not in time: $1"; tail driver.log; exit 1; }; sleep 0.2; done
      }
      create() {
        docker service create -d --no-resolve-image --name $1 --mount src=data,dst=/data,volume-driver=trivet${2:-} \
          --mount type=bind,src=/srv/events,dst=/events $(docker images -q --no-trunc app) \
          sh -c 'trap "sleep 4; echo stop >>/events; exit" TERM; echo start >>/events; sleep 1d & wait' >/dev/null
      }
      await_events() { within "((\\$(wc -l <events) >= $1))"; }
      """;

  private @Nullable OneServer server;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    server = new OneServer(directory, 62);
    server.start();
    var _ = shell("tar -C image -c . | docker import -c 'ENV PATH=/bin' - app; : >events");
  }

  @AfterAll
  void stop() {
    if (server != null) {
      server.stop();
    }
  }

  @AfterEach
  void removeServices() {
    var _ =
        shell(
            "docker service ls -q | xargs docker service rm; within '[[ -z $(docker ps -aq) ]]'; : >events");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "docker service rm db; create db",
        "docker service rm db; create renamed",
        "docker service scale -d db=0; sleep 1; docker service scale -d db=1"
      })
  void theNewContainerStartsAfterTheOldOneHasStopped(String commands) {
    assertThat(
            shell(
                "create db; await_events 1; { %s; } >/dev/null; await_events 3; cat events"
                    .formatted(commands)))
        .isEqualTo("start\nstop\nstart");
  }

  @Test
  void readersShareTheWritersMount() {
    assertThat(
            shell(
                """
                create db; await_events 1
                create tool ,readonly; await_events 2
                docker run --rm --network none -v data:/data:ro -v /srv/events:/events app sh -c 'echo plain >>/events'
                cat events
                """))
        .isEqualTo("start\nstart\nplain");
  }

  private String shell(String script) {
    return requireNonNull(server).shell(FUNCTIONS + script);
  }
}
