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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A service with spares through the changes that an operator makes. All its replicas are on one
 * server.
 */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SparesIT {
  /** Each container notes its version when it starts, and fails if that is "broken". */
  private static final String FUNCTIONS =
      """
      within() {
        local end=$((SECONDS + 90))
        until eval "$1" >/dev/null; do ((SECONDS < end)) || { echo "not in time: $1"; docker service ps --no-trunc s_db; tail driver.log; exit 1; }; sleep 0.5; done
      }
      deploy() {
        cat >s.yml <<END
      version: "3.8"
      volumes: {data: {driver: trivet, driver_opts: {spares: "true"}}, more: {driver: trivet, driver_opts: {spares: "true"}}}
      services:
        db:
          image: $(docker images -q --no-trunc app)
          command: [sh, -c, 'echo $1 >>/starts; [ $1 != broken ] && echo $1 >/data/version && echo $1 >/more/version && exec sleep 1d']
          stop_signal: SIGKILL
          volumes: [${VOLUMES:-"data:/data", "more:/more"}, "/srv/starts:/starts"]
          deploy: {replicas: ${REPLICAS:-3}, endpoint_mode: dnsrr, restart_policy: {delay: 1s}, update_config: {${UPDATE:-}}}
      END
        docker stack deploy --resolve-image never -c s.yml "${@:2}" s >/dev/null 2>&1
      }
      container() { docker ps -qf name=s_${1:-db}; }
      state() { docker service inspect -f '{{if .UpdateStatus}}{{.UpdateStatus.State}}{{end}}' s_db; }
      waiting() { docker service ps -f desired-state=running --format '{{.CurrentState}}' s_db | grep -cE '^(Preparing|Starting)'; }
      settle() { within "[[ \\$(tail -n 1 starts) == $1 && \\$(container) && \\$(waiting) == $((${REPLICAS:-3} - 1)) && \\$(state) != @(updating|rollback_started) ]]"; }
      starts() { paste -sd' ' starts; }
      """;

  private @Nullable OneServer server;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    server = new OneServer(directory, 63);
    server.start();
    var _ =
        shell(
            """
            trivet volume-plugin --keeper >keeper.log 2>&1 &
            mkdir image/data image/more
            tar -C image -c . | docker import -c 'ENV PATH=/bin' - app
            """);
  }

  @AfterAll
  void stop() {
    if (server != null) {
      server.stop();
    }
  }

  @BeforeEach
  void forgetStarts() {
    var _ = shell(": >starts");
  }

  @AfterEach
  void removeStack() {
    var _ =
        shell(
            """
            docker service rm s_tool || true
            docker stack rm s
            within '! docker network inspect s_default && [[ -z $(docker ps -aqf name=s_) ]]'
            within "docker volume inspect -f '{{.Status.mounted}}' s_data | grep -x nowhere"
            """);
  }

  @Test
  void eachUpdateStartsOneContainerAndCanBeRolledBack() {
    // Swarm begins with any of the three replicas.
    assertThat(
            shell("for version in 1 2 3; do deploy $version; settle $version; done; starts; state"))
        .isEqualTo("1 2 3\ncompleted");
    assertThat(shell("docker service rollback --detach s_db >/dev/null; settle 2; starts; state"))
        .isEqualTo("1 2 3 2\nrollback_completed");
    assertThat(
            shell(
                ": >starts; deploy broken; within '[[ $(state) == paused ]]'; deploy 4; settle 4; uniq starts"))
        .isEqualTo("broken\n4");
  }

  @Test
  void sparesHoldUpNothingAndNeitherACrashNorAStopStartsTwo() {
    var _ =
        shell(
            """
            deploy 1; settle 1
            docker ps -aq | xargs timeout 40 docker inspect || (($? != 124))
            timeout 40 docker container prune -f
            timeout 40 docker service logs s_db
            timeout 40 sh -c 'df -a; ls -lR /var/lib/docker-plugins/trivet'
            timeout 40 docker run --rm --network none --mount volume-driver=trivet,src=other,dst=/other app sh -c 'echo >/other/file'
            """);
    assertThat(shell("docker run --rm --network none -v s_data:/data app sleep 0 || true"))
        .contains("only one container");
    assertThat(
            shell(
                "before=$(container); docker kill $before >/dev/null; within '[[ $(starts) != 1 ]]'; settle 1; starts"))
        .isEqualTo("1 1");
    assertThat(
            shell(
                """
                trivet volume snapshot create s_data kept
                docker service scale --detach s_db=0
                within "docker volume inspect -f '{{.Status.mounted}}' s_data | grep -x nowhere"
                trivet volume rollback s_data@kept
                starts
                """))
        .endsWith("\n1 1");
  }

  /** Without the directory in its image, a spare waits later in its start. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "'data:/data', 'data:/more'",
        "{type: volume, source: data, target: /data, volume: {nocopy: true}}, {type: volume, source: data, target: /more, volume: {nocopy: true}}"
      })
  void aVolumeMayBeAtTwoPaths(String volumes) {
    assertThat(
            shell(
                "VOLUMES=\"%s\" deploy 1; settle 1; docker kill $(container) >/dev/null; within '[[ $(starts) != 1 ]]'; settle 1; starts"
                    .formatted(volumes)))
        .isEqualTo("1 1");
  }

  @Test
  void aNewRegistryLoginRestartsNothing() {
    assertThat(
            shell(
                """
                export DOCKER_CONFIG=/srv/client; mkdir -p client
                for token in first second; do
                  echo '{"auths": {"https://index.docker.io/v1/": {"auth": "'$(printf ci:$token | base64)'"}}}' >client/config.json
                  deploy 1 --with-registry-auth; sleep 5; settle 1
                done
                starts
                """))
        .isEqualTo("1");
  }

  @Test
  void anotherServiceDoesNotTakeTheVolume() {
    assertThat(
            shell(
                """
                deploy 1; settle 1
                docker service create -d --no-resolve-image --name s_tool --mount src=s_data,dst=/data,ro,volume-driver=trivet $(docker images -q --no-trunc app) sleep 1d
                within 'docker service ps --no-trunc s_tool | grep "only the service s_db may use it"'
                for version in 2 3; do deploy $version; settle $version; done
                starts; container tool
                """))
        .endsWith("\n1 2 3");
  }

  @Test
  void aNewDriverDoesNotRollBackAnUpdateThatWaitedForASpare() {
    assertThat(
            shell(
                """
                export UPDATE='parallelism: 0, failure_action: rollback'
                deploy 1; settle 1
                deploy 2; within '[[ $(starts) == "1 2" ]]'; sleep 5
                state
                env -u TRIVET_USER -u TRIVET_PASSWORD_FILE trivet volume-plugin --take-over --user volumes --password-file volumes >driver.log 2>&1 &
                within 'grep "resumed volume" driver.log'
                sleep 10; settle 2; starts
                """))
        .isEqualTo("updating\n1 2");
    assertThat(
            shell(
                "docker service inspect -f '{{index .PreviousSpec.Labels \"dev.trivet.rollback-to\"}}' s_db"))
        .as("where a rollback leads")
        .contains("echo 1 ");
  }

  @Test
  void aSpareThatHadNoServerDuringADeploymentReturnsWithTheServer() {
    assertThat(
            shell(
                """
                server=$(docker node ls -q)
                trap 'docker node update --availability active $server >/dev/null' EXIT
                deploy 1; settle 1
                docker node update --availability pause $server >/dev/null
                REPLICAS=4; deploy 1
                within 'docker service ps s_db | grep "no suitable node"'
                deploy 1
                # Any change of a server makes the scheduler try again.
                docker node update --label-add changed=yes $server >/dev/null; sleep 3
                docker node update --availability active $server >/dev/null
                settle 1; starts
                """))
        .isEqualTo("1");
  }

  private String shell(String script) {
    return requireNonNull(server).shell(FUNCTIONS + script);
  }
}
