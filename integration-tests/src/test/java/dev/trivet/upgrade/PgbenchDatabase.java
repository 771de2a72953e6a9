package dev.trivet.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.chaos.environment.Programs;
import dev.trivet.chaos.workload.database.Database;
import dev.trivet.chaos.workload.database.Postgres;
import dev.trivet.errors.TrivetException;
import dev.trivet.local.MountProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/** PostgreSQL and pgbench on a volume. Nothing is restarted or retried after an error. */
final class PgbenchDatabase implements AutoCloseable {
  private static final int PROGRESS = 100;
  private static final Pattern PROCESSED = Pattern.compile("actually processed: (\\d+)");

  private final String volume;
  private final List<String> endpoints;
  private final Path home;
  private final Postgres postgres;
  private @Nullable MountProcess mount;
  private @Nullable Process server;
  private @Nullable Process pgbench;

  /** Starts nothing. The user postgres must be able to enter {@code parent}. */
  PgbenchDatabase(String volume, List<String> endpoints, Path parent) {
    this.volume = volume;
    this.endpoints = endpoints;
    this.home = parent.resolve(volume);
    this.postgres =
        new Postgres(
            new Database.Directories(home.resolve("volume/data"), home.resolve("sockets")));
  }

  /** Mounts the empty volume, and starts a new database with pgbench's tables. */
  void create(Version version) throws IOException {
    mount(version);
    postgres.initialize();
    startServer();
    Programs.run(postgres.pgbench("--initialize", "--quiet").toArray(String[]::new));
  }

  /** Mounts a volume whose database was not shut down, and starts that. */
  void recover(Version version) throws IOException {
    mount(version);
    postgres.adoptCopy();
    startServer();
  }

  void startPgbench() throws IOException {
    pgbench =
        start(
            "pgbench", postgres.pgbench("--no-vacuum", "--client=2", "--rate=100", "--time=3600"));
  }

  void awaitProgress() throws IOException {
    long target = transactions() + PROGRESS;
    polling()
        .until(() -> {
          assertThat(Objects.requireNonNull(pgbench).isAlive()).as(logs()).isTrue();
          return transactions() >= target;
        });
  }

  /** Ends pgbench, expects that no transaction failed, and returns how many it committed. */
  long finishPgbench() throws IOException, InterruptedException {
    Process running = Objects.requireNonNull(pgbench);
    // This is the signal of its own timer: it completes the open transactions and reports.
    Programs.run("kill", "-ALRM", Long.toString(running.pid()));
    assertThat(running.waitFor(Nodes.LIMIT)).as(logs()).isTrue();
    assertThat(running.exitValue()).as(logs()).isZero();
    String report = Files.readString(log("pgbench"));
    assertThat(report).contains("number of failed transactions: 0 ").doesNotContain("aborted");
    Matcher processed = PROCESSED.matcher(report);
    assertThat(processed.find()).as(report).isTrue();
    return Long.parseLong(processed.group(1));
  }

  /** Expects exactly this many transactions, each complete, and intact tables and indexes. */
  void assertHolds(long committed) throws IOException {
    assertThat(transactions()).as("transactions in " + volume).isEqualTo(committed);
    assertThat(
            List.of(
                query("select sum(abalance) from pgbench_accounts"),
                query("select sum(tbalance) from pgbench_tellers"),
                query("select sum(bbalance) from pgbench_branches")))
        .containsOnly(query("select sum(delta) from pgbench_history"));
    assertThat(postgres.checkOnline()).isEmpty();
  }

  /** Kills the mount, and then the programs on it. */
  void crash() throws IOException {
    List<ProcessHandle> programs = new ArrayList<>();
    if (server != null) {
      programs.add(server.toHandle());
      programs.addAll(server.descendants().toList());
    }
    if (pgbench != null) {
      programs.add(pgbench.toHandle());
    }
    try {
      if (mount != null) {
        mount.close();
      }
    } finally {
      programs.forEach(ProcessHandle::destroyForcibly);
    }
  }

  @Override
  public void close() throws IOException {
    crash();
  }

  /** A killed mount keeps the volume until its session has expired. */
  private void mount(Version version) {
    polling()
        .ignoreException(TrivetException.class)
        .until(() -> {
          MountProcess started =
              MountProcess.start(
                  version.command(), endpoints, volume, home.resolve("volume"), log("mount"));
          mount = started;
          started.awaitMounted();
          return true;
        });
  }

  private void startServer() throws IOException {
    Process started = start("postgres", postgres.server());
    server = started;
    polling()
        .until(() -> {
          assertThat(started.isAlive()).as(logs()).isTrue();
          return attempt("select 1").code() == 0;
        });
  }

  private long transactions() throws IOException {
    return query("select count(*) from pgbench_history");
  }

  private long query(String sql) throws IOException {
    Programs.Ended result = attempt(sql);
    assertThat(result.code()).as("%s%n%s", result.said(), logs()).isZero();
    return Long.parseLong(result.said());
  }

  private Programs.Ended attempt(String sql) throws IOException {
    List<String> command = new ArrayList<>(postgres.client());
    command.add("--command=" + sql);
    return Programs.attempt(command.toArray(String[]::new));
  }

  private Process start(String name, List<String> command) throws IOException {
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(log(name).toFile())
        .start();
  }

  private Path log(String name) {
    return home.resolve(name + ".log");
  }

  private String logs() {
    return "the database on " + volume + ", whose logs are in " + home;
  }

  private static ConditionFactory polling() {
    return await().atMost(Nodes.LIMIT).pollInterval(Duration.ofMillis(500));
  }
}
