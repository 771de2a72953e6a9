package dev.trivet.bench.mount;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.trivet.bench.Programs;
import dev.trivet.bench.Rate;
import dev.trivet.bench.Stopwatch;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** The rows that run a database with full durability. */
final class Databases {
  private static final int COMMITS_PER_STEP = 10;
  private static final String POSTGRES = "postgres";
  private static final String TRANSACTION_LOG = "transactions";
  private static final Path DEBIAN_VERSIONS = Path.of("/usr/lib/postgresql");
  private static final Pattern TPS = Pattern.compile("tps = ([0-9.]+)");

  private final Stopwatch stopwatch;
  private final Path root;
  private final Path scratch;

  /**
   * @param scratch a directory on another file system that every user may enter
   */
  Databases(Path root, Path scratch, Stopwatch stopwatch) {
    this.stopwatch = stopwatch;
    this.root = root;
    this.scratch = scratch;
  }

  /** Inserts of 200 bytes in WAL mode, one per commit. */
  Rate sqlite(Duration duration) throws IOException, InterruptedException {
    Path database = Files.createTempDirectory(root, "sqlite").resolve("db");
    Process sqlite =
        new ProcessBuilder(
                Programs.find("sqlite3").toString(),
                "-init",
                "/dev/null",
                "-batch",
                "-bail",
                database.toString())
            .redirectErrorStream(true)
            .start();
    try (Writer in = sqlite.outputWriter(UTF_8);
        BufferedReader out = sqlite.inputReader(UTF_8)) {
      execute(
          in,
          out,
          "pragma synchronous=full; create table t(k integer primary key, v blob);\n.once /dev/null\npragma journal_mode=wal;\n");
      String inserts = "insert into t(v) values (randomblob(200));\n".repeat(COMMITS_PER_STEP);
      return stopwatch
          .during(duration, 1, (_, _) -> execute(in, out, inserts))
          .times(COMMITS_PER_STEP);
    } finally {
      sqlite.waitFor();
    }
  }

  private static void execute(Writer in, BufferedReader out, String sql) throws IOException {
    in.write(sql + "select 'done';\n");
    in.flush();
    String line = out.readLine();
    if (!"done".equals(line)) {
      throw new IOException("sqlite3: " + (line == null ? "ended early" : line));
    }
  }

  /** The default TPC-B-like transactions: four clients, scale 5, data checksums. */
  Rate pgbench(Duration duration) throws IOException, InterruptedException {
    return runPgbench(duration, new PgbenchLoad(5, 4, "", /* timesCommits= */ false), List.of());
  }

  /**
   * The same with eight clients, about 600 MiB of data in 256 MiB of memory, and a checkpoint every
   * 30 seconds.
   */
  Rate largePgbench(Duration duration) throws IOException, InterruptedException {
    String settings = "-c shared_buffers=64MB -c checkpoint_timeout=30";
    try (MemoryLimit memory = MemoryLimit.of(256 << 20)) {
      return runPgbench(
          duration,
          new PgbenchLoad(40, 8, settings, /* timesCommits= */ true),
          memory.commandPrefix());
    }
  }

  private record PgbenchLoad(int scale, int clients, String settings, boolean timesCommits) {}

  private Rate runPgbench(Duration duration, PgbenchLoad load, List<Object> serverPrefix)
      throws IOException, InterruptedException {
    Path data = Files.createTempDirectory(root, "pg");
    Path sockets = Files.createTempDirectory(scratch, "pg");
    Postgres postgres = new Postgres(debianPrograms(), ownedByServer(data, sockets));
    // Before anything starts.
    var _ = Programs.find("pgbench", postgres.directories);
    postgres.run("initdb", "--no-sync", "-k", "-D", data);
    String settings = "-h '' -k '" + sockets + "' " + load.settings();
    postgres
        .under(serverPrefix)
        .run(
            "pg_ctl", "-D", data, "-l", sockets.resolve("log"), "-o", settings, "-t", 300, "start");
    try {
      postgres.run("pgbench", "-h", sockets, "-iq", "-s", load.scale(), POSTGRES);
      long seconds = Math.max(1, duration.toSeconds());
      long cpuBefore = stopwatch.cpuMicros();
      List<Object> options =
          new ArrayList<>(List.of("-h", sockets, "-c", load.clients(), "-T", seconds));
      if (load.timesCommits()) {
        options.addAll(List.of("-l", "--log-prefix", sockets.resolve(TRANSACTION_LOG)));
      }
      options.add(POSTGRES);
      String report = postgres.run("pgbench", options.toArray());
      Matcher tps = TPS.matcher(report);
      if (!tps.find()) {
        throw new IOException("pgbench reported no rate: " + report.strip());
      }
      double perSecond = Double.parseDouble(tps.group(1));
      Rate rate =
          new Rate(
              perSecond, (stopwatch.cpuMicros() - cpuBefore) / Math.max(1, perSecond * seconds));
      return load.timesCommits() ? rate.withCommits(transactionMicros(sockets)) : rate;
    } finally {
      postgres.run("pg_ctl", "-D", data, "-m", "immediate", "stop");
    }
  }

  /** The third column of pgbench's log, whose name ends with a process id. */
  private static LongStream transactionMicros(Path directory) throws IOException {
    LongStream.Builder micros = LongStream.builder();
    try (DirectoryStream<Path> logs = Files.newDirectoryStream(directory, TRANSACTION_LOG + ".*")) {
      for (Path log : logs) {
        try (Stream<String> lines = Files.lines(log)) {
          lines.forEach(line -> micros.add(Long.parseLong(line.split(" ", 4)[2])));
        }
      }
    } catch (NumberFormatException e) {
      throw new IOException("pgbench logged a failed transaction", e);
    }
    return micros.build();
  }

  /** Debian keeps the server's programs off the PATH; the newest version comes first. */
  private static Path[] debianPrograms() throws IOException {
    if (!Files.isDirectory(DEBIAN_VERSIONS)) {
      return new Path[0];
    }
    try (Stream<Path> versions = Files.list(DEBIAN_VERSIONS)) {
      return versions
          .sorted(Comparator.reverseOrder())
          .map(version -> version.resolve("bin"))
          .toArray(Path[]::new);
    }
  }

  /** PostgreSQL does not run as root. Returns the words that run a command as its user. */
  private List<Object> ownedByServer(Path... directories) throws IOException {
    if (!Files.getAttribute(scratch, "unix:uid").equals(0)) {
      return List.of();
    }
    UserPrincipal user;
    try {
      user = root.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(POSTGRES);
    } catch (UserPrincipalNotFoundException _) {
      throw new Programs.MissingException("PostgreSQL is not installed: there is no user postgres");
    }
    for (Path directory : directories) {
      Files.setOwner(directory, user);
    }
    return List.of(
        Programs.find("setpriv"), "--reuid=postgres", "--regid=postgres", "--clear-groups");
  }

  private static final class Postgres {
    private final Path[] directories;
    private final List<Object> asUser;

    Postgres(Path[] directories, List<Object> asUser) {
      this.directories = directories;
      this.asUser = asUser;
    }

    Postgres under(List<Object> prefix) {
      return new Postgres(directories, Stream.concat(prefix.stream(), asUser.stream()).toList());
    }

    String run(String program, Object... arguments) throws IOException, InterruptedException {
      List<Object> command = new ArrayList<>(asUser);
      command.add(Programs.find(program, directories));
      command.addAll(List.of(arguments));
      return Programs.run(command);
    }
  }
}
