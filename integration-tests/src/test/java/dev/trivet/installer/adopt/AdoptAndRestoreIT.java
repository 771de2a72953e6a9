package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The two commands that move a service's data, in a form that is short enough for every change.
 * {@link AdoptionIT} and {@link GettingBackIT} have the details.
 */
@Tag("system")
final class AdoptAndRestoreIT {
  private static final String FUNCTIONS =
      """
      export PATH=/usr/bin:$PATH TRIVET_REPO_KEY_FILE=/srv/secret
      inside() { docker exec "$(docker ps -qf name=shop_db.1)" sh -ec "$1"; }
      """;

  private static final String OLD_DIRECTORY = "/var/lib/docker/volumes/shop_data/_data";

  @Test
  void anAdoptedProjectKeepsItsDataAndABackupBringsThatBack(@TempDir Path directory)
      throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    ForeignProgram.COMPOSE_1.require();
    OneServer server = new OneServer(directory, 64);
    try {
      server.start();
      server.shell(
          """
          mkdir shop && cd shop
          cat >compose.yaml <<'END'
          services:
            db: {image: box, command: [sleep, 1d], stop_signal: SIGKILL, restart: always, volumes: ["data:/data"], tmpfs: /cache}
          volumes: {data: }
          END
          /usr/bin/docker-compose up -d
          cd %s
          echo first >table
          head -c 1000000 /dev/urandom >large
          chown 33:33 large
          """
              .formatted(OLD_DIRECTORY));
      String describe = "cat table; busybox sha256sum large; busybox stat -c %u:%g large; echo *";
      String old = "cd " + OLD_DIRECTORY + "; " + describe;
      String adopted = FUNCTIONS + "inside 'cd /data; " + describe + "'";
      String original = server.shell(old);

      server.shell(FUNCTIONS + "trivet swarm adopt shop --yes");

      assertThat(server.shell(adopted)).isEqualTo(original).startsWith("first");

      server.shell(
          FUNCTIONS
              + """
              trivet backup create --repo /srv/repository
              inside 'cd /data; echo second >table; busybox rm large; echo new >new; busybox sync table new'
              trivet swarm restore shop --backup latest --repo /srv/repository --yes
              """);

      assertThat(server.shell(adopted)).isEqualTo(original);
      assertThat(server.shell(old)).as("the project's own volume").isEqualTo(original);
    } finally {
      server.stop();
    }
  }
}
