package dev.trivet.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.trivet.foreign.ForeignProgram;
import dev.trivet.local.MountProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** PostgreSQL on a mounted volume. It runs as the user postgres, and listens on no TCP port. */
final class Postgres implements AutoCloseable {
  private static final Path PROGRAMS = Path.of("/usr/lib/postgresql/15/bin");

  private final Path home;
  private final Path data;
  private final MountProcess mount;
  private final List<Process> started = new ArrayList<>();

  /**
   * Mounts the volume in a new directory, whose parents the user postgres must be able to enter.
   */
  Postgres(TestCluster cluster, String volume, Path home) throws IOException, InterruptedException {
    this.home = Files.createDirectory(home);
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));
    this.data = home.resolve("volume/data");
    this.mount = MountProcess.start(cluster.nodes, volume, volume(), home.resolve("mount.log"));
    mount.awaitMounted();
  }

  Path volume() {
    return home.resolve("volume");
  }

  /** Creates a database with the tables of pgbench, and starts the server. */
  void create() throws IOException, InterruptedException {
    Files.setPosixFilePermissions(volume(), PosixFilePermissions.fromString("rwxrwxrwx"));
    var _ =
        run(
            "initdb",
            "--data-checksums",
            "--no-sync",
            "--wal-segsize=1",
            "--no-locale",
            "-D",
            data.toString());
    start();
    var _ = run("pgbench", "--initialize", "--scale=1", "--quiet");
  }

  /** Returns when the server has recovered, if it had to. */
  void start() throws IOException {
    // The process that it names may be another one by now.
    Files.deleteIfExists(data.resolve("postmaster.pid"));
    var _ = spawn("postgres", "-D", data.toString(), "-k", home.toString(), "-h", "", "-B", "16MB");
    await()
        .atMost(TestCluster.PATIENCE)
        .pollInterval(Duration.ofMillis(300))
        .until(() -> spawn("pg_isready").waitFor() == 0);
  }

  Process startPgbench() throws IOException {
    return spawn("pgbench", "--no-vacuum", "--client=2", "--rate=50", "--time=900");
  }

  long transactions() throws IOException, InterruptedException {
    return Long.parseLong(query("select count(*) from pgbench_history"));
  }

  /** Checks every heap and index page, and that each transaction of pgbench is there in full. */
  void assertConsistent() throws IOException, InterruptedException {
    assertThat(run("pg_amcheck", "--install-missing", "--heapallindexed", "--parent-check"))
        .isEmpty();
    String sums =
        """
        select count(distinct total) from (
          select sum(abalance) total from pgbench_accounts
          union all select sum(tbalance) from pgbench_tellers
          union all select sum(bbalance) from pgbench_branches
          union all select sum(delta) from pgbench_history) totals\
        """;
    assertThat(query(sums)).isEqualTo("1");
    assertThat(query("select count(*) from pgbench_accounts")).isEqualTo("100000");
  }

  private String query(String sql) throws IOException, InterruptedException {
    return run("psql", "--no-psqlrc", "--tuples-only", "--command", sql);
  }

  private String run(String... command) throws IOException, InterruptedException {
    Process process = spawn(command);
    boolean hasExited = process.waitFor(TestCluster.PATIENCE.multipliedBy(2));
    String output = Files.readString(home.resolve(command[0] + ".log")).strip();
    assertThat(hasExited && process.exitValue() == 0).as("%s: %s", command[0], output).isTrue();
    return output;
  }

  private Process spawn(String... command) throws IOException {
    List<String> words = new ArrayList<>();
    words.add(ForeignProgram.SETPRIV.require().toString());
    words.addAll(List.of("--reuid=postgres", "--regid=postgres", "--clear-groups"));
    words.add(PROGRAMS.resolve(command[0]).toString());
    words.addAll(List.of(command).subList(1, command.length));
    ProcessBuilder builder =
        new ProcessBuilder(words)
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(home.resolve(command[0] + ".log").toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("PG"));
    builder
        .environment()
        .putAll(
            Map.of(
                "PGHOST",
                home.toString(),
                "PGDATABASE",
                "postgres",
                "HOME",
                home.toString(),
                "LC_ALL",
                "C"));
    Process process = builder.start();
    started.add(process);
    return process;
  }

  /** Kills the server and the mount. */
  @Override
  public void close() throws IOException {
    for (Process process : started) {
      List<ProcessHandle> children = process.descendants().toList();
      process.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
    }
    mount.close();
  }
}
