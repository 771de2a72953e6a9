package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code trivet swarm restore}, {@code redeploy} and {@code login} on {@link OneServer}. */
@Tag("long")
final class GettingBackIT {
  private static final String FUNCTIONS =
      """
      export TRIVET_REPO_KEY_FILE=/srv/secret BOX=localhost:65536/box
      inside() { docker exec "$(docker ps -qf "name=$1\\." | head -n 1)" sh -ec "$2"; }
      await() { for service; do until docker ps -qf "name=$service\\." | grep -q .; do sleep 0.2; done; done; }
      specs() { docker service inspect -f '{{json .Spec}}' "$@"; }
      """;

  /** A database, two replicas and a global service on a shared volume, and one without a volume. */
  private static final String STACK =
      """
      version: "3.8"
      x-box: &box
        image: localhost:65536/box
        command: [sleep, 1d]
        stop_signal: SIGKILL
      services:
        db: {<<: *box, volumes: ["data:/data"], deploy: {endpoint_mode: dnsrr}}
        web: {<<: *box, volumes: ["files:/www"], deploy: {replicas: 2, endpoint_mode: dnsrr}}
        cron: {<<: *box, volumes: ["files:/files"], deploy: {mode: global, endpoint_mode: dnsrr}}
        proxy: {<<: *box, deploy: {endpoint_mode: dnsrr}}
      volumes:
        data: {driver: trivet}
        files: {driver: trivet, driver_opts: {shared: "true"}}
      """;

  private static @Nullable OneServer started;

