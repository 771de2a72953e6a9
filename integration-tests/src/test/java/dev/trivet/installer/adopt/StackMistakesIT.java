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
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Ordinary stack files and Docker commands, all on one server. Each test has its own stack. */
@Tag("long")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StackMistakesIT {
  /** Each container notes its version when it starts. */
  private static final String FUNCTIONS =
      """
      within() {
        local end=$((SECONDS + 90))
        until eval "$1" >/dev/null 2>&1; do ((SECONDS < end)) || { echo "not in time: $1"; tail driver.log; tasks; exit 1; }; sleep 0.5; done
      }
      deploy() {
        touch $S.starts
        cat >$S.yml <<END
      version: "3.8"
      volumes: {data: {${VOLUME:-driver: trivet, driver_opts: {$OPTIONS\\}}}}
      networks: {host: {external: true}}
      services:
        db:
          image: $(docker images -q --no-trunc app)
          command: [sh, -c, 'echo $1 >>/starts; exec sleep 1d']
          stop_signal: SIGKILL
          networks: [host]
          volumes: [${MOUNTS:-"data:/data"}, "/srv/$S.starts:/starts"]
          deploy: {replicas: ${REPLICAS:-1}, restart_policy: {delay: 1s}, update_config: {order: ${ORDER:-stop-first}}}
      END
        docker stack deploy --resolve-image never -c $S.yml $S >/dev/null 2>&1
      }
      tasks() { docker service ps --no-trunc ${S}_db; }
      container() { docker ps -qf name=${S}_db; }
      started() { within "[[ \\$(tail -n 1 $S.starts) == $1 && \\$(container) ]]"; }
      setting() { docker volume inspect -f "{{.Status.$1}}" ${S}_data; }
      run() { docker run --rm --network none "$@"; }
      """;

  private @Nullable OneServer server;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    server = new OneServer(directory, 59);
    server.start();
    var _ =
        shell(
            """
            env -u TRIVET_USER -u TRIVET_PASSWORD_FILE trivet volume-plugin --take-over --for-agent --user volumes --password-file volumes >driver.log 2>&1 &
            mkdir image/data
            tar -C image -c . | docker import -c 'ENV PATH=/bin' - app
            within '[[ $(pgrep -cf "^[^ ]*java .* volume-plugin") == 1 ]] && docker volume inspect probe'
            """);
  }

  @AfterAll
  void stop() {
    if (server != null) {
      server.stop();
    }
  }

  @Test
  void neitherASecondReplicaNorStartFirstMakesASecondWriter() {
    assertThat(
            shell(
                """
                S=replicas; deploy 1; started 1; REPLICAS=2 deploy 1
                S=first; ORDER=start-first; deploy 1; started 1; deploy 2
                for S in replicas first; do
                  within 'tasks | grep "only one container may write to volume ${S}_data.*stop-first"'
                  cat $S.starts
                done
                docker stack rm replicas first >/dev/null 2>&1
                """))
        .isEqualTo("1\n1");
  }

  @Test
  void aCopyFromAStoppedContainerFailsWithItsReasonAndLeavesNoMount() {
    assertThat(
            shell(
                """
                for volume in cp_one cp_two; do docker volume create -d trivet $volume >/dev/null; done
                writer() { docker run -d --network none --stop-timeout 0 --name "$@" app sleep 1d >/dev/null; }
                writer cp_old -v cp_one:/data -v cp_two:/more; docker stop cp_old >/dev/null
                writer cp_holder -v cp_two:/more
                docker cp cp_old:/bin/busybox copy 2>&1 | grep -o 'the stopped container cp_old' || true
                within '[[ $(docker volume inspect -f "{{.Status.users_here}}" cp_one) == 0 ]]'
                docker rm -f cp_holder >/dev/null
                docker cp cp_old:/bin/busybox copy && echo copied
                docker rm cp_old >/dev/null
                """))
        .isEqualTo("the stopped container cp_old\ncopied");
  }

  @Test
  void aWriterKeepsItsOtherPathsItsReadersAndDockersCommands() {
    assertThat(
            shell(
                """
                S=paths MOUNTS='data:/data, data:/again'
                deploy 1; started 1; deploy 2; started 2
                echo copied >file; docker cp file $(container):/data/file
                docker exec $(container) cat /again/file
                run -v paths_data:/data:ro app cat /data/file
                docker run -d --name reader --network none -v paths_data:/data:ro app sleep 1d >/dev/null
                deploy 3; started 3
                docker rm -f reader >/dev/null; docker stack rm paths >/dev/null
                """))
        .isEqualTo("copied\ncopied");
  }

  @Test
  void dockerRemovesOnlyAnEmptyVolume() {
    assertThat(
            shell(
                """
                run --mount src=kept,dst=/data,volume-driver=trivet app sh -c 'echo orders >/data/file'
                docker volume create -d trivet empty >/dev/null
                docker volume rm -f kept empty || true
                run -v kept:/data app cat /data/file
                trivet volume inspect empty >/dev/null 2>&1 || echo gone
                """))
        .contains("trivet volume rm kept")
        .endsWith("orders\ngone");
  }

  @Test
  void aChangedOptionTakesEffectOrRejectsTheTaskAndAnUnchangedOneDoesNothing() {
    assertThat(
            shell(
                """
                S=options OPTIONS='quota: 10m'; deploy 1; started 1
                trivet volume update options_data --quota 30m >/dev/null 2>&1
                OPTIONS='quota: 10m, snapshots: hourly=24'; deploy 2; started 2
                setting quota_bytes
                within 'trivet volume snapshot ls options_data | grep hourly'
                OPTIONS='quota: 20m, shared: "true"' REPLICAS=2; deploy 3; within '[[ $(grep -c 3 options.starts) == 2 ]]'
                setting quota_bytes; setting shared
                OPTIONS='suid: "true"'; deploy 4; within 'tasks | grep "suid cannot be changed"'
                grep -c 4 options.starts || true
                docker stack rm options >/dev/null
                """))
        .isEqualTo("31457280\n20971520\ntrue\n0");
  }

  /** As on a worker, the driver can read these only once the container runs. */
  @Test
  void theOptionsOfAPlainContainerAreAppliedOrStopIt() {
    assertThat(
            shell(
                """
                S=plain; docker volume create -d trivet plain_data >/dev/null
                start() { docker run -d --name $1 --network none --mount src=plain_data,dst=/data,volume-driver=trivet,volume-opt=$2 app sleep 1d >/dev/null; }
                start right quota=5m; within '[[ $(setting quota_bytes) == 5242880 ]]'
                docker rm -f right >/dev/null
                start wrong qouta=5m; timeout 90 docker wait wrong
                grep 'stopping container wrong' driver.log
                """))
        .contains("137", "unknown option 'qouta'");
  }

  @Test
  void aServiceLeavesAnEmptyLocalVolumeForTrivetsButKeepsOneThatHadItsFilesBefore() {
    assertThat(
            shell(
                """
                docker volume create own >/dev/null; docker volume create uploads >/dev/null
                S=own VOLUME='external: true, name: own'; deploy 1; started 1
                docker exec $(container) sh -c 'echo mine >/data/file'
                S=twin VOLUME='external: true, name: uploads'; deploy 1; started 1
                for name in own uploads; do
                  echo photo >file; tar -c file | trivet volume import --owner volumes $name - >/dev/null 2>&1
                done
                within 'docker exec $(container) cat /data/file'
                docker exec $(container) cat /data/file
                S=own; docker exec $(container) cat /data/file; cat own.starts
                docker stack rm own twin >/dev/null 2>&1
                """))
        .isEqualTo("photo\nmine\n1");
  }

  private String shell(String script) {
    return requireNonNull(server).shell(FUNCTIONS + script);
  }
}
