package dev.trivet.chaos.workload.database;

import dev.trivet.chaos.environment.Programs;
import dev.trivet.chaos.workload.ledger.WorkloadMount;
import dev.trivet.store.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * PostgreSQL and pgbench on a volume. No transaction may fail. Only the queries are thread-safe.
 */
public final class Pgbench implements AutoCloseable {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final Pattern PROCESSED = Pattern.compile("actually processed: (\\d+)");
  private static final int PROGRESS = 20;

  private final Path scratch;
  private final Path report;
  private final Postgres postgres;
  private final WorkloadMount mount;
  private final Path serverLog;
  private DatabaseServer server;
  private @Nullable Process clients;
  private long acknowledged;

  /** Mounts a volume at a directory, with a file for the mount's log. */
  public interface Mounting {
    WorkloadMount at(Path directory, Path log) throws IOException, InterruptedException;
  }

  /** Creates and mounts the volume. */
  public Pgbench(List<String> endpoints, List<String> java, Path logs)
      throws IOException, InterruptedException {
    this(
        (directory, log) -> new WorkloadMount("pgbench", endpoints, java, directory, log),
        Postgres.Settings.TINY,
        logs);
  }

  public Pgbench(Mounting mounting, Postgres.Settings settings, Path logs)
      throws IOException, InterruptedException {
    // The run's directory may be closed to the database's user, or too deep for a socket.
    scratch = Files.createTempDirectory("trivet-pgbench");
    Files.setPosixFilePermissions(scratch, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path volume = scratch.resolve("volume");
    report = logs.resolve("pgbench.log");
    serverLog = logs.resolve("postgres.log");
    postgres =
        new Postgres(
            new Database.Directories(volume.resolve("data"), scratch.resolve("sockets")), settings);
    mount = mounting.at(volume, logs.resolve("mount.log"));
    server = new DatabaseServer(postgres, mount, serverLog);
  }

  public WorkloadMount mount() {
    return mount;
  }

  /** Creates the database and pgbench's tables, with 15 MiB for each unit of the scale. */
  public void initialize(int scale) throws IOException, InterruptedException {
    postgres.initialize();
    server.connect().close();
    Programs.run(
        postgres.pgbench("--initialize", "--quiet", "--scale=" + scale).toArray(String[]::new));
  }

  /** Starts the server if needed, and pgbench with these options. */
  public void start(String... options) throws IOException, InterruptedException {
    server.connect().close();
    String[] all =
        Stream.concat(Stream.of("--no-vacuum", "--time=86400"), Stream.of(options))
            .toArray(String[]::new);
    clients =
        new ProcessBuilder(postgres.pgbench(all))
            .redirectErrorStream(true)
            .redirectOutput(report.toFile())
            .start();
    awaitProgress();
  }

  public void awaitProgress() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + LIMIT.toNanos();
    long target = transactions() + PROGRESS;
    while (transactions() < target) {
      if (!Objects.requireNonNull(clients).isAlive() || System.nanoTime() - deadline > 0) {
        throw new IOException("pgbench makes no progress: " + Files.readString(report));
      }
      Thread.sleep(Duration.ofMillis(250));
    }
  }

  public long transactions() throws IOException, InterruptedException {
    return query("select count(*) from pgbench_history;");
  }

  /** A counter of write transactions. Unlike {@link #transactions}, it reads no table. */
  public long nextTransactionId() throws IOException, InterruptedException {
    return query("select pg_snapshot_xmax(pg_current_snapshot());");
  }

  /** Ends pgbench, and shuts the server down, because it would not survive a full disk. */
  public void stop() throws IOException, InterruptedException {
    Process running = Objects.requireNonNull(clients);
    if (running.isAlive()) {
      // This is the signal of its own timer: it completes the open transactions and reports.
      Programs.run("kill", "-ALRM", Long.toString(running.pid()));
    }
    boolean hasSucceeded = running.waitFor(LIMIT) && running.exitValue() == 0;
    String output = Files.readString(report);
    Matcher processed = PROCESSED.matcher(output);
    if (!hasSucceeded || !processed.find()) {
      throw new IOException("pgbench failed: " + output);
    }
    acknowledged += Long.parseLong(processed.group(1));
    shutDown();
  }

  /** After {@link #stop}: reads the database through a new mount, and returns what is wrong. */
  public List<String> check() throws IOException, InterruptedException {
    List<String> findings = new ArrayList<>();
    int code = mount.remount();
    if (code != 0) {
      findings.add("the database's mount exited with code " + code);
    }
    findings.addAll(postgres.checkOffline());
    long stored = transactions();
    if (stored != acknowledged) {
      findings.add(
          "pgbench committed %d transactions, but %d are stored".formatted(acknowledged, stored));
    }
    findings.addAll(checkAndShutDown());
    return findings;
  }

  /** Starts on a copy of a running database's volume, and returns what is wrong. */
  public List<String> checkCopy(long leastTransactions) throws IOException, InterruptedException {
    postgres.adoptCopy();
    long stored = transactions();
    List<String> findings = checkAndShutDown();
    findings.addAll(postgres.checkOffline());
    if (stored < leastTransactions) {
      findings.add(
          "%d transactions were committed before the copy, but it has %d"
              .formatted(leastTransactions, stored));
    }
    return findings;
  }

  private List<String> checkAndShutDown() throws IOException, InterruptedException {
    List<String> findings = new ArrayList<>();
    if (query("select sum(abalance) from pgbench_accounts;")
        != query("select sum(delta) from pgbench_history;")) {
      findings.add("pgbench's balances do not match its history");
    }
    findings.addAll(postgres.checkOnline());
    shutDown();
    return findings;
  }

  public long acknowledged() {
    return acknowledged;
  }

  private void shutDown() throws IOException, InterruptedException {
    server.shutDown();
    // The old one would treat the next start as a crash, and kill the mount.
    server = new DatabaseServer(postgres, mount, serverLog);
  }

  private long query(String sql) throws IOException, InterruptedException {
    try (SqlSession session = server.connect()) {
      return Long.parseLong(session.execute(sql).getFirst());
    }
  }

  @Override
  public void close() throws IOException {
    if (clients != null) {
      clients.destroyForcibly();
    }
    server.close();
    Directories.deleteTree(scratch);
  }
}
