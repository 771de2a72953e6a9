package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.installer.drill.Pin;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code trivet swarm adopt} on {@link OneServer}, and what one server shows of a drill. */
@Tag("long")
final class AdoptionIT {
  /** Prints the names, attributes and contents below the given directories. */
  private static final String FINGERPRINT =
      "fingerprint() { tar --sort=name --numeric-owner -cP \"$@\" | sha256sum; }\n";

  private static @Nullable OneServer started;

  private final OneServer server = Objects.requireNonNull(started);

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    ForeignProgram.COMPOSE_1.require();
    ForeignProgram.SETFACL.require();
    Path compose = ForeignProgram.COMPOSE.require().toRealPath();
    started = new OneServer(directory, 66);
    started.start();
    started.shell("ln -sf " + compose + " /usr/local/bin/docker-compose");
  }

  @AfterAll
  static void stop() {
    if (started != null) {
      started.stop();
    }
  }

  @Test
  void aProjectIsAdoptedAfterAnInterruptionAndTheWayBackWorks() {
    server.shell(
        """
        mkdir -p blog/uploads && cd blog
        docker tag box postgres:0
        echo "PASSWORD='hunter\\$2'" >.env
        echo title >site.conf
        cat >compose.yaml <<'END'
        x-box: &box
          restart: always
          command: [sh, -c, 'trap "echo stopped >>/cache/log; exit" TERM; sleep 1d & wait']
        services:
          db: {<<: *box, image: "postgres:0", volumes: ["data:/var/lib/db"], environment: {PASSWORD: "${PASSWORD}"}}
          web: {<<: *box, image: box, volumes: ["./uploads:/uploads", "./site.conf:/site.conf"], depends_on: [db], ports: ["8080:80"]}
          worker: {<<: *box, image: box, volumes: ["./uploads:/uploads:ro"], tmpfs: /cache}
        volumes: {data: }
        END
        /usr/bin/docker-compose up -d
        docker exec blog_db_1 sh -c 'echo first >/var/lib/db/table'
        head -c 3000000 /dev/urandom >uploads/photo
        ln uploads/photo uploads/same
        ln -s nowhere uploads/link
        truncate -s 5M uploads/sparse
        touch uploads/$'odd \\xff\\nname'
        mkfifo uploads/pipe
        setfacl -m u:1234:r uploads/photo
        chown -R 33:33 uploads
        """);

    // The first run is killed once the database's volume is complete. Then the old database writes
    // again.
    assertThat(
            server.shell(
                """
                trivet swarm adopt blog --yes >first.log 2>&1 &
                until grep -q 'blog_data-trivet equals' first.log; do kill -0 $! || { cat first.log; exit 1; }; sleep 0.02; done
                kill -KILL $!
                cat first.log
                """))
        .contains("blog_data-trivet equals", "adopt --undo", "does not support: depends_on")
        .doesNotContain("deploy the stack");
    String fingerprint =
        FINGERPRINT
            + "fingerprint blog/{uploads,compose.yaml,site.conf,.env} /var/lib/docker/volumes/blog_data/_data\n";
    String before =
        server.shell("echo second >>/var/lib/docker/volumes/blog_data/_data/table\n" + fingerprint);

    // With Debian's Docker client and Compose 1.
    String output = server.shell("PATH=/usr/bin:$PATH trivet swarm adopt blog --yes");

    assertThat(output).contains("Downtime", "The stack blog runs").doesNotContain("hunter");
    assertThat(server.shell("cat blog/blog.stack.yml")).doesNotContain("hunter");
    assertThat(
            in(
                "blog_db",
                "cat /var/lib/db/table /cache/log; echo $PASSWORD; echo third >>/var/lib/db/table"))
        .isEqualTo("first\nsecond\nstopped\nhunter$2");
    assertThat(
            in(
                "blog_web",
                "cat /site.conf; busybox stat -c %u:%h /uploads/photo; echo new >/uploads/new"))
        .isEqualTo("title\n33:2");
    assertThat(in("blog_worker", "cat /uploads/new; busybox sha256sum </uploads/same"))
        .isEqualTo("new\n" + server.shell("sha256sum <blog/uploads/photo"));
    assertThat(
            server.shell(
                "getfacl -n /proc/$(docker inspect -f '{{.State.Pid}}' $(docker ps -qf name=blog_web.1))/root/uploads/photo"))
        .contains("user:1234:r");
    assertThat(server.shell(fingerprint)).isEqualTo(before);
    assertThat(server.shell("docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' blog_db_1"))
        .isEqualTo("unless-stopped");
    assertThat(server.shell("docker config ls")).doesNotContain("trivet-adopt");

    // A proxy has joined the stack's network, and the files no longer resolve.
    server.shell(
        """
        docker service create -d --no-resolve-image --name proxy --network blog_default-overlay --endpoint-mode dnsrr \\
          --stop-signal KILL "$(docker images -q --no-trunc box)" sleep 1d
        echo 'x-needed: ${UNSET:?}' >>blog/compose.yaml
        """);
    assertThat(server.shell(wayBack(output)))
        .contains("keep the network blog_default-overlay, which proxy uses");
    server.shell("docker service rm proxy; sed -i '$d' blog/compose.yaml");

    assertThat(server.shell("docker exec blog_db_1 cat /var/lib/db/table"))
        .isEqualTo("first\nsecond");
    assertThat(server.shell("docker volume ls; docker stack ls"))
        .doesNotContain("blog_data-trivet", "\nblog ");
    assertThat(server.shell("trivet volume ls --trash")).contains("blog_data-trivet");
    assertThat(server.shell("docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' blog_db_1"))
        .isEqualTo("always");
    assertThat(
            server.shell("trivet volume create blog_data-trivet; ! trivet swarm adopt blog --yes"))
        .contains("the volume blog_data-trivet exists already");
    assertThat(server.shell("docker ps -qf label=com.docker.compose.project=blog | wc -l"))
        .isEqualTo("3");
  }

  @Test
  void aStackKeepsEvenItsAnonymousVolumeAndADrillLeavesItsTaskAlone() {
    server.shell(
        """
        cat >wiki.yml <<'END'
        version: "3.8"
        services:
          app:
            image: ${IMAGE}
            command: [sh, -c, 'echo $$PRICE >>/data/log; exec sleep 1d']
            stop_signal: SIGKILL
            environment: {PRICE: 5$$}
            volumes: ["data:/data"]
            deploy: {endpoint_mode: dnsrr, placement: {constraints: [node.hostname == n1]}}
        volumes: {data: }
        END
        docker tag box localhost:65536/wiki:1
        IMAGE=localhost:65536/wiki:1 docker stack deploy --resolve-image never -c wiki.yml wiki
        until docker ps -qf name=wiki_app.1 | grep -q .; do sleep 0.2; done
        """);
    in("wiki_app", "echo page >/cache/page");
    String settings =
        "docker service inspect -f '{{with .Spec.TaskTemplate}}{{.ContainerSpec.Image}} {{.ContainerSpec.Env}} {{.Placement.Constraints}}{{end}}' wiki_app";
    String oldSettings = server.shell(settings);

    server.shell(
        "IMAGE=localhost:65536/wiki:1 trivet swarm adopt --from-stack wiki wiki.yml --yes");

    assertThat(in("wiki_app", "cat /data/log /cache/page")).isEqualTo("5$\n5$\npage");
    assertThat(server.shell("cat /var/lib/docker/volumes/{wiki_data/_data/log,*/_data/page}"))
        .isEqualTo("5$\npage");
    assertThat(server.shell("docker ps -a")).doesNotContain("trivet-adopt");

    String state =
        "docker service inspect -f '{{json .Spec}}' wiki_app; docker ps -qf name=wiki_app.1";
    String before = server.shell(state);
    new Pin(server.daemon(), "wiki_app").moveTo(server.shell("docker node ls -q"));
    assertThat(server.shell(state)).contains("node.id==");

    assertThat(server.shell("! trivet swarm drill wiki_app --yes"))
        .contains("undo an earlier drill", "has no other server");

    assertThat(server.shell(state)).isEqualTo(before);

    // The shell lacks the file's variable.
    server.shell("trivet swarm adopt --undo --from-stack wiki wiki.yml --yes");
    assertThat(server.shell(settings)).isEqualTo(oldSettings);
    assertThat(in("wiki_app", "cat /cache/page")).isEqualTo("page");
    assertThat(
            server.shell("docker service inspect -f '{{json .Spec}}' wiki_app; trivet volume ls"))
        .contains("wiki_data")
        .doesNotContain("wiki_data-trivet");
  }

  /** With spares, the task of any slot may be the one that runs. */
  private String in(String service, String script) {
    return server.shell(
        "docker exec $(docker ps -qf label=com.docker.swarm.service.name=%s) sh -ec %s"
            .formatted(service, Names.quote(script)));
  }

  private static String wayBack(String output) {
    return output
        .lines()
        .dropWhile(line -> !line.startsWith("To go back"))
        .filter(line -> line.startsWith("  "))
        .collect(Collectors.joining("\n"));
  }
}