  private final OneServer server = Objects.requireNonNull(started);

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    started = new OneServer(directory, 67);
    started.start();
    started.shell("docker tag box localhost:65536/box\ncat >stack.yml <<'END'\n" + STACK + "END");
  }

  @AfterAll
  static void stop() {
    if (started != null) {
      started.stop();
    }
  }

  @Test
  void aSnapshotGoesUnderAStackAndTheTrashUndoesThat() {
    deploy("a");
    shell(
        """
        trivet volume snapshot create a_data a_files good
        inside a_db 'echo second >/data/table; busybox sync /data/table'
        inside a_web 'echo second >/www/up/photo'
        """);
    String untouched = "specs a_db a_web a_cron a_proxy | sha256sum";
    String before = shell(untouched);
    String containers = shell("docker ps -qf name=^a_");

    assertThat(shell("! trivet swarm restore a --snapshot bad --yes"))
        .contains("a_data has no snapshot 'bad'");
    assertThat(shell("! trivet swarm restore a --snapshot good")).contains("confirm with --yes");
    assertThat(shell("docker ps -qf name=^a_")).isEqualTo(containers);

    assertThat(shell("trivet swarm restore a --snapshot good --yes"))
        .contains("trivet swarm restore a --trash", "stop a_proxy");
    assertThat(contents("a")).isEqualTo("first\nfirst");
    assertThat(shell("trivet volume snapshot ls a_data -o value")).contains("good");
    assertThat(shell(untouched)).isEqualTo(before);

    assertThat(shell("trivet swarm restore a --trash --yes")).contains("1 snapshots of a_data");
    assertThat(contents("a")).isEqualTo("second\nsecond");
    assertThat(shell("trivet volume ls -o value")).doesNotContain(".re");
    assertThat(shell(untouched)).isEqualTo(before);
    shell("docker stack rm a");
  }

  @Test
  void aBackupGoesUnderAStackAfterAnInterruption() {
    deploy("b");
    // Like the service of 'trivet swarm backup', so the restores need no options for the
    // repository.
    shell(
        """
        trivet backup create --repo /srv/b
        docker secret create b-key secret
        docker service create -d --no-resolve-image --replicas 0 --name trivet-backups \\
          --secret source=b-key,target=repo-key-file "$(docker images -q --no-trunc box)" \\
          backup create --every=6h --repo=/srv/b --repo-key-file=/run/secrets/repo-key-file
        inside b_db 'echo second >/data/table'
        inside b_web 'busybox rm -r /www/up; echo new >/www/new'
        """);
    String before = shell("specs b_db b_web b_cron");
    String database = shell("docker ps -qf name=b_db");

    shell(
        "env -u TRIVET_REPO_KEY_FILE trivet swarm restore b --backup latest --path /www/up --yes");
    assertThat(contents("b")).isEqualTo("second\nfirst");
    assertThat(shell("inside b_web 'cat /www/new'")).isEqualTo("new");
    assertThat(shell("docker ps -qf name=b_db")).isEqualTo(database);

    // Another mount keeps the restore waiting. The second run is killed there.
    shell("docker run -d --name reader --network none -v b_files:/files box sleep 1d");
    assertThat(shell("! trivet swarm restore b --backup latest --data-only --yes --wait-timeout 8"))
        .contains("b_files is mounted by", "no volume was changed");
    assertThat(shell("specs b_db b_web b_cron")).isEqualTo(before);
    shell(
        """
        trivet swarm restore b --backup latest --data-only --yes >killed.log 2>&1 &
        until specs b_web | grep -q trivet.restore; do kill -0 $!; sleep 0.1; done
        kill -KILL $!
        docker rm -f reader
        trivet backup create --repo /srv/b
        """);

    assertThat(shell("trivet swarm restore b --backup latest --data-only --yes"))
        .contains("continue the interrupted restore")
        .doesNotContain("fetch");
    assertThat(contents("b")).isEqualTo("first\nfirst");
    assertThat(shell("inside b_web 'busybox ls /www'")).isEqualTo("up");
    assertThat(shell("specs b_db b_web b_cron")).isEqualTo(before);

    shell("trivet swarm restore b_db --trash --yes");
    assertThat(contents("b")).isEqualTo("second\nfirst");
    shell("docker stack rm b; docker service rm trivet-backups");
  }

  @Test
  void aBackupBringsBackServicesSecretsAndWebhooks() {
    shell(
        """
        echo title >c.conf
        echo hunter2 | docker secret create c-password -
        cat >c.yml <<'END'
        version: "3.8"
        services:
          app:
            image: localhost:65536/box
            command: [sleep, 1d]
            stop_signal: SIGKILL
            environment: {TOKEN: swordfish}
            volumes: ["data:/data"]
            configs: [site]
            secrets: [c-password]
            networks: [default, back, near]
            deploy: {endpoint_mode: dnsrr}
        volumes: {data: {driver: trivet}}
        networks:
          back: {internal: true, ipam: {config: [{subnet: 10.99.1.0/24}]}}
          near: {ipam: {config: [{subnet: 10.67.0.0/24}]}}
        configs: {site: {file: c.conf}}
        secrets: {c-password: {external: true}}
        END
        docker stack deploy --resolve-image never -c c.yml c
        docker service create -d --no-resolve-image --name c-host --network host --stop-signal KILL $BOX sleep 1d
        docker service create -d --no-resolve-image --name c-gap --replicas 2 --restart-delay 1h --stop-signal KILL -e 'N={{.Task.Slot}}' $BOX sleep 1d
        await c_app c-gap.1 c-gap.2
        docker kill $(docker ps -qf name=c-gap.1)
        until docker service ps c-gap | grep -q Failed; do sleep 0.2; done
        docker service scale -d c-gap=1
        inside c_app 'echo first >/data/table; busybox sync /data/table'
        trivet webhook set ops http://127.0.0.1:9/hidden-path --delay 1h
        """);
    String create = "trivet backup create --stacks-from unix:///run/docker.sock --repo ";

    assertThat(
            shell(
                "env -u TRIVET_REPO_KEY_FILE "
                    + create
                    + "open --no-encryption; ! grep -ra c_app open"))
        .contains("gets no stacks and no webhooks");
    assertThat(shell(create + "c")).doesNotContain("secrets");
    assertThat(shell("trivet backup create --stacks-from unix:///srv/none --repo c"))
        .contains("warning: the backup lacks the stacks");
    shell(
        """
        docker stack rm c; docker service rm c-host c-gap; docker secret rm c-password
        trivet webhook rm ops
        until trivet volume rm c_data; do sleep 0.5; done
        while docker network ls | grep -q ' c_'; do sleep 0.5; done
        docker network create -d overlay --subnet 10.99.0.0/16 rival
        """);

    assertThat(shell("! trivet swarm redeploy c --repo c --yes"))
        .contains("trivet backup restore --volume c_data");
    assertThat(shell("docker service ls; docker network ls")).doesNotContain(" c_");

    assertThat(
            shell(
                """
                trivet backup restore --repo c --volume c_data
                trivet swarm redeploy c c-host --repo c --yes
                """))
        .contains("c_back, with another subnet", "create the network c_default\n");
    var _ = shell("await c_app; inside c_app 'busybox nc -w 10 10.67.0.1 2377 </dev/null'");
    assertThat(
            shell(
                "await c_app c-host; inside c_app 'cat /data/table /site /run/secrets/*; echo $TOKEN'"))
        .isEqualTo("first\ntitle\nhunter2\nswordfish");
    assertThat(shell("docker stack services c; docker network inspect -f {{.Internal}} c_back"))
        .contains("c_app")
        .endsWith("true");
    assertThat(
            shell("trivet swarm redeploy c c-gap --repo c --yes; docker service ls -f name=c-gap"))
        .contains("c_app exists", "its replicas had the numbers [2]", " 0/0 ");

    assertThat(shell("trivet backup definitions --repo c -o json")).doesNotContain("hidden-path");
    String first = "$(trivet backup ls --repo c -o value | grep -m 1 '^[0-9]')";
    assertThat(shell("trivet backup definitions --repo c -o json " + first))
        .contains("\"secrets\":[{\"name\":\"c-password\"}]");
    assertThat(
            shell(
                "trivet backup definitions --repo c --restore-webhooks; trivet webhook ls -o json"))
        .contains("set webhook ops", "http://127.0.0.1:9", "3600000");
    shell("docker stack rm c; docker service rm c-host c-gap");
  }

  @Test
  void aManagerGetsItsLoginFromTheSwarm() {
    assertThat(
            shell(
                """
                unset TRIVET_ENDPOINTS TRIVET_USER TRIVET_PASSWORD_FILE
                export XDG_CONFIG_HOME=/srv/settings
                trivet user ls && exit 1
                printf id | docker secret create trivet-s3-id-1 -
                printf key | docker secret create trivet-s3-key-1 -
                trivet swarm login
                trivet user ls
                cat settings/trivet/s3.env
                stat -c mode=%a settings/trivet/password
                """))
        .contains("volumes", "AWS_SECRET_ACCESS_KEY='key'", "mode=600");
  }

  private void deploy(String stack) {
    shell(
        """
        docker stack deploy --resolve-image never -c stack.yml %1$s
        await %1$s_db %1$s_web %1$s_cron %1$s_proxy
        until [ "$(docker ps -qf name=%1$s_web | wc -l)" = 2 ]; do sleep 0.2; done
        inside %1$s_db 'echo first >/data/table; busybox sync /data/table'
        inside %1$s_web 'busybox mkdir /www/up; echo first >/www/up/photo; busybox sync /www/up/photo'
        """
            .formatted(stack));
  }

  private String contents(String stack) {
    return shell(
        "inside %1$s_db 'cat /data/table'; inside %1$s_cron 'cat /files/up/photo'"
            .formatted(stack));
  }

  private String shell(String script) {
    return server.shell(FUNCTIONS + script);
  }
}
