package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The commands for whole stacks, on {@link OneServer}. Each test has its own stack, from one file.
 */
@Tag("long")
final class StackCommandsIT {
  private static final String FUNCTIONS =
      """
      export TRIVET_REPO_KEY_FILE=/srv/secret
      inside() { docker exec "$(docker ps -qf "name=^$1\\\\." | head -n 1)" sh -ec "$2"; }
      await() { for service; do until docker ps -qf "name=^$service\\\\." | grep -q .; do sleep 0.2; done; done; }
      specs() { docker service inspect -f '{{json .Spec}}' "$@"; }
      put() { inside "$1" "echo $3 >$2; busybox sync $2"; }
      """;

  /** The database starts only on intact data, and the worker has no volume. */
  private static final String STACK =
      """
      version: "3.8"
      x-box: &box
        image: localhost:65536/box
        command: [sleep, 1d]
        stop_signal: SIGKILL
        environment: {VERSION: "1", VIRTUAL_HOST: shop.example.com}
        deploy: {endpoint_mode: dnsrr, labels: {traefik.http.routers.shop.rule: Host}}
      services:
        db:
          <<: *box
          command: [sh, -c, "! busybox grep -s broken /data/table || exit 1; exec busybox nc -ll -p 5432 -e cat /data/table"]
          volumes: ["data:/data"]
        web:
          <<: *box
          volumes: ["files:/www", "/srv/host:/host", "/run/docker.sock:/run/docker.sock:ro"]
          configs: [site]
        worker: *box
      volumes:
        data: {driver: trivet}
        files: {driver: trivet, driver_opts: {shared: "true"}}
      configs: {site: {file: site.conf}}
      """;

