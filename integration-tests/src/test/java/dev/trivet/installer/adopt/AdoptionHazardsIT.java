package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.manual.Samples;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One project with the things that could surprise after {@code trivet swarm adopt}. */
@Tag("long")
final class AdoptionHazardsIT {
  private static final String PROJECT =
      """
      mkdir shop && cd shop
      docker tag box postgres:0
      tar -C ../image -c . | docker import -c 'ENV PATH=/bin PG_MAJOR=17' - shop-db
      cat >compose.yaml <<'END'
      services:
        db: {image: shop-db, restart: always, command: [sleep, 1d], stop_signal: SIGKILL}
        app:
          image: box
          restart: "on-failure:3"
          command: [sh, -c, 'trap "exit 143" TERM; sleep 1d & wait']
          volumes: ["data:/data"]
          tmpfs: /cache
        seed: {image: "postgres:0", command: [sh, -c, 'echo row >>/data/rows; busybox sync /data/rows'], volumes: ["data:/data"]}
      volumes: {data: }
      END
      docker-compose up -d
      docker wait shop_seed_1
      docker run -d --name nightly --network none --stop-signal KILL -v shop_data:/source:ro box sleep 1d
      """;

  private static final String FUNCTIONS =
      """
      export PATH=/usr/bin:$PATH TRIVET_REPO_KEY_FILE=/srv/secret
      old=/var/lib/docker/volumes/shop_data/_data
      rows() { docker exec "$(docker ps -qf name=shop_app.1)" cat /data/rows; }
      seeds() { docker service ps --format '{{.ID}}' shop_seed; }
      """;

  @Test
  void eachIsNamedInTimeAndAJobDoesNotRunUnasked(@TempDir Path directory) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    ForeignProgram.COMPOSE_1.require();
    OneServer server = new OneServer(directory, 68);
    try {
      server.start();
      theManualShowsARealPlan(server);
      shell(server, PROJECT);
      aFarDateIsRejectedBeforeTheStop(server);
      whatOnlySwarmRejectsIsFoundByTheDryRun(server);
      aForgottenFileAndAnUnclearJobAreNamed(server);
      aResumedAdoptionRejectsAStaleCopy(server);
      neitherARestoreNorARedeploymentRunsTheJob(server);
    } finally {
      server.stop();
    }
  }

  private static void theManualShowsARealPlan(OneServer server) throws IOException {
    shell(
        server,
        """
        for name in mariadb:11 wordpress:6; do tar -C image -c . | docker import -c 'ENV PATH=/bin' - $name; done
        mkdir blog && cd blog
        cat >compose.yaml <<'END'
        x-idle: &idle {restart: always, command: [sleep, 1d], stop_signal: SIGKILL}
        services:
          db: {<<: *idle, image: "mariadb:11", volumes: ["db:/var/lib/mysql"]}
          wordpress: {<<: *idle, image: "wordpress:6", depends_on: [db], ports: ["8080:80"], volumes: ["html:/var/www/html"]}
        volumes: {db: , html: }
        END
        docker-compose up -d
        for name in db html; do head -c 20M /dev/urandom | split -b 100K - /var/lib/docker/volumes/blog_$name/_data/; done
        """);

    Samples.assertShown(
        "how-to/adopt.md",
        "Read the plan",
        shell(server, "trivet swarm adopt /srv/blog --dry-run"));
  }

  private static void aFarDateIsRejectedBeforeTheStop(OneServer server) {
    assertThat(shell(server, "touch -d 2300-01-01 $old/far; ! trivet swarm adopt shop --yes"))
        .contains("far is dated 2300", "the container nightly reads");
    assertThat(shell(server, "rm $old/far; docker inspect -f '{{.State.Running}}' shop_app_1"))
        .isEqualTo("true");
  }

  private static void whatOnlySwarmRejectsIsFoundByTheDryRun(OneServer server) {
    String edited =
        """
        sed -i '0,/^    deploy:$/s//&\\n      placement: {constraints: [nonsense]}/' shop/shop.stack.yml
        ! trivet swarm adopt shop --dry-run
        rm shop/shop.stack.yml
        """;
    assertThat(shell(server, edited)).contains("Docker rejected", "constraint");
    assertThat(shell(server, "docker stack ls; docker network ls; ls -a shop"))
        .doesNotContain("trial");
  }

  private static void aForgottenFileAndAnUnclearJobAreNamed(OneServer server) {
    shell(
        server,
        """
        mkdir tool && cd tool
        echo 'services: {run: {image: box, command: [sleep, "0"], tmpfs: /cache}}' >compose.yaml
        echo 'services: {run: {ports: ["8081:80"]}}' >production.yaml
        docker-compose -f compose.yaml -f production.yaml up
        """);
    assertThat(shell(server, "! trivet swarm adopt tool --dry-run")).contains("is run a job");
    assertThat(shell(server, "! trivet swarm adopt tool --dry-run --job run"))
        .contains("it counts as a job", "also made from production.yaml");
  }

  private static void aResumedAdoptionRejectsAStaleCopy(OneServer server) {
    String interrupted =
        """
        trivet swarm adopt shop --yes >first.log 2>&1 &
        until [ "$(docker stack services -q shop 2>/dev/null | wc -l)" = 3 ]; do
          kill -0 $! || { cat first.log; exit 1; }
          sleep 0.1
        done
        kill -KILL $!
        cat first.log
        """;
    assertThat(shell(server, interrupted))
        .contains("shop_db_1 was killed", "adopt --undo")
        .doesNotContain("shop_app_1 was killed", "spares");
    assertThat(shell(server, "docker inspect -f '{{.HostConfig.RestartPolicy.Name}}' shop_app_1"))
        .isEqualTo("no");
    assertThat(shell(server, "trivet swarm adopt shop --dry-run")).contains("The data is copied");

    shell(server, "docker start shop_app_1; docker kill shop_app_1");

    assertThat(shell(server, "! trivet swarm adopt shop --yes"))
        .contains("shop_app_1 has run since the copy");
  }

  private static void neitherARestoreNorARedeploymentRunsTheJob(OneServer server) {
    shell(
        server,
        """
        docker config rm trivet-adopt-shop
        until docker service ps shop_seed | grep -q Complete && rows; do sleep 0.5; done
        trivet backup create --stacks-from unix:///run/docker.sock --repo /srv/repository
        """);
    String before = shell(server, "seeds; rows");

    shell(server, "trivet swarm restore shop --backup latest --repo /srv/repository --yes");

    assertThat(shell(server, "seeds; rows")).isEqualTo(before).endsWith("\nrow\nrow");

    assertThat(
            shell(
                server,
                """
                docker service rm shop_seed
                trivet swarm redeploy shop --repo /srv/repository --yes
                """))
        .contains("docker service scale -d shop_seed=1");
    assertThat(shell(server, "docker service ls -f name=shop_seed --format '{{.Replicas}}'"))
        .isEqualTo("0/0");
  }

  private static String shell(OneServer server, String script) {
    return server.shell(FUNCTIONS + script);
  }
}
