package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills {@code trivet swarm adopt} at each of its steps, and goes on in each of three ways. */
@Tag("long")
final class AdoptionSweepIT {
  /**
   * The application acknowledges each row by printing it. A step is a line of the progress report.
   */
  private static final String FUNCTIONS =
      """
      create() {
        mkdir $P; cat >$P/compose.yaml <<'END'
      services:
        app:
          image: box
          restart: always
          command: [sh, -c, 'trap exit TERM; while :; do read row </proc/sys/kernel/random/uuid; echo $$row >>/cache/rows && echo $$row; sleep 0.2 & wait; done']
      END
        (cd $P; docker-compose up -d >/dev/null 2>&1)
      }
      old() { docker ps -q -f label=com.docker.compose.project=$P "$@"; }
      new() { docker ps -q -f label=com.docker.stack.namespace=$P; }
      adopt() { trivet swarm adopt --yes $P "$@" >$P.log 2>&1; }
      kill_at() {
        mkfifo $P.pipe
        trivet swarm adopt --yes $P >$P.pipe 2>&1 &
        local line count=0
        while IFS= read -r line; do
          [[ $line =~ ^\\ *[0-9]+\\ s\\ \\ (.*) ]] && ((++count == $1)) && { kill -KILL $!; echo "killed at: ${BASH_REMATCH[1]}"; break; }
        done <$P.pipe
        wait $! 2>/dev/null || ((count == $1))
      }
      describe() {
        echo "old: $(old | wc -l), new: $(new | wc -l)"
        docker logs $(old -a) >$P.acknowledged
        echo "lost: $(docker exec $(old) $(new) cat /cache/rows | grep -cvxFf - $P.acknowledged)"
        [[ -s $P.acknowledged ]] || echo 'nothing was acknowledged'
        docker config ls --format '{{.Name}}'
        docker stack ls --format '{{.Name}}' | grep -vx "$([[ -z $(new) ]] || echo $P)" || true
        [[ -n $(new) ]] || docker volume ls -qf driver=trivet | grep "^$P-" || true
      }
      remove() { docker service rm ${P}_app; docker rm -f $(old -a); docker network rm $(docker network ls -qf name=$P); }
      """;

  private static final String OLD_RUNS = "old: 1, new: 0\nlost: 0";
  private static final String NEW_RUNS = "old: 0, new: 1\nlost: 0";

  private enum Way {
    RESUME,
    UNDO,
    START_OLD;

    String letter() {
      return name().substring(0, 1).toLowerCase(Locale.ROOT);
    }
  }

  @Test
  @Timeout(value = 40, unit = TimeUnit.MINUTES)
  void exactlyOneVersionRunsWithEveryOldWrite(@TempDir Path directory) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    Path compose = ForeignProgram.COMPOSE.require().toRealPath();
    OneServer server = new OneServer(directory, 69);
    try {
      server.start();
      server.shell("ln -sf " + compose + " /usr/local/bin/docker-compose");
      String killedAt = "";
      for (int step = 1; !killedAt.contains("deploy the stack"); step++) {
        for (Way way : Way.values()) {
          killedAt = run(server, "step" + step + way.letter(), "kill_at " + step, way);
        }
      }
      for (Way way : Way.values()) {
        // It prints nothing more until the services have run for some seconds.
        String whileWaiting =
            "trivet swarm adopt --yes $P >/dev/null 2>&1 & until [[ -n $(new) ]]; do kill -0 $!; sleep 0.2; done; kill -KILL $!";
        var _ = run(server, "last" + way.letter(), whileWaiting, way);
      }
    } finally {
      server.stop();
    }
  }

  private static String run(OneServer server, String project, String interruption, Way way) {
    String prelude = "P=" + project + "\n" + FUNCTIONS;
    String killedAt = server.shell(prelude + "create; " + interruption);
    String undo = "adopt --undo || grep -q 'nothing to undo' $P.log || cat $P.log";
    String result =
        server.shell(
            prelude
                + switch (way) {
                  case RESUME -> "adopt || cat $P.log";
                  case UNDO -> undo;
                  // If the stack may have writes of its own, the user has to choose.
                  case START_OLD ->
                      "docker start $(old -a) >/dev/null; adopt || { grep -qE 'has run since the copy|may have written' $P.log || cat $P.log; "
                          + undo
                          + "; }";
                }
                + "\ndescribe");
    assertThat(result)
        .as("%s, then %s", killedAt, way)
        .isIn(
            switch (way) {
              case RESUME -> List.of(NEW_RUNS);
              case UNDO -> List.of(OLD_RUNS);
              case START_OLD -> List.of(NEW_RUNS, OLD_RUNS);
            });
    server.shell(prelude + "remove >/dev/null 2>&1 || true");
    return killedAt;
  }
}