  private static @Nullable OneServer started;
  private final OneServer server = Objects.requireNonNull(started);

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    started = new OneServer(directory, 58);
    started.start();
    started.shell(
        "docker tag box localhost:65536/box; mkdir host; echo title >site.conf\ncat >stack.yml <<'END'\n"
            + STACK
            + "END");
  }

  @AfterAll
  static void stop() {
    if (started != null) {
      started.stop();
    }
  }

  @Test
  void aRestoreTakesBackDataAndServicesTogetherAlsoAfterAnInterruption() {
    deploy("a");
    String before = shell("trivet swarm snapshot a good >/dev/null; specs a_db a_web a_worker");
    shell(
        """
        docker service update -d --no-resolve-image --env-add VERSION=2 a_worker
        docker service create -d --no-resolve-image --name a_new -l com.docker.stack.namespace=a --stop-signal KILL localhost:65536/box sleep 1d
        docker service rm a_web
        put a_db /data/table second
        trivet volume snapshot create a_data plain
        docker service update -d --no-resolve-image --env-add VERSION=3 a_db
        """);
    String upgraded = shell("specs a_db a_new a_worker");

    assertThat(shell("! trivet swarm snapshot a good")).contains("has a snapshot 'good' already");
    assertThat(shell("! trivet swarm restore a --snapshot good"))
        .contains(
            "change a_worker: variables",
            "create a_web",
            "remove a_new",
            "not taken back",
            "confirm with --yes");
    assertThat(
            shell(
                "docker service scale -d a_db=0; sleep 1; docker service scale -d a_db=1; ! trivet swarm restore a --snapshot plain --yes"))
        .contains("has no services", "--data-only");

    // Another mount keeps the restore waiting, and it is killed there.
    shell(
        """
        docker run -d --name reader --network none -v a_files:/files box sleep 1d
        trivet swarm restore a --snapshot good --yes >killed.log 2>&1 &
        until specs a_worker | grep -q trivet.restore; do kill -0 $!; sleep 0.1; done
        kill -KILL $!
        docker rm -f reader
        """);
    assertThat(shell("trivet swarm restore a --snapshot good --yes --keep-stopped"))
        .contains("continue the interrupted restore", "trivet swarm restore a --trash");
    assertThat(shell("docker ps -qf name=^a_")).isEmpty();
    assertThat(shell("trivet swarm restore a --snapshot good --yes"))
        .contains("only its services are still stopped");

    assertThat(shell("specs a_db a_web a_worker")).isEqualTo(before);
    assertThat(
            shell(
                "inside a_db 'cat /data/table'; inside a_worker 'echo $VERSION'; docker service ls -qf name=a_new"))
        .isEqualTo("first\n1");

    shell("trivet swarm restore a --trash --yes");
    assertThat(shell("specs a_db a_new a_worker")).isEqualTo(upgraded);
    assertThat(
            shell(
                "inside a_db 'cat /data/table'; docker service ls -qf name=a_web; docker stack rm a >/dev/null"))
        .isEqualTo("second");
  }

  @Test
  void whatTheHistoryPrintsGoesBackWithoutAChangeOfAnyService() {
    deploy("b");
    shell(
        """
        inside b_web 'busybox mkdir /www/up; echo old >/www/up/a; busybox ln /www/up/a /www/up/b; busybox chown 33 /www/up/a; busybox sync /www/up/a'
        trivet backup create --repo b
        put b_web /www/up/a newer
        trivet swarm snapshot b one
        inside b_web 'busybox rm -r /www/up'
        put b_db /data/table second
        """);
    String others = shell("docker ps -qf name=b_w");
    List<String> history =
        shell("trivet volume files history b_files:/up --repo b -o value").lines().toList();
    String describe = "inside b_web 'cat /www/up/b; busybox stat -c %u:%h /www/up/a'";

    assertThat(history).hasSize(2).startsWith("b_files@one:/up");
    assertThat(
            shell(
                "trivet swarm restore "
                    + history.getFirst()
                    + " --yes >/dev/null 2>log || cat log; "
                    + describe))
        .isEqualTo("newer\n33:2");
    assertThat(
            shell(
                "trivet swarm restore b --repo b --backup "
                    + history.getLast()
                    + " --yes >/dev/null 2>log || cat log; "
                    + describe))
        .isEqualTo("old\n33:2");
    assertThat(
            shell(
                "trivet swarm restore b --repo b --at 2999-01-01 --path /data/table --yes; inside b_db 'cat /data/table'"))
        .contains("use the snapshot one")
        .endsWith("first");
    assertThat(shell("docker ps -qf name=b_w; docker stack rm b >/dev/null")).isEqualTo(others);
  }

  @Test
  void aCopyReachesNothingOfItsStackAndIsRefreshedAndRemoved() {
    deploy("c");
    String address =
        shell(
            "docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' $(docker ps -qf name=^c_db)");
    // The stack's database, and a port of its server by both of its addresses.
    String reach =
        "gateway=$(docker network inspect -f '{{(index .IPAM.Config 0).Gateway}}' docker_gwbridge); inside %s \"for to in '"
            + address
            + " 5432' '10.58.0.1 2377' '$gateway 2377'; do busybox nc -w 2 \\$to </dev/null >/dev/null 2>&1 && echo yes || echo no; done\" | xargs";
    assertThat(shell(reach.formatted("c_web"))).isEqualTo("yes yes yes");

    assertThat(shell("trivet swarm clone c s --publish 8080:db:5432"))
        .contains("s_web lacks the mount of /run/docker.sock");

    assertThat(shell(reach.formatted("s_web"))).isEqualTo("no no no");
    assertThat(shell(reach.formatted("s_db"))).isEqualTo("no no no");
    shell(
        "put s_db /data/table staging; put s_web /www/photo staging; put s_web /host/file staging; inside s_web '! busybox test -e /run/docker.sock'");
    assertThat(shell("inside c_db 'cat /data/table'; inside c_web 'cat /www/photo'; ls host"))
        .isEqualTo("first\nfirst");
    assertThat(shell("exec 3<>/dev/tcp/10.58.0.1/8080; head -n 1 <&3; inside s_web 'cat /site'"))
        .isEqualTo("staging\ntitle");
    assertThat(shell("specs s_db s_web s_worker")).doesNotContain("traefik.http", "VIRTUAL_HOST");
    assertThat(
            shell(
                "trivet backup create --repo c --stacks-from unix:///run/docker.sock >log 2>&1; trivet backup definitions --repo c -o value"))
        .contains("c_db")
        .doesNotContain("s_db");
    assertThat(shell("! trivet backup restore --repo c --volume s_data --as other"))
        .contains("no volume s_data");

    assertThat(shell("! trivet swarm clone s c --yes"))
        .contains("the stack c exists, and is no copy");
    shell("put c_db /data/table second; trivet swarm clone c s --yes --allow-outbound");
    assertThat(shell("inside s_db 'cat /data/table'")).isEqualTo("second");
    assertThat(shell(reach.formatted("s_web"))).endsWith("yes yes");

    shell("trivet swarm clone c s --remove --yes");
    assertThat(
            shell(
                "docker service ls; docker network ls; docker config ls; trivet volume ls; trivet volume snapshot ls c_data; docker stack rm c"))
        .contains("c_data")
        .doesNotContain("s_", "trivet-copy", "trivet-clone");
  }

  @Test
  void aDrillOfABackupWhoseDatabaseCannotStartFailsAndAlerts() {
    deploy("d");
    String backUp =
        "trivet backup create --repo d --stacks-from unix:///run/docker.sock -o value 2>/dev/null";
    String good = shell(backUp);
    shell("put d_db /data/table broken; " + backUp);

    assertThat(shell("! trivet swarm drill d --repo d --backup latest --wait-timeout 12"))
        .contains("d-drill_db is failed");
    assertThat(shell("trivet cluster status || true"))
        .contains("Stack d failed the drill of its backup");

    String drill = "trivet swarm drill d --repo d --backup " + good + " --in db --run ";
    assertThat(shell("! " + drill + "'cat /data/table; exit 3'"))
        .contains("  first", "exited with 3");
    assertThat(shell(drill + "'busybox grep first /data/table'")).contains("The restore took");
    assertThat(shell("trivet cluster status || true"))
        .contains("Stack d passed its drill")
        .doesNotContain("failed the drill");
    assertThat(
            shell(
                "docker service ls; docker network ls; trivet volume ls; trivet volume ls --trash; docker stack rm d"))
        .doesNotContain("d-drill");
  }

  @Test
  void aSecondStackGetsAnothersVolumeOnlyAsAnExternalOne() {
    shell(
        """
        cat >e.yml <<'END'
        version: "3.8"
        services: {app: {image: "localhost:65536/box", command: [sleep, 1d], stop_signal: SIGKILL, volumes: ["up:/up"], deploy: {endpoint_mode: dnsrr}}}
        volumes: {up: {name: e-up, driver: trivet, driver_opts: {shared: "true"}}}
        END
        docker stack deploy --resolve-image never -c e.yml e
        await e_app
        put e_app /up/file production
        docker stack deploy --resolve-image never -c e.yml f
        until docker service ps --no-trunc f_app | grep -q 'belongs to the stack e'; do test -z "$(docker ps -qf name=^f_app)"; sleep 0.2; done
        sed -i 's/driver: trivet.*/external: true}}/' e.yml
        docker stack deploy --resolve-image never -c e.yml f
        await f_app
        """);

    assertThat(shell("inside f_app 'cat /up/file'; docker stack rm e f >/dev/null"))
        .isEqualTo("production");
  }

  private void deploy(String stack) {
    shell(
        """
        docker stack deploy --resolve-image never -c stack.yml %1$s
        await %1$s_db %1$s_web %1$s_worker
        put %1$s_db /data/table first
        put %1$s_web /www/photo first
        """
            .formatted(stack));
  }

  private String shell(String script) {
    return server.shell(FUNCTIONS + script);
  }
}
