package dev.trivet.installer.adopt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.trivet.common.Program;
import dev.trivet.foreign.ForeignProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Adopts a running PostgreSQL with 1 GiB, of which a hundredth changes during the first pass. */
@Tag("long")
final class AdoptionOfLargeDatabaseIT {
  private static final Pattern SENT = Pattern.compile("([\\d.]+) MiB of (last )?changes");

  private static final String SQL =
      "sql() { docker exec $(docker ps -qf name=bank.db) psql -XAtq -U postgres \"$@\"; }\n";

  private static final String PROJECT =
      """
      mkdir bank && cd bank
      cat >compose.yaml <<'END'
      services:
        db:
          image: trivet-test/postgres
          command: [postgres, -c, max_wal_size=128MB]
          environment: {POSTGRES_PASSWORD: example, PGDATA: /var/lib/postgresql/data}
          volumes: ["data:/var/lib/postgresql/data"]
      volumes: {data: }
      END
      docker-compose up -d
      until sql -c 'select 1'; do sleep 1; done
      docker exec $(docker ps -qf name=bank.db) pgbench -q -i -I dtGvp -s 69 -U postgres postgres
      sql -c checkpoint
      """;

  /** A page has 61 rows. The update leaves its pages dirty, so most are written at the stop. */
  private static final String ADOPTION =
      """
      trivet swarm adopt bank --yes >adopt.log 2>&1 &
      until grep -q ' s  copy ' adopt.log; do kill -0 $! || { cat adopt.log; exit 1; }; sleep 0.1; done
      sleep 2
      sql -c 'update pgbench_accounts set abalance = 1 where aid = any (array(select generate_series(1, 6900000, 6100)))'
      ! grep 'of changes' adopt.log || { echo 'the first pass was over'; exit 1; }
      wait $! || { cat adopt.log; exit 1; }
      cat adopt.log
      echo "down from $(docker inspect -f '{{.State.FinishedAt}}' bank-db-1) until $(docker logs -t $(docker ps -qf name=bank_db) 2>&1 | grep 'ready to accept')"
      """;

  @Test
  void theLaterPassesSendLessThanATwentieth(@TempDir Path directory) throws IOException {
    assumeTrue(
        System.getProperty("user.name").equals("root") && Files.exists(Path.of("/dev/fuse")),
        "needs root and FUSE");
    ForeignProgram.DOCKERD.require();
    Path compose = ForeignProgram.COMPOSE.require().toRealPath();
    Program.Result image =
        Program.run(
            List.of("../chaos-tests/swarm/test-images", "postgres"), Path.of("."), Map.of());
    assumeTrue(image.isOk(), image.errors());
    OneServer server = new OneServer(directory, 65);
    try {
      server.start();
      server.shell(
          "ln -sf %s /usr/local/bin/docker-compose; docker load -i %s"
              .formatted(compose, image.output().split(" ", 2)[0]));
      server.shell(SQL + PROJECT);
      assertThat(
              Long.parseLong(server.shell(SQL + "sql -c \"select pg_database_size('postgres')\"")))
          .isGreaterThan(1L << 30);

      String output = server.shell(SQL + ADOPTION);

      assertThat(
              SENT.matcher(output)
                  .results()
                  .mapToDouble(sent -> Double.parseDouble(sent.group(1)))
                  .sum())
          .isBetween(8.0, 1024 * 0.05);
      assertThat(
              server.shell(SQL + "sql -c 'select count(*), sum(abalance) from pgbench_accounts'"))
          .isEqualTo("6900000|1132");
    } finally {
      server.stop();
    }
  }
}
