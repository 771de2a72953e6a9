package dev.trivet.chaos.workload.database;

import dev.trivet.chaos.environment.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Debian's PostgreSQL 15, with page checksums and frequent checkpoints. */
public final class Postgres implements Database {
  private static final Path PROGRAMS = Path.of("/usr/lib/postgresql/15/bin");

  /**
   * How the server runs.
   *
   * @param prefix the words before its command
   */
  public record Settings(List<String> prefix, int walSegmentMiB, List<String> options) {
    /** Makes even a small database write its pages all the time. */
    public static final Settings TINY =
        new Settings(
            List.of(),
            1,
            List.of("--shared_buffers=2MB", "--min_wal_size=2MB", "--max_wal_size=4MB"));
  }

  private final Settings settings;
  private final String data;
  private final String sockets;

  /**
   * @throws IllegalStateException if PostgreSQL is not installed
   */
  public Postgres(Directories directories) {
    this(directories, Settings.TINY);
  }

  Postgres(Directories directories, Settings settings) {
    if (!Files.isExecutable(PROGRAMS.resolve("postgres"))) {
      throw new IllegalStateException("PostgreSQL is not installed: apt-get install postgresql-15");
    }
    this.settings = settings;
    this.data = directories.data().toString();
    this.sockets = directories.sockets().toString();
  }

  @Override
  public void initialize() throws IOException {
    Programs.run("install", "-d", "-o", "postgres", "-m", "700", data, sockets);
    Programs.run(
        command(
                "initdb",
                "--data-checksums",
                "--no-locale",
                "--wal-segsize=" + settings.walSegmentMiB(),
                "-D",
                data)
            .toArray(String[]::new));
  }

  @Override
  public void adoptCopy() throws IOException {
    Programs.run("install", "-d", "-o", "postgres", "-m", "700", sockets);
    // It names the original's server, which still runs.
    Programs.run("rm", "-f", data + "/postmaster.pid");
  }

  /** The command of pgbench for this server. */
  public List<String> pgbench(String... options) {
    List<String> command = command("pgbench", options);
    command.addAll(List.of("-h", sockets, "postgres"));
    return command;
  }

  @Override
  public List<String> server() {
    List<String> command = new ArrayList<>(settings.prefix());
    command.addAll(
        command(
            "postgres", "-D", data, "--listen_addresses=", "--unix_socket_directories=" + sockets));
    command.addAll(settings.options());
    return command;
  }

  @Override
  public List<String> client() {
    return command("psql", "-XqAt", "-v", "ON_ERROR_STOP=1", "-h", sockets, "postgres");
  }

  @Override
  public List<String> checkOnline() throws IOException {
    return findings(
        "pg_amcheck", "--install-missing", "--heapallindexed", "-h", sockets, "postgres");
  }

  @Override
  public List<String> checkOffline() throws IOException {
    return findings("pg_checksums", "--check", "-D", data);
  }

  private static List<String> findings(String program, String... arguments) throws IOException {
    Programs.Ended ended = Programs.attempt(command(program, arguments).toArray(String[]::new));
    return ended.code() == 0 ? List.of() : List.of(program + ": " + ended.said());
  }

  /** PostgreSQL refuses to run as root, and warns about a working directory that it cannot read. */
  private static List<String> command(String program, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "-C",
                "/",
                "setpriv",
                "--reuid=postgres",
                "--regid=postgres",
                "--clear-groups"));
    command.add(PROGRAMS.resolve(program).toString());
    command.addAll(List.of(arguments));
    return command;
  }
}
