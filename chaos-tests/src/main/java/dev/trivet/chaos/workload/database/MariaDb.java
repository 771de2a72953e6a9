package dev.trivet.chaos.workload.database;

import dev.trivet.chaos.environment.Programs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** MariaDB with InnoDB's default durability and direct I/O, and a small redo log. */
public final class MariaDb implements Database {
  private final Path data;
  private final Path sockets;

  /**
   * @throws IllegalStateException if MariaDB is not installed
   */
  public MariaDb(Directories directories) {
    String missing = Programs.missing("mariadbd", "mariadb-install-db", "mariadb", "innochecksum");
    if (!missing.isEmpty()) {
      throw new IllegalStateException(
          missing + " (apt-get install mariadb-server-core mariadb-client-core)");
    }
    this.data = directories.data();
    this.sockets = directories.sockets();
  }

  @Override
  public void initialize() throws IOException {
    Programs.run("install", "-d", "-m", "700", data.toString(), sockets.toString());
    // With --force it does not resolve the host's name.
    Programs.run(serverCommand("mariadb-install-db", "--force").toArray(String[]::new));
    Programs.run("sync", data.toString());
  }

  @Override
  public void adoptCopy() throws IOException {
    Programs.run("install", "-d", "-m", "700", sockets.toString());
  }

  @Override
  public List<String> server() {
    return serverCommand("mariadbd", "--skip-networking");
  }

  private List<String> serverCommand(String program, String option) {
    return List.of(
        program,
        "--no-defaults",
        option,
        "--user=root",
        "--datadir=" + data,
        "--socket=" + sockets.resolve("socket"),
        "--innodb-buffer-pool-size=8M",
        "--innodb-log-file-size=4M",
        "--innodb-log-buffer-size=2M");
  }

  @Override
  public List<String> client() {
    return List.of(
        "mariadb",
        "--no-defaults",
        "--socket=" + sockets.resolve("socket"),
        "--user=root",
        "--batch",
        "--unbuffered",
        "--skip-column-names",
        "--skip-reconnect",
        "test");
  }

  @Override
  public List<String> checkOnline() throws IOException {
    List<String> command = new ArrayList<>(client());
    command.add("--execute=check table commits, counters extended");
    return Programs.run(command.toArray(String[]::new))
        .lines()
        .filter(line -> !line.endsWith("\tstatus\tOK"))
        .toList();
  }

  @Override
  public List<String> checkOffline() throws IOException {
    List<String> findings = new ArrayList<>();
    for (String table : List.of("commits", "counters")) {
      Programs.Ended ended =
          Programs.attempt("innochecksum", data.resolve("test/" + table + ".ibd").toString());
      if (ended.code() != 0) {
        findings.add("innochecksum of " + table + ": " + ended.said());
      }
    }
    return findings;
  }
}
